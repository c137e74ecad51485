package groupedit

import (
	"context"

	"dormouse/codec/ids"
	"dormouse/node/api/configcheck"
	"dormouse/node/client"
)

func linkPlan(group, member string, isRemoved bool) configcheck.Plan {
	l := configcheck.Link{Removed: isRemoved}
	l.Group, _ = ids.ParseObject(group) // the request itself is rejected if an ID is invalid
	l.Member, _ = ids.ParseObject(member)
	return configcheck.Plan{Links: []configcheck.Link{l}}
}

func removalPlan(group string) configcheck.Plan {
	id, _ := ids.ParseObject(group)
	return configcheck.Plan{Groups: []configcheck.GroupChange{{ID: id, Removed: true}}}
}

// Preview returns the server's warnings about what the requests would do to rules and reports.
func Preview(ctx context.Context, c *client.Client, requests ...Request) []string {
	var plan configcheck.Plan
	for _, r := range requests {
		plan.Links = append(plan.Links, r.plan.Links...)
		plan.Groups = append(plan.Groups, r.plan.Groups...)
	}
	if len(plan.Links)+len(plan.Groups) == 0 {
		return nil
	}
	return plan.Preview(ctx, c)
}
