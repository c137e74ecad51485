package telemetry

import (
	"cmp"
	"context"
	"sort"
	"time"

	"dormouse/actors/history"
	"dormouse/codec/series"
	"dormouse/codec/wire"
	"dormouse/node/core/owner"
)

// prepareEvery is the interval at which a shard's leader checks for tenants whose oldest and newest
// measurements are not indexed yet.
const prepareEvery = time.Minute

// Follow enables the in-memory indexes that speed up lists of all devices' measurements and open alarms. To keep them
// current, the caller must pass every commit to the returned function before anyone else is told of the
// commit. Follow must be called before [Service.In] and before the first request.
func (s *Service) Follow() (wrote func([]wire.ShardBatch)) {
	s.heads = NewHeadIndex(s.Env.State, s.Env.Shards)
	s.ahead = NewReadAheadIndex(s.Env.Shards)
	s.openAlarms = make([]alarmIndex, s.Env.Shards)
	return func(batches []wire.ShardBatch) {
		s.heads.Wrote(batches)
		s.ahead.Wrote(batches)
		for _, b := range batches {
			if int(b.Shard) < len(s.openAlarms) {
				s.openAlarms[b.Shard].noteBatch(b.Batch)
			}
		}
	}
}

// maxPrepareYield is how long prepareHeads is postponed while devices are waiting. All shards of a new leader
// start it together, so it should wait until the leader's caches are warm.
const maxPrepareYield = time.Minute

// prepareHeads fills the heads of all tenants of a shard, their large tables of open alarms and the set of its shapes,
// so that the first request does not have to wait. It returns the time of its next run.
func (s *Service) prepareHeads(ctx context.Context, at owner.Here) (next time.Time, err error) {
	if !s.Options.Door.YieldToDevices(ctx, maxPrepareYield) {
		return time.Time{}, ctx.Err()
	}
	tenants, err := (&history.Keeper{State: s.Env.State, Shard: at.Shard()}).Tenants()
	for _, tenant := range tenants {
		for _, reverse := range []bool{true, false} {
			prepareErr := s.heads.Prepare(ctx, at.Shard(), HeadOf{tenant, reverse})
			err = cmp.Or(err, prepareErr)
		}
		alarmsErr := s.prepareAlarmTable(ctx, at.Shard(), tenant)
		err = cmp.Or(err, alarmsErr)
	}
	shapesErr := s.heads.prepareShapes(ctx, at.Shard())
	err = cmp.Or(err, shapesErr)
	return time.Now().Add(prepareEvery), err
}

// findInHead serves a page from the keys of the oldest or the newest measurements. If complete is false, these keys
// do not reach far enough.
func (s *Service) findInHead(ctx context.Context, at owner.Here, a *findArgs, tenant series.Tenant) (p part, complete bool, err error) {
	if s.heads == nil || !a.usesIndex() || a.readsAhead() && a.isFiltered() {
		return p, false, nil
	}
	// The keys are read before the snapshot, so a key that the snapshot lacks must have been deleted.
	known, err := s.heads.Keys(ctx, a.In, HeadOf{tenant, a.Revert})
	if err != nil {
		return p, false, err
	}
	f := s.newFinder(ctx, a, tenant)
	keys := f.candidates(known)
	needed := a.Limit
	if a.Peek && !a.readsAhead() {
		needed = 1 // the heads of the other shards usually supply the rest of a first page
	}
	if len(keys) < needed && !f.isCoveredBy(known) {
		return p, false, nil
	}
	if a.Peek {
		return f.peek(keys), true, nil
	}
	p, err = s.findWith(ctx, at, a, tenant, func(f *finder) (err error) {
		complete, err = f.lookUp(known)
		return err
	})
	return p, complete, err
}

// isCoveredBy reports whether the index has the keys of all measurements that may belong on the page.
func (f *finder) isCoveredBy(known *HeadSnapshot) bool {
	return known.End == series.Key{} || f.isPastPage(known.End)
}

// candidates returns the keys of a head that may belong on the requested page, in list order.
func (f *finder) candidates(known *HeadSnapshot) []series.Key {
	start := startOf(f.window)
	first := sort.Search(len(known.List), func(i int) bool {
		return compareKeys(known.List[i], start, f.args.Revert) > 0 && !f.isKnown(position{Key: known.List[i]})
	})
	return f.onPage(known.List[first:])
}

// peek returns the IDs of the first measurements that may belong on the requested page. It uses only the
// given keys, and does not read the store.
func (f *finder) peek(keys []series.Key) (p part) {
	for _, k := range keys[:min(len(keys), f.args.Limit)] {
		p.Items = append(p.Items, item{ID: k.ID(), Size: 1})
	}
	return p
}

// freeMisses and missesPerItem decide when a search gives up on the keys of a head.
// The filter may reject freeMisses measurements, plus missesPerItem for each match. A more
// selective filter would probably exhaust the index before the page is full.
const freeMisses, missesPerItem = 32, 4

// lookUp tries to fill the list of measurements from the keys of a head. The result
// complete is true if the index was sufficient. Otherwise f must be discarded, and a new finder must scan the
// store.
func (f *finder) lookUp(known *HeadSnapshot) (complete bool, err error) {
	keys := f.candidates(known)
	var (
		gone     []series.Key
		failed   error
		found    int
		hopeless bool
	)
	if len(keys) > 0 {
		err = f.all.PointsAt(keys, func(k series.Key, p *series.Point) bool {
			if p == nil {
				gone = append(gone, k)
				return true
			}
			failed = f.add(k.Device, p)
			found++
			hopeless = found-len(f.list.items) > freeMisses+missesPerItem*len(f.list.items)
			return failed == nil && !hopeless && !f.list.full()
		})
	}
	known.Forget(gone)
	return f.list.full() || f.isCoveredBy(known) && !hopeless, cmp.Or(err, failed)
}
