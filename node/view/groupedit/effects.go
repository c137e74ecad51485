package groupedit

import (
	"context"

	"dormouse/codec/ids"
	"dormouse/node/api"
	"dormouse/node/client"
)

func linkPlan(group, member string, isRemoved bool) api.ConfigPlan {
	l := api.ConfigLink{Removed: isRemoved}
	l.Group, _ = ids.ParseObject(group) // the request itself is rejected if an ID is invalid
	l.Member, _ = ids.ParseObject(member)
	return api.ConfigPlan{Links: []api.ConfigLink{l}}
}

func removalPlan(group string) api.ConfigPlan {
	id, _ := ids.ParseObject(group)
	return api.ConfigPlan{Groups: []api.GroupChange{{ID: id, Removed: true}}}
}

// Preview returns the server's warnings about what the requests would do to rules and reports.
func Preview(ctx context.Context, c *client.Client, requests ...Request) []string {
	var plan api.ConfigPlan
	for _, r := range requests {
		plan.Links = append(plan.Links, r.plan.Links...)
		plan.Groups = append(plan.Groups, r.plan.Groups...)
	}
	if len(plan.Links)+len(plan.Groups) == 0 {
		return nil
	}
	return plan.Preview(ctx, c)
}
