package bulkops

import (
	"context"
	"errors"
	"time"

	"dormouse/codec/ids"
	"dormouse/node/backend"
	"dormouse/node/internal/campaign"
)

// The groups that a campaign depends on. One that is unknown must never mean "nobody", because it may
// be there to protect devices.

// pinGroups keeps the pins that still hold, and looks up the other groups of the filters by name. It
// refuses an unknown group.
func (c Campaigns) pinGroups(ctx context.Context, old campaign.Pins, filters ...string) (campaign.Pins, error) {
	searches, err := old.Searches(filters)
	pins := campaign.Pins{}
	for i := 0; i < len(searches) && err == nil; i++ {
		pins[filters[i]], err = c.s.campaignFleet().PinGroups(ctx, searches[i])
	}
	return pins, err
}

// withGroups adds all groups of a campaign to its start or its resume.
func (c Campaigns) withGroups(ctx context.Context, course *campaign.Course, a courseChange) (_ courseChange, err error) {
	if a.Pins, err = c.pinGroups(ctx, course.Pins, course.Filters()...); err == nil {
		a.GroupName, err = c.targetGroup(ctx, course)
	}
	return a, err
}

// targetGroup returns the name of targets.groupId, or "" if no group is to be looked up.
func (c Campaigns) targetGroup(ctx context.Context, course *campaign.Course) (string, error) {
	id := ids.Object(course.Plan.Targets.Group)
	if id == 0 || !course.LooksUp() {
		return "", nil
	}
	group, err := c.s.readGroup(ctx, id)
	if errors.Is(err, backend.ErrUnprocessable) && course.State != campaign.Draft {
		err = backend.Refuse(backend.ErrUnprocessable, "The group %.100q (groupId %s) is gone.", course.GroupName, id)
	}
	return shorten(group.Name), err
}

// pauseForGroups pauses a campaign under way if one of its groups is gone, and reports that one is.
func (w *worker) pauseForGroups(ctx context.Context, j *job) (gone bool, err error) {
	c := j.Campaign
	if c.State == campaign.Draft || c.IsOver() {
		return false, nil
	}
	searches, err := c.Pins.Searches(c.Filters())
	if err == nil {
		err = w.campaignFleet().CheckGroups(ctx, searches)
	}
	if err == nil {
		_, err = w.Campaigns().targetGroup(ctx, c)
	}
	if !errors.Is(err, backend.ErrUnprocessable) {
		return false, err
	}
	if c.State == campaign.Paused {
		return true, nil
	}
	_, sentence := backend.Judge(err)
	defer signal(w.changed)
	_, err = w.changeJob(ctx, w.at, w.id, func(now time.Time, j *job) {
		pause := campaign.Pause{Kind: campaign.ByGroup, Time: now, Wave: max(len(j.Campaign.Opened)-1, 0), Reason: sentence}
		_ = j.Campaign.SetPaused(pause) // it refuses only one that is over by now
	})
	return true, err
}
