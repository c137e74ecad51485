package bulkops

import (
	"context"
	"errors"
	"slices"
	"time"

	"dormouse/actors/endpoint"
	"dormouse/actors/history"
	"dormouse/codec/format"
	"dormouse/codec/ids"
	"dormouse/codec/wire"
	"dormouse/codec/words"
	"dormouse/internal/participant"
	"dormouse/node/internal/campaigns/campaign"
	"dormouse/node/internal/services"
	"dormouse/node/owner"
)

// Taking devices out of a campaign, and setting them aside.

var (
	sweepParticipants   = owner.New("sweepCampaignTargets", owner.Again, (*Service).sweepParticipants)
	excludeParticipants = owner.NewVoid("excludeCampaignTargets", owner.Again, (*Service).excludeParticipants)
)

var stopDismissal = participant.Dismissal{State: participant.Cancelled, Cause: participant.Stopped}

// sweep makes one pass over the targets of all shards.
func (w *chores) sweep(ctx context.Context, j *job, sweep campaign.Sweep) error {
	return inParallel(j.Shards, shardsAtOnce, func(_ int, shard ids.Shard) (err error) {
		for a := (sweepArgs{address: address{shard, w.id}, Sweep: sweep}); ; {
			if a.After, err = sweepParticipants.Call(ctx, w.Service, a); err != nil || a.After == 0 {
				return err
			}
		}
	})
}

type sweepArgs struct {
	address
	campaign.Sweep
	After ids.Object `json:"after,omitempty"`
}

// concerns reports that the sweep may change a target.
func (a *sweepArgs) concerns(t *campaign.Target) bool {
	switch a.Kind {
	case campaign.SweepSetAside:
		return t.IsBad() && !t.SetAside
	case campaign.SweepStop:
		return t.IsOpen()
	case campaign.SweepExclude:
		return !t.Excluded && (t.IsBad() || !t.Final())
	}
	return !t.Final()
}

// sweepParticipants sweeps some targets, and returns the last of them; 0 at the end of the shard.
func (s *Service) sweepParticipants(ctx context.Context, at owner.Here, a *sweepArgs) (last ids.Object, err error) {
	err = s.withBooks(ctx, at, a.Job, func(ctx context.Context, p part) error {
		var devices []ids.Object
		err := p.eachParticipant(a.After, func(t campaign.Target) bool {
			if a.concerns(&t) {
				devices = append(devices, t.Device)
			}
			if len(devices) == chunk {
				last = t.Device
			}
			return last == 0
		})
		switch {
		case err != nil:
			return err
		case a.Kind == campaign.SweepSetAside:
			return p.edit(ctx, devices, func(_ time.Time, t *campaign.Target, _ bool) bool { t.SetAside = true; return true }, nil)
		case a.Kind == campaign.SweepStop:
			return p.dismiss(ctx, devices, stopDismissal)
		case a.Kind == campaign.SweepExclude:
			return p.excludeMatching(ctx, devices, a.Filter)
		}
		forget := stopDismissal
		forget.Forget = true
		if err := p.dismiss(ctx, devices, forget); err != nil || last != 0 {
			return err
		}
		return p.deleteBooks(ctx)
	})
	return last, err
}

func (p part) deleteBooks(ctx context.Context) error {
	return p.at.Write(ctx, func(_ time.Time, _ *endpoint.Shard, fx *endpoint.Effects) error {
		for _, kind := range campaignKinds {
			fx.Batch.DeleteRange(wire.ClassBulk, p.prefix(kind), wire.PrefixEnd(p.prefix(kind)))
		}
		return nil
	})
}

func (p part) excludeMatching(ctx context.Context, devices []ids.Object, filter string) error {
	j, err := p.readJob(p.o.State, p.job)
	if err != nil {
		return err
	}
	search, err := j.Campaign.ActivePins().Search(filter)
	if err != nil {
		return err
	}
	facts, err := p.campaignFleet().CampaignFacts(ctx, p.at, devices, []words.Search{search})
	if err != nil {
		return err
	}
	var matching []ids.Object
	for _, f := range facts {
		if f.Misses[0] == "" {
			matching = append(matching, f.ID)
		}
	}
	return p.exclude(ctx, matching, shorten("It was excluded by "+filter+"."))
}

func (s *Service) excludeParticipants(ctx context.Context, at owner.Here, a *addArgs) error {
	return s.withBooks(ctx, at, a.Job, func(ctx context.Context, p part) error {
		return p.exclude(ctx, a.Devices, "It was excluded by its ID.")
	})
}

// exclude skips devices, and sets those aside that have failed or may yet fail. The mark comes last,
// because a repeated sweep passes over marked targets.
func (p part) exclude(ctx context.Context, devices []ids.Object, reason string) error {
	if err := p.dismiss(ctx, devices, participant.Dismissal{State: participant.Skipped, Cause: participant.Excluded, Reason: reason}); err != nil {
		return err
	}
	return p.edit(ctx, devices, func(_ time.Time, t *campaign.Target, exists bool) bool {
		t.Excluded = true
		return exists && t.State < participant.Skipped
	}, nil)
}

// dismiss takes devices out. The endpoint of one that has joined decides, in the device's turn. The
// caller holds the lock.
func (p part) dismiss(ctx context.Context, devices []ids.Object, d participant.Dismissal) error {
	targets, err := p.readParticipants(devices)
	if err != nil {
		return err
	}
	takesPart := make([]bool, len(targets))
	err = inParallel(targets, endpointsAtOnce, func(i int, t campaign.Target) (err error) {
		if t.Joined() && !t.Final() {
			takesPart[i], err = p.campaignFleet().DismissFromCampaign(ctx, p.at, t.Device, p.job, d)
		}
		return err
	})
	if err != nil || d.Forget {
		return err
	}
	if err := p.foldReports(ctx); err != nil {
		return err
	}
	var unknown []ids.Object // to their endpoints
	for i := range targets {
		if !takesPart[i] && targets[i].IsOpen() {
			unknown = append(unknown, targets[i].Device)
		}
	}
	return p.edit(ctx, unknown, func(now time.Time, t *campaign.Target, _ bool) bool {
		open := t.IsOpen()
		t.State, t.Flags, t.Since, t.Cause, t.Reason = d.State, 0, now, d.Cause, d.Reason
		return open
	}, nil)
}

// ChangeOwner is a services.Hook. A device that leaves its tenant is removed from the campaigns that it
// has not joined, in the same batch. Its endpoint reports to those that it has joined.
func (c Campaigns) ChangeOwner(_ context.Context, at owner.Here, change services.Change, commit func(services.Write) error) error {
	if c.s.env.FormatLevel() < format.Third {
		return commit(nil)
	}
	s, gone := c.s.In(change.From), participant.Progress{State: participant.Removed, Cause: participant.Deleted}
	if change.Kind == services.Move {
		gone.Cause = participant.Moved
	}
	var waiting []int64
	var failure error
	prefix := wire.BulkPrefix(wire.BulkTally, change.From)
	err := s.env.State.Scan(at.Shard(), wire.ClassBulk, prefix, wire.PrefixEnd(prefix), false, func(key, _ []byte) bool {
		name, _ := parseJobKey(key)
		waiting = append(waiting, name.id)
		return true
	})
	waiting = slices.DeleteFunc(waiting, func(id int64) bool {
		t, err := part{s, at, id}.readParticipant(change.Object)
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
			participant.Report(b, change.From, id, change.Object, 0, &gone) // an endpoint's own reports come after it
		}
		return nil
	})
}
