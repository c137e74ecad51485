package campaigns

import (
	"bytes"
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"slices"
	"time"

	"dormouse/internal/domain/search"
	"dormouse/internal/util/timing"
	"dormouse/node/api"
	"dormouse/node/core/owner"
	"dormouse/node/service/campaigns/rollout"
	"dormouse/node/service/selections"
)

// This file binds the names in a campaign's filters. A missing group must never be treated as empty, because its purpose may
// be to protect devices from the campaign.

// declareSelections adds the campaigns, and the bulk operations that have not begun, to the registry.
func (s *Store) declareSelections(r *selections.Registry) {
	list := func(itemOf func(*Store, *Job) selections.Item) func(context.Context, string) ([]selections.Item, error) {
		return func(_ context.Context, tenant string) (items []selections.Item, err error) {
			all, err := s.In(tenant).ReadJobsWhere(s.State, func(record []byte) bool { return !IsFinished(record) })
			for _, j := range all {
				it := itemOf(s.In(tenant), j)
				it.Name = fmt.Sprint(j.ID)
				if len(it.Selections) > 0 {
					items = append(items, it)
				}
			}
			return items, err
		}
	}
	s.registry = r
	s.use = r.Declare(selections.Use{Kind: "campaigns", Noun: "campaign", IsJob: true, List: list((*Store).campaignItem)})
	r.Declare(selections.Use{Kind: "bulk operations", Noun: "bulk operation", IsJob: true, IsPassive: true, List: list(waitingItem)})
}

// campaignItem returns the selections that can still affect a device in a campaign.
func (s *Store) campaignItem(j *Job) (it selections.Item) {
	course := j.Campaign
	if course == nil {
		return it
	}
	it.Selections = course.ActiveSelections()
	it.Store = func(ctx context.Context, b selections.Binding) error {
		bindings := rollout.NewBindings(course.SelectionsWith(b.Selections))
		return bindCampaign.Do(ctx, s, bindArgs{j.In(s.Home()), course.SelectionsWith(nil), bindings})
	}
	return it
}

