package campaigns

import (
	"cmp"
	"context"
	"maps"
	"math"
	"slices"
	"sync"
	"time"

	"dormouse/actors/campaign"
	"dormouse/codec/ids"
	"dormouse/codec/lwm2m"
	"dormouse/codec/platform"
	"dormouse/internal/domain/search"
	"dormouse/node/api"
	"dormouse/node/core/owner"
	"dormouse/node/service/campaigns/rollout"
)

// This file looks up the devices of a campaign. That happens when the campaign starts, and repeatedly
// if its targets are dynamic.

var (
	selectParticipants = owner.New("selectCampaignTargets", owner.Again, (*driver).selectParticipants)
	setCanary          = owner.NewVoid("setCampaignCanary", owner.Again, (*driver).setCanary)
)

// lookUp returns the sorted, distinct IDs of all of a campaign's target devices. It calls the callback
// wanted after each page of results, and aborts if that callback returns an error.
func (c Campaigns) lookUp(ctx context.Context, course *rollout.Course, wanted func() error) (all []ids.Object, err error) {
	s := c.s.NewSelector(platform.MaxPageSize, collectInto(&all, wanted))
	what := course.Plan.Selection()
	err = c.s.binder(ctx).Check(course.Target())
	if err == nil && what.Filter != "" {
		err = c.filterByShard(ctx, s, course.Target())
	} else if err == nil {
		err = s.Run(ctx, &what)
	}
	slices.Sort(all)
	return slices.Compact(all), err
}

func collectInto(all *[]ids.Object, wanted func() error) func([]ids.Object) error {
	return func(devices []ids.Object) error {
		*all = append(*all, devices...)
		return wanted()
	}
}

// filterByShard passes all devices that match a search filter to the selector's callback. It searches
// one shard at a time, which is cheaper for a large fleet, because each page of a search scans all
// devices of the shards that it covers.
func (c Campaigns) filterByShard(ctx context.Context, s Selector, filter search.Selection) error {
	for shard := range ids.Shard(c.s.Env.Shards) {
		err := s.Search(ctx, func(ctx context.Context, search search.Search, p api.Page) (api.Found, error) {
			return c.s.campaignFleet().FindInShard(ctx, shard, search, p)
		}, searchByID(filter))
		if err != nil {
			return err
		}
	}
	return nil
}

// searchByID returns a search that is sorted by device ID and returns no device details.
func searchByID(filter search.Selection) search.Search {
	parsed := filter.Search()
	parsed.NamesOnly = true
	return parsed.SortedBy(search.ByID, lwm2m.Path{})
}

// selectDevices determines which devices belong to the campaign. The first call creates a record for each
// device and chooses the canary devices. Later calls, for a campaign with dynamic targets, add newly matching
// devices and remove those that no longer match.
func (w *chores) selectDevices(ctx context.Context, j *Job) error {
	wanted := func() error {
		now, err := w.ReadJob(w.Env.State, w.ID)
		if err == nil && now.Campaign.IsOver() {
			err = errDriverStopped
		}
		return err
	}
	devices, err := w.Campaigns().lookUp(ctx, j.Campaign, wanted)
	if err != nil {
		return err
	}
	byShard := w.DevicesByShard(devices)
	shards := slices.DeleteFunc(w.AllShards(), func(shard ids.Shard) bool { return byShard[shard] == nil && !slices.Contains(j.Shards, shard) })
	if !slices.Equal(shards, j.Shards) { // record the shards before they get targets, so that no count or sweep misses one
		if _, err := w.ChangeJob(ctx, w.At, w.ID, func(_ time.Time, j *Job) { j.Shards = shards }); err != nil {
			return err
		}
	}
	var mu sync.Mutex // guards picker and fit
	var picker rollout.Picker
	var fit int64
	err = InParallel(shards, CallsAtOnce, func(_ int, shard ids.Shard) error {
		for after, rest := ids.Object(0), byShard[shard]; after != math.MaxUint64; {
			a := selectArgs{AddressTo(shard, w.ID), after, math.MaxUint64, rest[:min(len(rest), Chunk)]}
			rest = rest[len(a.Devices):]
			if len(rest) > 0 {
				a.UpTo = a.Devices[Chunk-1]
			}
			found, err := selectParticipants.Call(ctx, w.driver, a)
			if err != nil {
				return err
			}
			mu.Lock()
			for _, f := range found.Candidates {
				picker.Add(f)
			}
			fit += found.Fit
			after = a.UpTo
			mu.Unlock()
		}
		return wanted()
	})
	if err != nil || j.Campaign.Selected {
		return err
	}
	var canary []ids.Object
	for _, f := range picker.Candidates(j.Campaign.Plan.Canary.Size(fit)) {
		canary = append(canary, f.ID)
	}
	_, err = CallEach(ctx, w.driver, setCanary, shards, WithDevices(w.ID, w.DevicesByShard(canary)))
	if err == nil {
		_, err = w.ChangeJob(ctx, w.At, w.ID, func(_ time.Time, j *Job) { j.Campaign.EndSelection() })
	}
	return err
}

