package campaigns

import (
	"context"
	"errors"
	"maps"
	"slices"
	"sync"
	"time"

	"dormouse/actors/campaign"
	"dormouse/actors/history"
	"dormouse/codec/ids"
	"dormouse/codec/wire"
	"dormouse/node/api"
	"dormouse/node/api/access"
	"dormouse/node/core/owner"
	"dormouse/node/core/services"
	"dormouse/node/service/campaigns/rollout"
)

// This file takes devices out of a campaign, and sets failed devices aside so that the stop rule
// ignores them.

var (
	sweepParticipants   = owner.New("sweepCampaignTargets", owner.Again, (*driver).sweepParticipants)
	excludeParticipants = owner.NewVoid("excludeCampaignTargets", owner.Again, (*driver).excludeParticipants)
)

var stopDismissal = campaign.Dismissal{State: campaign.Cancelled, Cause: campaign.Stopped}

// sweep applies one action, such as a stop or an exclusion, to the campaign's devices by scanning their
// records in all shards.
func (w *chores) sweep(ctx context.Context, j *Job, sweep rollout.Sweep) error {
	return InParallel(j.Shards, CallsAtOnce, func(_ int, shard ids.Shard) (err error) {
		for a := (sweepArgs{Address: AddressTo(shard, w.ID), Sweep: sweep}); ; {
			a.After, err = sweepParticipants.Call(ctx, w.driver, a)
			if err != nil || a.After == 0 {
				return err
			}
		}
	})
}

type sweepArgs struct {
	Address
	rollout.Sweep
	After ids.Object `json:"after,omitempty"`
}

// concerns reports whether the campaign-wide action in a, such as a stop or an exclusion, may need to change
// the device record t.
func (a *sweepArgs) concerns(t *rollout.Target) bool {
	switch a.Kind {
	case rollout.SweepSetAside:
		return t.IsBad() && !t.SetAside
	case rollout.SweepStop:
		return t.IsOpen()
	case rollout.SweepExclude:
		return !t.Excluded && (t.IsBad() || !t.Final())
	}
	return !t.Final()
}

// sweepParticipants applies a campaign-wide action, such as a stop or an exclusion, to the next chunk of the
// campaign's devices in a shard. It returns the chunk's last device, after which the next call continues, or
// 0 at the end of the shard.
func (s *driver) sweepParticipants(ctx context.Context, at owner.Here, a *sweepArgs) (last ids.Object, err error) {
	err = s.withUpdatedTargets(ctx, at, a.Job, func(ctx context.Context, p campaignShard) error {
		var devices []ids.Object
		err := p.eachParticipant(a.After, func(t rollout.Target) bool {
			if a.concerns(&t) {
				devices = append(devices, t.Device)
			}
			if len(devices) == Chunk {
				last = t.Device
			}
			return last == 0
		})
		switch {
		case err != nil:
			return err
		case a.Kind == rollout.SweepSetAside:
			return p.edit(ctx, devices, func(_ time.Time, t *rollout.Target, _ bool) bool { t.SetAside = true; return true }, nil)
		case a.Kind == rollout.SweepStop:
			return p.dismiss(ctx, devices, stopDismissal)
		case a.Kind == rollout.SweepExclude:
			return p.excludeMatching(ctx, devices, a.Filter)
		}
		forget := stopDismissal
		forget.Forget = true
		if err := p.dismiss(ctx, devices, forget); err != nil || last != 0 {
			return err
		}
		return p.DeleteRecords(ctx, at, a.Job, CampaignKinds...)
	})
	return last, err
}

// excludeMatching excludes from the campaign those of the devices that match the search filter.
func (p campaignShard) excludeMatching(ctx context.Context, devices []ids.Object, filter string) error {
	j, err := p.ReadJob(p.State, p.job)
	if err != nil {
		return err
	}
	if j.Campaign.IsOver() { // the stop takes out all devices, and does not need the filter's groups
		return nil
	}
	matching, err := p.findExcluded(ctx, devices, &j.Campaign.Bindings, filter)
	if err != nil {
		return err
	}
	return p.exclude(ctx, matching, Shorten("The device was excluded by the filter "+filter+"."))
}

func (s *driver) excludeParticipants(ctx context.Context, at owner.Here, a *DeviceArgs) error {
	return s.withUpdatedTargets(ctx, at, a.Job, func(ctx context.Context, p campaignShard) error {
		return p.exclude(ctx, a.Devices, excludedByID)
	})
}

const excludedByID = "The device was excluded by its ID."

// followExclusions marks a device that has replaced one which was excluded by its ID.
func (p campaignShard) followExclusions(f *rollout.Facts) error {
	for _, id := range f.Predecessors {
		record, found, err := p.State.Get(p.Env.Shards.OfObject(id), wire.ClassBulk, id.Append(p.prefix(wire.BulkParticipant)), nil)
		if err != nil {
			return err
		}
		if !found {
			continue
		}
		t, err := rollout.ParseTarget(id, record)
		if err != nil {
			return err
		}
		f.FollowsExclusion = f.FollowsExclusion || t.Reason == excludedByID
	}
	return nil
}

