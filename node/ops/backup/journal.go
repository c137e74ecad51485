package backup

import (
	"context"
	"math"
	"time"

	"dormouse/codec/ids"
	"dormouse/codec/wire"
	"dormouse/internal/util/journal"
	"dormouse/internal/util/timing"
)

// epochLifetime is how long a shard keeps tracking its changes for the next incremental backup. Expiring too early, for
// example because of a wrong clock, is safe: the next backup only has to read more.
const epochLifetime = 100 * 24 * time.Hour

// commit writes b through the Raft log of a shard that this node leads, and waits until it is committed or ctx is done.
// It does nothing if Options.Propose is nil.
func (s *Service) commit(ctx context.Context, shard ids.Shard, b *wire.Batch) error {
	if s.o.Propose == nil {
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

// beginEpoch makes a shard start a new list of changed keys, so that the next backup can tell what has changed since
// this one. It also stores the backup's identifying number in the shard, unless that is 0. It ignores errors, because
// the backup works without either.
func (s *Service) beginEpoch(ctx context.Context, shard ids.Shard, mark int64) {
	b := new(wire.Batch)
	if mark != 0 {
		b.Put(wire.ClassMeta, shardMarkKey(mark), nil)
	}
	journal.Begin(b, time.Now())
	_ = s.commit(ctx, shard, b) // the backup then continues the previous epoch, if there is one
}

// dropEpochs deletes a shard's change-tracking data up to and including the given epoch. An epoch is the period between
// two backups. The next backup must read the affected records again.
func (s *Service) dropEpochs(ctx context.Context, shard ids.Shard, last journal.Epoch) error {
	b := new(wire.Batch)
	journal.Trim(b, last+1)
	return s.commit(ctx, shard, b)
}

// Reread makes the next backup read all records of a shard that this node leads, instead of trusting what earlier
// backups have noted about them.
func (s *Service) Reread(ctx context.Context, shard ids.Shard) error {
	return s.dropEpochs(ctx, shard, math.MaxInt64)
}

// Run deletes the expired change-tracking data of incremental backups once an hour, until ctx is done. It covers only
// the shards that this node leads.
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
