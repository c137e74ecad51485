package campaigns

import (
	"context"
	"errors"
	"maps"
	"reflect"
	"slices"
	"time"

	"dormouse/internal/domain/search"
	"dormouse/internal/util/timing"
	"dormouse/node/api"
	"dormouse/node/service/campaigns/rollout"
	"dormouse/node/service/groups"
)

// This file tracks the device groups that a campaign depends on. An unknown group must never be treated
// as empty, because its purpose may be to protect devices from the campaign.

// groupsFor loads the device groups that are needed to evaluate the campaign's filters and the additional
// filters in the argument more. If any filter names a group, the result contains all of the tenant's groups.
// It also contains the group that the campaign targets (targets.groupId), if that group still exists.
func (s *driver) groupsFor(ctx context.Context, c *rollout.Course, more ...string) (groups.Tree, error) {
	all := groups.Tree{}
	searches, err := c.Pins.Searches(append(c.Filters(), more...))
	if err == nil && slices.ContainsFunc(searches, func(s search.Search) bool { return s.Needs().Has(search.Group) }) {
		all, err = s.Fleet().GroupTree(ctx)
	}
	if err != nil {
		return all, err
	}
	id := c.TargetGroup()
	if id == 0 {
		return all, nil
	}
	group, err := s.ReadGroup(ctx, id)
	if err == nil {
		all[id] = groups.Group{Name: group.Name, Parents: all[id].Parents}
	} else if errors.Is(err, api.ErrUnprocessable) && c.State != rollout.Draft {
		err = nil
	}
	return all, err
}

// groupsOfChange loads the device groups that are needed to start or resume a campaign, or to exclude devices
// from it (see groupsFor). It returns nil for other actions, because they resolve no group names.
func (s *driver) groupsOfChange(ctx context.Context, a *courseChange) (groups.Tree, error) {
	if a.Action != startCampaign && a.Action != resumeCampaign && a.Action != excludeFilter {
		return nil, nil
	}
	j, err := s.Campaigns().read(s.Env.State, a.Job)
	if err != nil {
		return nil, err
	}
	return s.groupsFor(ctx, j.Campaign, a.Text)
}

// tryGroups resolves the group names in plan p as starting a campaign would, but stores nothing. It returns a
// temporary draft campaign that holds the resulting group IDs. The draft starts out with the exclusions and
// group IDs of the campaign in the argument from.
func (s *driver) tryGroups(ctx context.Context, from *rollout.Course, p *rollout.Plan) (*rollout.Course, error) {
	draft := &rollout.Course{Plan: *p, State: rollout.Draft, Exclusions: from.Exclusions, Pins: from.Pins, GroupNames: from.GroupNames}
	all, err := s.groupsFor(ctx, draft)
	if err == nil {
		err = draft.RenewGroups(all)
	}
	return draft, err
}

// pauseForGroups refreshes the IDs of the device groups that a campaign in progress depends on. If one of the
// groups was deleted, it pauses the campaign and returns true.
func (w *driverWorker) pauseForGroups(ctx context.Context, j *Job) (gone bool, err error) {
	c := *j.Campaign
	if c.State == rollout.Draft || c.IsOver() {
		return false, nil
	}
	all, err := w.groupsFor(ctx, &c)
	if err == nil {
		err = c.FollowGroups(all)
	}
	gone = errors.Is(err, api.ErrUnprocessable)
	switch {
	case gone && c.IsPausedForGroup():
		return true, nil
	case !gone && (err != nil || samePins(&c, j.Campaign)):
		return false, err
	}
	refusal := err
	defer timing.Wake(w.Changed)
	_, err = w.ChangeJob(ctx, w.At, w.ID, func(now time.Time, stored *Job) {
		switch course := stored.Campaign; {
		case !samePins(course, j.Campaign): // an operator has changed the pins in the meantime
		case gone:
			_, sentence := api.Judge(refusal)
			course.PauseForGroup(now, sentence)
		default:
			course.Pins = c.Pins
			course.GroupNames = c.GroupNames
		}
	})
	return gone, err
}

func samePins(a, b *rollout.Course) bool {
	return reflect.DeepEqual(a.Pins, b.Pins) && maps.Equal(a.GroupNames, b.GroupNames)
}
