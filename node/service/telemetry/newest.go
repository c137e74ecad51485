package telemetry

import (
	"cmp"
	"context"
	"slices"
	"time"

	"dormouse/actors/history"
	"dormouse/codec/series"
	"dormouse/codec/wire"
	"dormouse/node/core/owner"
)

// prepareEvery is the interval at which a shard's leader checks for tenants whose newest measurements
// are not indexed yet.
const prepareEvery = time.Minute

// Follow enables the in-memory indexes that speed up lists of all devices' measurements. To keep them
// current, the caller must pass every commit to the returned function before anyone else is told of the
// commit. Follow must be called before [Service.In] and before the first request.
func (s *Service) Follow() (wrote func([]wire.ShardBatch)) {
	s.newest = NewNewestIndex(s.Env.State, s.Env.Shards)
	s.ahead = NewReadAheadIndex(s.Env.Shards)
	return func(batches []wire.ShardBatch) {
		s.newest.Wrote(batches)
		s.ahead.Wrote(batches)
	}
}

// maxPrepareYield is how long prepareNewest is postponed while devices are waiting. All shards of a new leader
// start it together, so it should wait until the leader's caches are warm.
const maxPrepareYield = time.Minute

// prepareNewest builds the index of the newest measurements for all tenants of a shard, so that the
// first request does not have to wait. It returns the time of its next run.
func (s *Service) prepareNewest(ctx context.Context, at owner.Here) (next time.Time, err error) {
	if !s.Options.Door.YieldToDevices(ctx, maxPrepareYield) {
		return time.Time{}, ctx.Err()
	}
	tenants, err := (&history.Keeper{State: s.Env.State, Shard: at.Shard()}).Tenants()
	for _, tenant := range tenants {
		prepareErr := s.newest.Prepare(ctx, at.Shard(), tenant)
		err = cmp.Or(err, prepareErr)
	}
	return time.Now().Add(prepareEvery), err
}

// findNewest serves a page from the index of the newest measurements. If complete is false, the index does not
// reach far enough.
func (s *Service) findNewest(ctx context.Context, at owner.Here, a *findArgs, tenant series.Tenant) (p part, complete bool, err error) {
	if s.newest == nil || !a.usesIndex() || a.readsAhead() && a.isFiltered() {
		return p, false, nil
	}
	// The keys are read before the snapshot, so a key that the snapshot lacks must have been deleted.
	recent, err := s.newest.Keys(ctx, a.In, tenant)
	if err != nil {
		return p, false, err
	}
	if a.Peek {
		f := s.newFinder(ctx, a, tenant)
		p = f.peek(f.candidates(recent))
		return p, !a.readsAhead() || len(p.Items) == a.Limit || f.isCoveredBy(recent), nil
	}
	p, err = s.findWith(ctx, at, a, tenant, func(f *finder) (err error) {
		complete, err = f.lookUp(recent)
		return err
	})
	return p, complete, err
}

// isCoveredBy reports whether the index has the keys of all measurements that may belong on the page.
func (f *finder) isCoveredBy(recent *NewestKeys) bool {
	return recent.Floor == series.Key{} || f.isBehind(recent.Floor)
}

// isBehind reports whether a measurement is too old to appear in the list of the newest measurements
// that f is collecting.
func (f *finder) isBehind(k series.Key) bool {
	return k.Time < f.window.From || f.list.beyond(position{Key: k})
}

// candidates returns the keys from the index of the newest measurements that may belong on the
// requested page, in list order.
func (f *finder) candidates(recent *NewestKeys) []series.Key {
	keys := recent.List
	for len(keys) > 0 && (keys[0].Time >= f.window.To || f.isKnown(position{Key: keys[0]})) {
		keys = keys[1:]
	}
	if end := slices.IndexFunc(keys, f.isBehind); end >= 0 {
		keys = keys[:end]
	}
	return keys
}

// peek returns the IDs of the first measurements that may belong on the requested page. It uses only the
// given keys, and does not read the store.
func (f *finder) peek(keys []series.Key) (p part) {
	for _, k := range keys[:min(len(keys), f.args.Limit)] {
		p.Items = append(p.Items, item{ID: k.ID(), Size: 1})
	}
	return p
}

// freeMisses and missesPerItem decide when a search gives up on the in-memory index of the newest
// measurements. The filter may reject freeMisses measurements, plus missesPerItem for each match. A more
// selective filter would probably exhaust the index before the page is full.
const freeMisses, missesPerItem = 32, 4

// lookUp tries to fill the list of measurements from the in-memory index of the newest ones. The result
// complete is true if the index was sufficient. Otherwise f must be discarded, and a new finder must scan the
// store.
func (f *finder) lookUp(recent *NewestKeys) (complete bool, err error) {
	keys := f.candidates(recent)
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
	recent.Forget(gone)
	return f.list.full() || f.isCoveredBy(recent) && !hopeless, cmp.Or(err, failed)
}
