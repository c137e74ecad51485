package feed

import (
	"context"
	"errors"
	"slices"
	"time"

	"dormouse/actors/changelog"
	"dormouse/actors/endpoint"
	"dormouse/codec/wire"
	"dormouse/node/core/owner"
)

const (
	trimEvery = time.Minute
	// idle is the effectively infinite pause between trims of a shard that has no change logs.
	// Registering a reader ends the pause.
	idle = 100 * 365 * 24 * time.Hour
)

// headroom returns the safety margin, in bytes, that keeps a shard's change logs within their size limit
// between two trims. It is one eighth of the shard's share of Retention.Bytes. Each trim leaves this many
// bytes free, and the next trim starts early once the shard has written this many bytes.
func (l *Log) headroom() int64 { return max(l.Retention.Bytes/int64(l.env.Shards)/8, 1) }

// budget returns the number of bytes that the change logs of one shard may occupy after a trim.
func (l *Log) budget() uint64 { return uint64(7 * l.headroom()) }

// maintainLogs is the background job (owner.Job) that maintains the change logs of a shard. It removes expired
// readers, deletes logs that have no readers, trims the logs, and writes gap markers for changes that could
// not be logged.
func (l *Log) maintainLogs(ctx context.Context, at owner.Here) (next time.Time, err error) {
	now := time.Now()
	figures := &l.shards[at.Shard()]
	next = now.Add(trimEvery)
	tenants, err := changelog.Tenants(l.env.State, at.Shard())
	if err != nil {
		return next, err
	}
	if figures.lead != ctx { // new leadership: the previous leader may have committed rows without waking watchers
		figures.lead = ctx
		for _, tenant := range tenants {
			l.noteCommit(at.Shard(), tenant, 0)
		}
	}
	figures.written.Store(0)
	if len(tenants) == 0 {
		figures.kept.Store(0)
		return now.Add(idle), nil
	}
	var faults []error
	for _, tenant := range tenants {
		faults = append(faults, l.In(tenant).endLeases(ctx, at, now))
	}
	faults = append(faults, l.trim(ctx, at, l.env.MaintenanceTime(now), tenants), l.announceLosses(ctx, at), l.pruneFormerFacts(ctx, at, now, tenants))
	return next, errors.Join(faults...)
}

// endLeases deletes the tenant's readers whose lease has expired. If the tenant has no readers left in
// the shard, it also deletes the log's rows.
func (l *Log) endLeases(ctx context.Context, at owner.Here, now time.Time) error {
	over := func(now time.Time, p *Place) bool { return !p.Lease.IsZero() && p.Lease.Before(now) }
	readers, err := l.local(l.tenant, at.Shard()).Readers()
	if err != nil || len(readers) > 0 && !slices.ContainsFunc(readers, func(p Place) bool { return over(now, &p) }) {
		return err
	}
	return l.deleteReaders(ctx, at, over)
}

// trim deletes a shard's change log rows that have exceeded their retention time. It then deletes the oldest
// rows of the largest logs until all logs fit into the shard's size limit. It only deletes records, so it
// also works when the store is full.
//
// The readers need no lock. A reader that is concurrently rewound to deleted rows is told about the gap. A log that
// is concurrently recreated uses higher row numbers than those being deleted.
func (l *Log) trim(ctx context.Context, at owner.Here, now time.Time, tenants []string) error {
	deleting := &l.shards[at.Shard()].deleting
	deleting.Lock()
	defer deleting.Unlock()
	floors := make([]uint64, len(tenants))
	extents := make([]changelog.Extent, len(tenants))
	sizes := make([]uint64, len(tenants))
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
		floors[i] = e.Floor.Number
		sizes[i] = extents[i].Bytes()
	}
	var deletes wire.Batch
	share := changelog.Share(sizes, l.budget())
	kept := uint64(0)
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

// announceLosses writes gap markers to a shard's change logs for the changes that could not be logged while
// the store was full. The shard's next write would normally add these markers, but an idle shard has no such
// write.
func (l *Log) announceLosses(ctx context.Context, at owner.Here) error {
	if l.env.Full != nil && l.env.Full() {
		return nil
	}
	return at.Write(ctx, func(now time.Time, s *endpoint.Shard, fx *endpoint.Effects) error {
		s.Log.AnnounceLosses(&fx.Batch, now)
		return nil
	})
}