// waitingItem returns the selection of a plain bulk operation that has not begun.
func waitingItem(_ *Store, j *Job) (it selections.Item) {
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

var bindCampaign = owner.NewVoid("bindCampaign", owner.Once, (*Store).storeBindings)

type bindArgs struct {
	Address
	Before   search.Selections `json:"before"`
	Bindings rollout.Bindings  `json:"bindings"`
}

func (s *Store) storeBindings(ctx context.Context, at owner.Here, a *bindArgs) error {
	return s.WriteJobs(ctx, at, func(time.Time) ([]*Job, error) {
		j, err := s.ReadJob(s.Env.State, a.Job)
		if errors.Is(err, api.ErrNotFound) || err == nil && (j.Campaign == nil || !hasSelections(j.Campaign, a.Before)) {
			err = errChanged
		}
		if err != nil {
			return nil, err
		}
		j.Campaign.Bindings = a.Bindings
		return []*Job{j}, nil
	})
}

// hasSelections reports whether a campaign still has the given filters and bindings.
func hasSelections(c *rollout.Course, all search.Selections) bool {
	had, _ := json.Marshal(all) // texts and numbers always encode
	has, _ := json.Marshal(c.SelectionsWith(nil))
	return bytes.Equal(had, has)
}

// binder binds the selections of the tenant's campaigns during one request.
type binder struct {
	*selections.Binder
	registry *selections.Registry
}

func (s *Store) binder(ctx context.Context) binder {
	return binder{s.use.In(ctx, s.Tenant), s.registry}
}

// bind binds some selections of the campaign c, which is being saved. The argument earlier has the selections whose place they
// take. Every value of a new filter needs a group, as in a request for a bulk operation.
func (b binder) bind(c *rollout.Course, earlier, wanted search.Selections) error {
	bound, err := b.BindEach(earlier, wanted...)
	for _, s := range bound {
		isKnown := slices.ContainsFunc(earlier, func(old search.Selection) bool { return s.Text == old.Text || s.Text == b.Show(old) })
		if err == nil && !isKnown {
			err = b.CheckEach(s)
		}
	}
	if err != nil {
		return err
	}
	all := c.SelectionsWith(bound)
	if b.registry.StoresBindings() {
		c.Bindings = rollout.NewBindings(all)
		return nil
	}
	c.Bindings = rollout.Bindings{}
	for _, s := range all {
		tree, err := b.TreeFor(s)
		if err != nil {
			return err
		}
		c.Pin(s, tree)
	}
	return nil
}

// withPlan returns a copy of a draft that has the plan p, with its names bound.
func (b binder) withPlan(draft rollout.Course, p *rollout.Plan) (*rollout.Course, error) {
	earlier := draft.PlanSelections()
	draft.Plan = *p
	err := b.bind(&draft, earlier, draft.PlanSelections())
	if err == nil {
		err = b.check(draft.PlanSelections())
	}
	return &draft, err
}

// withExclusion returns a copy of a campaign that has a further exclusion. A repeated exclusion keeps its bindings, so that it
// never excludes fewer devices.
func (b binder) withExclusion(c rollout.Course, filter string) (*rollout.Course, error) {
	if slices.Contains(c.Exclusions, filter) {
		return &c, b.Check(c.Selection(filter, search.Spare))
	}
	c.Exclusions = append(slices.Clone(c.Exclusions), filter)
	err := b.bind(&c, nil, search.Selections{{Text: filter, Mode: search.Spare}})
	return &c, err
}

// savedAgain returns a copy of a campaign as if a client had read its filters and sent them back. A group that has been removed
// is thereby replaced by the groups that now have its name.
func (b binder) savedAgain(c *rollout.Course) (*rollout.Course, error) {
	saved := c.WithCurrentNames(b.Show)
	err := b.bind(saved, c.SelectionsWith(nil), saved.SelectionsWith(nil))
	if err == nil {
		err = b.check(saved.ActiveSelections())
	}
	return saved, err
}

// check returns api.ErrUnprocessable if a missing group has stopped one of the selections.
func (b binder) check(all search.Selections) error {
	for _, s := range all {
		err := b.Check(s)
		if err != nil {
			return err
		}
	}
	return nil
}

// afterChange returns a campaign with the filters and bindings that it must have for a change, or nil if they stay as they are.
// The campaign takes a group that was created again only when an operator resumes from the pause that reported the removal.
func (b binder) afterChange(c *rollout.Course, a *courseChange) (*rollout.Course, error) {
	isDraft := c.State == rollout.Draft
	switch {
	case a.Action == setPlan && isDraft:
		return b.withPlan(*c, a.Plan)
	case a.Action == excludeFilter && !c.IsOver():
		return b.withExclusion(*c, a.Text)
	case a.Action == startCampaign && isDraft:
		saved, err := b.savedAgain(c)
		if b.check(c.ActiveSelections()) != nil { // if the removed group can be replaced, the campaign starts and then pauses
			return nil, err
		}
		return saved, err
	case a.Action == resumeCampaign && c.IsPausedForGroup():
		return b.savedAgain(c)
	case a.Action == resumeCampaign && c.State == rollout.Paused:
		return nil, b.check(c.ActiveSelections())
	}
	return nil, nil
}

// pauseForGroups pauses a campaign in progress, and returns true, if one of the groups that it depends on was deleted.
func (w *driverWorker) pauseForGroups(ctx context.Context, j *Job) (gone bool, err error) {
	c := j.Campaign
	if c.State == rollout.Draft {
		return false, nil
	}
	err = w.binder(ctx).check(c.ActiveSelections())
	if !errors.Is(err, api.ErrUnprocessable) {
		return false, err
	}
	if c.IsPausedForGroup() {
		return true, nil
	}
	_, sentence := api.Judge(err)
	defer timing.Wake(w.Changed)
	_, err = w.ChangeJob(ctx, w.At, w.ID, func(now time.Time, stored *Job) {
		if hasSelections(stored.Campaign, c.SelectionsWith(nil)) { // otherwise an operator has resumed it in the meantime
			stored.Campaign.PauseForGroup(now, sentence)
		}
	})
	return true, err
}
