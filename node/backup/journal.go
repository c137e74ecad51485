package backup

import (
	"context"
	"time"

	"dormouse/codec/format"
	"dormouse/codec/ids"
	"dormouse/codec/wire"
	"dormouse/internal/util/journal"
	"dormouse/internal/util/timing"
)

// epochLifetime is how long a shard keeps tracking changed key ranges after a backup. It removes the journal of a shard
// that is no longer backed up. Expiring too early, for example because of a wrong clock, is safe: the next backup only
// has to read more.
const epochLifetime = 100 * 24 * time.Hour

// commit proposes the journal writes in b to a shard that this node leads, and waits until they are committed or ctx is
// done. It does nothing if journals are not in use, which is the case below format level 6 or without Options.Propose.
func (s *Service) commit(ctx context.Context, shard ids.Shard, b *wire.Batch) error {
	if s.o.Propose == nil || s.o.Level() < format.Sixth {
		return nil
	}
	done := make(chan error, 1)
	s.o.Propose(shard, b, func(err error) { done <- err })
	select {
	case err := <-done:
		return err
	case <-ctx.Done():
		return context.Cause(ctx)
	}
}

// beginEpoch starts a new period (epoch) in the shard's journal of changed key ranges, so that the next backup can tell
// what has changed since this one. It also stores mark, the number that identifies this backup, unless it is 0. Errors
// are ignored, because the backup works without a new epoch.
func (s *Service) beginEpoch(ctx context.Context, shard ids.Shard, mark int64) {
	b := new(wire.Batch)
	if mark != 0 {
		b.Put(wire.ClassMeta, shardMarkKey(mark), nil)
	}
	journal.Begin(b, time.Now())
	_ = s.commit(ctx, shard, b) // the backup then continues the previous epoch, if there is one
}

// dropEpochs deletes the oldest periods (epochs) of a shard's journal of changed key ranges, up to and including last.
// The next backup must read the chunks that were cached in them again.
func (s *Service) dropEpochs(ctx context.Context, shard ids.Shard, last journal.Epoch) error {
	b := new(wire.Batch)
	journal.Trim(b, last+1)
	return s.commit(ctx, shard, b)
}

// Run deletes, once an hour, the expired parts of the journals in which the shards led by this node track their changes
// for incremental backups. It returns when ctx is done.
func (s *Service) Run(ctx context.Context) {
	for timing.Sleep(ctx, time.Hour) {
		for _, shard := range s.o.Store.Shards().All() {
			if s.o.Door.Leads(shard) != nil {
				continue
			}
			if err := s.expireEpochs(ctx, shard, time.Now()); err != nil && ctx.Err() == nil {
				s.o.Door.Logger.Warn("could not shorten a shard's journal for backups, and will try again in an hour", "shard", int(shard), "error", err)
			}
		}
	}
}

func (s *Service) expireEpochs(ctx context.Context, shard ids.Shard, now time.Time) error {
	var last journal.Epoch
	err := journal.EachEpoch(s.o.Store, shard, func(e journal.Epoch, began time.Time) {
		if now.Sub(began).Abs() > epochLifetime {
			last = e
		}
	})
	if err != nil || last == 0 {
		return err
	}
	return s.dropEpochs(ctx, shard, last)
}
