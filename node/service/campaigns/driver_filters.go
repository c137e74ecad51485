package campaigns

import (
	"context"
	"fmt"
	"slices"

	"dormouse/internal/domain/search"
	"dormouse/node/service/campaigns/rollout"
	"dormouse/node/service/selections"
)

// DeclareSelections adds the campaigns, and the bulk operations that have not begun, to the registry.
func (s *Service) DeclareSelections(r *selections.Registry) {
	list := func(itemOf func(*Job) selections.Item) func(context.Context, string) ([]selections.Item, error) {
		return func(_ context.Context, tenant string) (items []selections.Item, err error) {
			all, err := s.store.In(tenant).ReadJobs(s.store.State)
			for _, j := range all {
				it := itemOf(j)
				it.Name = fmt.Sprint(j.ID)
				if len(it.Selections) > 0 {
					items = append(items, it)
				}
			}
			return items, err
		}
	}
	r.Declare(selections.Use{Kind: "campaigns", Noun: "campaign", IsJob: true, List: list(campaignItem)})
	r.Declare(selections.Use{Kind: "bulk operations", Noun: "bulk operation", IsJob: true, IsPassive: true, List: list(waitingItem)})
}

// campaignItem returns the selections that can still affect a device in a campaign.
func campaignItem(j *Job) (it selections.Item) {
	course := j.Campaign
	if course == nil || course.IsOver() {
		return it
	}
	for _, text := range course.Filters() {
		s := course.Pins.Selection(text)
		if slices.Contains(course.Exclusions, text) {
			s.Mode = search.Spare
		}
		it.Selections = append(it.Selections, s)
	}
	if group := course.TargetGroup(); group != 0 {
		it.Selections = append(it.Selections, search.Selection{Text: search.GroupText(group), Mode: search.Act, MayBeDynamic: true})
	}
	it.Store = func(context.Context, selections.Binding) error { return nil }
	return it
}

// waitingItem returns the selection of a plain bulk operation that has not begun.
func waitingItem(j *Job) (it selections.Item) {
	if j.Campaign != nil || j.Begun() || j.Stop != "" {
		return it
	}
	s := search.Selection{Text: j.Selection.Filter, Mode: search.Act}
	if j.Selection.Group != 0 {
		s.Text = search.GroupText(j.Selection.Group)
	}
	it.Selections = search.Selections{s}
	return it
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
