package campaigns

import (
	"context"
	"fmt"
	"reflect"
	"slices"

	"dormouse/internal/domain/search"
	"dormouse/node/service/campaigns/rollout"
)

// RewriteFilters applies rewrite to the device filters of the tenant's draft campaigns, for example after a
// group was renamed, and stores the plans that change. Started campaigns need no such update, because they
// identify groups by the IDs that they stored when they started.
func (c Campaigns) RewriteFilters(ctx context.Context, rewrite func(filter string) string) error {
	all, err := c.s.ReadJobs(c.s.State)
	if err != nil {
		return err
	}
	for _, j := range all {
		draft := j.Campaign
		if draft == nil || draft.State != rollout.Draft {
			continue
		}
		plan := draft.Plan.WithFilters(rewrite)
		if reflect.DeepEqual(plan, draft.Plan) {
			continue
		}
		change := courseChange{Address: AddressTo(c.s.Home(), j.ID), Action: setPlan, By: j.Creator, Plan: &plan, Prototype: j.Prototype, Revision: draft.Revision}
		if _, err := changeCampaign.Call(ctx, c.s, change); err != nil {
			return err
		}
	}
	return nil
}

// Filters returns the device filters that can still affect a device in one of the tenant's campaigns. A target group
// is returned as a filter too.
func (c Campaigns) Filters() (filters []search.StoredFilter, err error) {
	all, err := c.s.ReadJobs(c.s.State)
	for _, j := range all {
		course := j.Campaign
		if course == nil || course.IsOver() {
			continue
		}
		texts := course.Filters()
		if group := course.TargetGroup(); group != 0 {
			inGroup := search.InGroup(group)
			texts = append(texts, inGroup.String())
		}
		for _, text := range texts {
			filters = append(filters, search.StoredFilter{
				Owner: fmt.Sprint("campaign ", j.ID), Text: text, Pinned: course.Pins[text],
				Excludes: slices.Contains(course.Exclusions, text), Stops: true,
			})
		}
	}
	return filters, err
}

// ScheduledTargets returns the filters and groups of the plain bulk operations that have not begun.
func (c Campaigns) ScheduledTargets() (filters []search.StoredFilter, err error) {
	all, err := c.s.ReadJobs(c.s.State)
	for _, j := range all {
		if j.Campaign != nil || j.Begun() || j.Stop != "" {
			continue
		}
		text := j.Selection.Filter
		if j.Selection.Group != 0 {
			text += " groupid:" + j.Selection.Group.String()
		}
		filters = append(filters, search.StoredFilter{Owner: fmt.Sprint("bulk operation ", j.ID), Text: text})
	}
	return filters, err
}

// planWithCurrentNames returns a campaign's plan with the group names in its filters brought up to date.
// Renamed groups are found through the IDs that the campaign stored when it started.
func (c Campaigns) planWithCurrentNames(ctx context.Context, course *rollout.Course) (rollout.Plan, error) {
	if len(course.Pins) == 0 {
		return course.Plan, nil
	}
	names, err := c.s.Fleet().GroupTree(ctx)
	return course.Plan.WithFilters(func(filter string) string { return course.Pins.CurrentFilter(filter, names) }), err
}