// selectArgs passes a range of the devices that a campaign has selected to their shard. The field Devices
// holds all selected devices with After < ID <= UpTo.
type selectArgs struct {
	Address
	After   ids.Object   `json:"after,omitempty"`
	UpTo    ids.Object   `json:"upTo"`
	Devices []ids.Object `json:"devices,omitempty"`
}

// selected is a shard's response to selectParticipants, with the data needed to choose the campaign's canary
// devices. It is empty except during the campaign's initial selection of devices.
type selected struct {
	Fit        int64           `json:"fit,omitempty"`        // the number of devices that fit the plan and need the change
	Candidates []rollout.Facts `json:"candidates,omitempty"` // the best of those devices for the canary
}

// selectParticipants creates the campaign records for one ID range of selected devices in a shard. When a
// campaign repeats its selection, selectParticipants also takes out the devices in that range that are no
// longer selected, unless their update has begun.
func (s *driver) selectParticipants(ctx context.Context, at owner.Here, a *selectArgs) (found selected, err error) {
	j, err := s.ReadJob(s.State, a.Job)
	if err != nil {
		return found, err
	}
	c := j.Campaign
	p := campaignShard{s, at, a.Job}
	fresh := a.Devices
	var left []ids.Object
	if c.Selected {
		fresh, left, err = p.compareSelection(a)
		if err != nil || len(fresh)+len(left) == 0 {
			return found, err
		}
	}
	facts, err := p.factsOf(ctx, c, fresh)
	if err == nil {
		err = p.markRetried(j, facts)
	}
	if err != nil {
		return found, err
	}
	var picker rollout.Picker
	image := imageURL(j.Prototype)
	needsChange := c.Plan.NeedsChange()
	for _, f := range facts {
		if !c.Selected && c.Plan.ExpectedDismissal(f, c.Exclusions) == nil && needsChange(f) && f.TakesImage(image) {
			found.Fit++
			picker.Add(*f)
		}
	}
	found.Candidates = picker.Candidates(c.Plan.Canary.Size(math.MaxInt32))
	return found, s.withUpdatedTargets(ctx, at, a.Job, func(ctx context.Context, p campaignShard) error {
		err := p.edit(ctx, fresh, func(now time.Time, t *rollout.Target, exists bool) bool {
			if !exists {
				*t = newParticipant(now, j, t.Device, facts[t.Device])
			}
			return !exists
		}, nil)
		if err != nil {
			return err
		}
		return p.dismiss(ctx, left, campaign.Dismissal{State: campaign.Removed, Cause: campaign.Left, UnlessBegun: true})
	})
}

var errRetryLooksUp = api.Refuse(api.ErrBusy, "Another campaign that retries the same failed devices is still selecting its devices.")

// markRetried keeps a retry campaign from changing a device twice. It sets Facts.RetriedBy for each device
// that the original campaign, or another retry of it, has changed or may still change. That includes a device
// that fell silent during a command, because the device continues that command when it returns.
func (p campaignShard) markRetried(j *Job, facts map[ids.Object]*rollout.Facts) error {
	c := j.Campaign
	if c.Origin == 0 {
		return nil
	}
	all, err := p.ReadJobs(p.State)
	for _, other := range all {
		if err != nil || other.ID == j.ID || !sameChange(other, j) || cmp.Or(other.Campaign.Origin, other.ID) != c.Origin {
			continue
		}
		if looksUpFirst(other, j) {
			return errRetryLooksUp
		}
		var targets []rollout.Target
		targets, err = campaignShard{p.driver, p.at, other.ID}.readParticipants(slices.Collect(maps.Keys(facts)))
		for _, t := range targets {
			if t.State <= campaign.Succeeded || t.Cause == campaign.Silence && c.Plan.Kind() == campaign.Command {
				facts[t.Device].RetriedBy = other.ID
			}
		}
	}
	return err
}

