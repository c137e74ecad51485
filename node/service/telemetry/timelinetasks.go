package telemetry

import (
	"cmp"
	"context"
	"time"

	"dormouse/actors/endpoint"
	"dormouse/actors/history"
	"dormouse/codec/wire"
	"dormouse/node/core/owner"
)

const (
	// timelineSweepDays is the number of daily passes in which the sweep checks all entries of the time index.
	timelineSweepDays = 32
	// timelineSweepStep is the number of entries that the sweep checks in one step.
	timelineSweepStep = 256

	millisecondsPerDay = 24 * 60 * 60 * 1000
)

// MaintainTimeline runs the maintenance tasks for the time index of events and cleared alarms, until ctx is done.
func (s *Service) MaintainTimeline(ctx context.Context) {
	door := s.Options.Door
	builder := func(name string, class wire.Class) *owner.Runner {
		task := owner.Task{Name: name, Every: time.Minute, Delay: time.Minute}
		return door.NewMaintenance(task, func(ctx context.Context, at owner.Here) error { return s.buildTimeline(ctx, at, class) })
	}
	owner.RunAll(ctx, builder("event-index", wire.ClassReport), builder("lifecycle-index", wire.ClassEvent),
		door.NewMaintenance(owner.Task{Name: "event-index-sweep", Every: 24 * time.Hour, Delay: time.Hour}, s.sweepTimeline))
}

// buildTimeline indexes the records of a class that were stored below format level 6. It does so once for each shard.
func (s *Service) buildTimeline(ctx context.Context, at owner.Here, class wire.Class) error {
	if isComplete, err := history.IsTimelineComplete(s.Env.State, at.Shard(), class); err != nil || isComplete {
		return err
	}
	var start, end wire.Batch
	history.PutTimelineBarrier(&start)
	if err := at.Commit(ctx, &start); err != nil { // this waits for the last batches that were not indexed
		return err
	}
	err := owner.Sweep(ctx, s.Env.State, at.Shard(), class, func(records []owner.ScannedRecord) error {
		var b wire.Batch
		for _, r := range records {
			history.PutTimelineEntry(&b, class, r.Key, r.Value)
		}
		return at.Commit(ctx, &b)
	})
	if err != nil {
		return err
	}
	history.MarkTimelineComplete(&end, class)
	return at.Commit(ctx, &end)
}

// sweepTimeline deletes index entries that have outlived their records. They are rare, so a pass checks only the
// entries whose age in days is a multiple of timelineSweepDays.
func (s *Service) sweepTimeline(ctx context.Context, at owner.Here) error {
	today := time.Now().UnixMilli() / millisecondsPerDay
	for from := owner.Position(ctx); ; {
		var entries []history.TimelineEntry
		var next []byte
		err := s.Env.State.Scan(at.Shard(), wire.ClassTimeline, from, nil, false, func(key, _ []byte) bool {
			e, isEntry := history.ParseTimelineEntry(key)
			day := e.Time / millisecondsPerDay
			switch daysToSkip := int64(uint64(today-day) % timelineSweepDays); {
			case !isEntry:
			case daysToSkip > 0:
				next = e.KeyAt((day + daysToSkip) * millisecondsPerDay)
			case len(entries) == timelineSweepStep:
				next = e.Bytes()
			default:
				entries = append(entries, e)
			}
			return next == nil
		})
		deleteErr := s.deleteStaleEntries(ctx, at, entries)
		err = cmp.Or(err, deleteErr)
		if err != nil || next == nil {
			return err
		}
		if err := owner.Checkpoint(ctx, next); err != nil {
			return err
		}
		from = next
	}
}

// deleteStaleEntries deletes those of the given entries that have no record; see history.TimelineWriter.Watch.
func (s *Service) deleteStaleEntries(ctx context.Context, at owner.Here, entries []history.TimelineEntry) error {
	for _, phase := range []func(*history.TimelineWriter, *wire.Batch, []history.TimelineEntry){(*history.TimelineWriter).Watch, (*history.TimelineWriter).DeleteWatched} {
		var stale []history.TimelineEntry
		for _, e := range entries {
			if record, err := e.ReadRecord(s.Env.State, at.Shard()); err != nil {
				return err
			} else if record == nil {
				stale = append(stale, e)
			}
		}
		entries = stale
		if len(stale) == 0 {
			return nil
		}
		err := at.Write(ctx, func(_ time.Time, shard *endpoint.Shard, fx *endpoint.Effects) error {
			phase(&shard.Timeline, &fx.Batch, stale)
			return nil
		})
		if err != nil {
			return err
		}
	}
	return nil
}