// exclude excludes the devices from the campaign. It marks them as skipped, and makes the stop rule ignore
// those that have failed or may still fail. Target.Excluded is set last, so that an interrupted exclusion can
// be repeated: the next attempt ignores devices that already have this flag.
func (p campaignShard) exclude(ctx context.Context, devices []ids.Object, reason string) error {
	if err := p.dismiss(ctx, devices, campaign.Dismissal{State: campaign.Skipped, Cause: campaign.Excluded, Reason: reason}); err != nil {
		return err
	}
	return p.edit(ctx, devices, func(_ time.Time, t *rollout.Target, exists bool) bool {
		t.Excluded = true
		return exists && t.State < campaign.Skipped
	}, nil)
}

// dismiss takes the devices out of the campaign. For a device that is already enrolled, the device's state
// machine decides whether that is still possible. The caller must hold the lock on the campaign's device
// records (see withLock).
func (p campaignShard) dismiss(ctx context.Context, devices []ids.Object, d campaign.Dismissal) error {
	targets, err := p.readParticipants(devices)
	if err != nil {
		return err
	}
	var takesPart sync.Map // has the devices whose endpoints know the campaign
	err = changeEach(ctx, p.Store, p.at, targets, func(t *rollout.Target) error {
		if !t.Joined() || t.Final() {
			return nil
		}
		isKnown, err := p.campaignFleet().DismissFromCampaign(ctx, p.at, t.Device, p.job, d)
		if isKnown {
			takesPart.Store(t.Device, true)
		}
		return err
	})
	if err != nil || d.Forget {
		return err
	}
	if err := p.applyReports(ctx); err != nil {
		return err
	}
	var unknown []ids.Object // devices whose endpoints do not know the campaign
	for i := range targets {
		_, isKnown := takesPart.Load(targets[i].Device)
		if !isKnown && targets[i].IsOpen() {
			unknown = append(unknown, targets[i].Device)
		}
	}
	return p.edit(ctx, unknown, func(now time.Time, t *rollout.Target, _ bool) bool {
		open := t.IsOpen()
		t.State = d.State
		t.Flags = 0
		t.Since = now
		t.Cause = d.Cause
		t.Reason = d.Reason
		return open
	}, nil)
}

// ChangeOwner is the services.Hook that runs when a device is deleted or moved to another tenant. Atomically
// with that change, it removes the device from the campaigns that have selected it but not yet enrolled it.
// Campaigns that have enrolled the device are notified by the device's own state machine instead.
func (c Campaigns) ChangeOwner(_ context.Context, at owner.Here, change services.Change, commit func(services.Write) error) error {
	s := c.s.In(change.From)
	gone := campaign.Progress{State: campaign.Removed, Cause: campaign.Deleted}
	if change.Kind == services.Move {
		gone.Cause = campaign.Moved
	}
	var waiting []int64
	var failure error
	prefix := wire.BulkPrefix(wire.BulkTally, change.From)
	err := s.Env.State.Scan(at.Shard(), wire.ClassBulk, prefix, wire.PrefixEnd(prefix), false, func(key, _ []byte) bool {
		_, id, _ := ParseKey(key)
		waiting = append(waiting, id)
		return true
	})
	waiting = slices.DeleteFunc(waiting, func(id int64) bool {
		t, err := campaignShard{s, at, id}.readParticipant(change.Object)
		failure = errors.Join(failure, err)
		return t == nil || t.Joined()
	})
	if err = errors.Join(err, failure); err != nil {
		return err
	}
	if len(waiting) == 0 {
		return commit(nil)
	}
	return commit(func(now time.Time, _ *history.Recorder, b *wire.Batch) error {
		gone.Since = now
		for _, id := range waiting {
			campaign.Report(b, change.From, id, change.Object, 0, &gone) // number 0 sorts before the endpoint's own reports
		}
		return nil
	})
}

// Exclude implements rollout.Service.
func (c Campaigns) Exclude(ctx context.Context, _ *access.Principal, id int64, e rollout.Exclusion) (v rollout.Campaign, err error) {
	if e.Filter != "" {
		if err := c.s.checkFilters(e.Filter); err != nil {
			return v, err
		}
		return c.change(ctx, id, courseChange{Action: excludeFilter, Text: e.Filter})
	}
	j, err := c.read(c.s.State, id)
	if err != nil {
		return v, err
	}
	if !j.Campaign.Selected || j.Campaign.IsOver() {
		return v, api.Refuse(api.ErrConflict, "Devices can be excluded by ID only after the campaign has selected its devices, and before it stops.")
	}
	devices := slices.Compact(slices.Sorted(slices.Values(e.Devices)))
	byShard := c.s.DevicesByShard(devices)
	err = InParallel(devices, CallsAtOnce, func(_ int, device ids.Object) error {
		_, found, err := c.s.State.Get(c.s.Env.Shards.OfObject(device), wire.ClassBulk, device.Append(wire.BulkKey(wire.BulkParticipant, c.s.Tenant, id)), nil)
		if err == nil && !found {
			err = api.RefuseField(api.ErrUnprocessable, "deviceIds", "the device %s is not part of this campaign.", device)
		}
		return err
	})
	if err == nil {
		_, err = CallEach(ctx, c.s, excludeParticipants, slices.Collect(maps.Keys(byShard)), WithDevices(id, byShard))
	}
	if err != nil {
		return v, err
	}
	return c.showNamed(c.s.binder(ctx), c.countedSince(ctx, j, 0)), nil
}