// looksUpFirst reports whether campaign j must wait for another campaign (the argument other) to select its
// devices. That is the case if the other campaign has begun its selection before j and has not finished, or
// is about to begin. If both selected at once, neither would see which devices the other has taken.
func looksUpFirst(other, j *Job) bool {
	o := other.Campaign
	started := j.Campaign.Started
	if o.State == rollout.Scheduled {
		return !o.Plan.Start.After(started)
	}
	return o.State == rollout.Running && !o.Selected && cmp.Or(o.Started.Compare(started), cmp.Compare(other.ID, j.ID)) < 0
}

// compareSelection compares a range of currently selected devices with the campaign's stored device records.
// The result fresh lists the selected devices that have no record yet. The result left lists the devices that
// have a record but are no longer selected, and whose update has not begun.
func (p campaignShard) compareSelection(a *selectArgs) (fresh, left []ids.Object, err error) {
	known := map[ids.Object]bool{}
	err = p.eachParticipant(a.After, func(t rollout.Target) bool {
		if _, stays := slices.BinarySearch(a.Devices, t.Device); stays {
			known[t.Device] = true
		} else if t.Device <= a.UpTo && t.IsOpen() && !t.Has(campaign.Begun) {
			left = append(left, t.Device)
		}
		return t.Device < a.UpTo
	})
	return slices.DeleteFunc(slices.Clone(a.Devices), func(device ids.Object) bool { return known[device] }), left, err
}

// factsOf returns the facts of the devices by ID, evaluated against the campaign's filters. Devices
// that no longer exist are omitted.
func (p campaignShard) factsOf(ctx context.Context, c *rollout.Course, devices []ids.Object) (map[ids.Object]*rollout.Facts, error) {
	list, err := p.factsForPlan(ctx, p.at, c, devices)
	facts := make(map[ids.Object]*rollout.Facts, len(list))
	for i := range list {
		facts[list[i].ID] = &list[i]
		err = cmp.Or(err, p.followExclusions(&list[i]))
	}
	return facts, err
}

// newParticipant returns the initial campaign record for a selected device, with its wave assigned. f holds
// the device's properties, and is nil if the device no longer exists. The record is marked as removed in that
// case, and as skipped if the device does not meet the plan's requirements.
func newParticipant(now time.Time, j *Job, device ids.Object, f *rollout.Facts) rollout.Target {
	c := j.Campaign
	t := rollout.Target{Device: device}
	t.Since = now
	if f == nil {
		t.Wave = len(c.Plan.Waves)
		t.State = campaign.Removed
		t.Cause = campaign.Deleted
		return t
	}
	t.Wave = c.Plan.WaveOf(j.ID, f)
	t.Traits = f.Traits
	if c.Selected {
		t.Wave = c.WaveOfNewcomer(j.ID, f)
	}
	if d := c.Plan.Dismissal(f, c.Exclusions); d != nil {
		t.State = d.State
		t.Cause = d.Cause
		t.Reason = d.Reason
	}
	return t
}

// setCanary makes a.Devices the only devices of this shard in the campaign's canary, the group that is
// updated first. Any devices that an earlier leader had chosen instead are moved back to their regular waves.
func (s *driver) setCanary(ctx context.Context, at owner.Here, a *DeviceArgs) error {
	j, err := s.ReadJob(s.State, a.Job)
	if err != nil || j.Campaign.Selected {
		return err
	}
	return s.withUpdatedTargets(ctx, at, a.Job, func(ctx context.Context, p campaignShard) error {
		earlier, err := p.firstInIndex(indexPrefix(rollout.Unjoined, 0), 0, math.MaxInt)
		if err != nil {
			return err
		}
		earlier = slices.DeleteFunc(earlier, func(device ids.Object) bool { return slices.Contains(a.Devices, device) })
		facts, err := p.factsOf(ctx, j.Campaign, earlier)
		if err != nil {
			return err
		}
		return p.edit(ctx, append(earlier, a.Devices...), func(now time.Time, t *rollout.Target, exists bool) bool {
			t.Wave = 0
			if slices.Contains(earlier, t.Device) {
				*t = newParticipant(now, j, t.Device, facts[t.Device])
			}
			return exists
		}, nil)
	})
}

// checkFilters validates a campaign's device search filters in advance. It rejects a filter that a node
// running an earlier release would misinterpret, and a filter that would fail later, when it is evaluated for
// a device.
func (s *driver) checkFilters(filters ...string) error {
	level := s.Env.FormatLevel()
	for _, filter := range filters {
		if filter == "" {
			continue
		}
		parsed, err := rollout.ParseFilter(filter)
		if err == nil {
			err = search.CheckLevel(filter, level)
		}
		if err == nil {
			err = api.CheckValueWords(&parsed, s.Env.ModelOf(s.Tenant))
		}
		if err != nil {
			return err
		}
	}
	return nil
}
