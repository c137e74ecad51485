package feed

import (
	"context"
	"errors"
	"slices"
	"time"

	"dormouse/actors/endpoint"
	"dormouse/codec/wire"
	"dormouse/internal/changelog"
	"dormouse/node/owner"
)

const (
	trimEvery = time.Minute
	// idle is the pause of a shard without logs. A reader that comes ends it.
	idle = 100 * 365 * 24 * time.Hour
)

// headroom is an eighth of a shard's bytes. A trim leaves that much free, and a shard is trimmed
// early when it has written that much. So the bound also holds between two trims.
func (l *Log) headroom() int64 { return max(l.Retention.Bytes/int64(l.env.Shards)/8, 1) }

// budget is the bytes that a trim leaves to the logs of a shard.
func (l *Log) budget() uint64 { return uint64(7 * l.headroom()) }

// tend is the owner.Job of the log. It ends leases, deletes rows without readers, announces
// losses and trims.
func (l *Log) tend(ctx context.Context, at owner.Here) (next time.Time, err error) {
	now, figures := time.Now(), &l.shards[at.Shard()]
	next = now.Add(trimEvery)
	tenants, err := changelog.Tenants(l.env.State, at.Shard())
	if err != nil {
		return next, err
	}
	if figures.lead != ctx { // the last leader may have committed rows of which it told nobody
		figures.lead = ctx
		for _, tenant := range tenants {
			l.noteCommit(at.Shard(), tenant, 0)
		}
	}
	if figures.written.Store(0); len(tenants) == 0 {
		figures.kept.Store(0)
		return now.Add(idle), nil
	}
	var faults []error
	for _, tenant := range tenants {
		faults = append(faults, l.In(tenant).endLeases(ctx, at, now))
	}
	faults = append(faults, l.trim(ctx, at, now, tenants), l.announceLosses(ctx, at))
	return next, errors.Join(faults...)
}

// endLeases deletes the readers whose lease is over, and the rows of a log without readers.
func (l *Log) endLeases(ctx context.Context, at owner.Here, now time.Time) error {
	over := func(now time.Time, p *Place) bool { return !p.Lease.IsZero() && p.Lease.Before(now) }
	readers, err := l.local(l.tenant, at.Shard()).Readers()
	if err != nil || len(readers) > 0 && !slices.ContainsFunc(readers, func(p Place) bool { return over(now, &p) }) {
		return err
	}
	return l.deleteReaders(ctx, at, over)
}

// trim deletes the rows that are too old, and then the oldest of the largest logs until all fit.
// It only deletes, so a full store takes it. It takes no lock: a reader who goes back meanwhile
// gets a gap, and a log that begins anew has higher numbers.
func (l *Log) trim(ctx context.Context, at owner.Here, now time.Time, tenants []string) error {
	floors, extents, sizes := make([]uint64, len(tenants)), make([]changelog.Extent, len(tenants)), make([]uint64, len(tenants))
	for i, tenant := range tenants {
		log := l.local(tenant, at.Shard())
		e, extentErr := log.Extent()
		readers, err := log.Readers()
		if err = errors.Join(extentErr, err); err != nil {
			return err
		}
		if extents[i], err = log.TrimByAge(e, now, changelog.Keep{Read: l.Retention.Read, Unread: l.Retention.Unread}, readers); err != nil {
			return err
		}
		floors[i], sizes[i] = e.Floor.Number, extents[i].Bytes()
	}
	var deletes wire.Batch
	share, kept := changelog.Share(sizes, l.budget()), uint64(0)
	for i, tenant := range tenants {
		log := l.local(tenant, at.Shard())
		e, err := log.TrimToSize(extents[i], share)
		if err != nil {
			return err
		}
		log.DeleteBefore(&deletes, floors[i], e.Floor.Number)
		kept += e.Bytes()
	}
	l.shards[at.Shard()].kept.Store(int64(kept))
	if deletes.Len() == 0 {
		return nil
	}
	return at.Write(ctx, func(_ time.Time, _ *endpoint.Shard, fx *endpoint.Effects) error {
		fx.Batch.Append(&deletes)
		return nil
	})
}

// announceLosses writes the gaps that a full store has left, in a shard that writes nothing else.
func (l *Log) announceLosses(ctx context.Context, at owner.Here) error {
	if l.env.Full != nil && l.env.Full() {
		return nil
	}
	return at.Write(ctx, func(now time.Time, s *endpoint.Shard, fx *endpoint.Effects) error {
		s.Log.AnnounceLosses(&fx.Batch, now)
		return nil
	})
}
