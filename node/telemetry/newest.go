package telemetry

import (
	"cmp"
	"context"
	"slices"
	"time"

	"dormouse/actors/history"
	"dormouse/codec/series"
	"dormouse/codec/wire"
	"dormouse/node/internal/devicedata/newest"
	"dormouse/node/owner"
)

// prepareEvery is the interval at which a shard's leader checks for tenants whose newest measurements
// are not indexed yet.
const prepareEvery = time.Minute

// Follow enables an in-memory index that speeds up lists of the newest measurements. To keep the index
// current, the caller must pass every commit to the returned function before anyone else is told of the
// commit. Follow must be called before [Service.In] and before the first request.
func (s *Service) Follow() (wrote func([]wire.ShardBatch)) {
	s.newest = newest.New(s.Env.State, s.Env.Shards)
	return s.newest.Wrote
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
		err = cmp.Or(err, s.newest.Prepare(ctx, at.Shard(), tenant))
	}
	return time.Now().Add(prepareEvery), err
}

// isBehind reports whether a measurement is too old to appear in the list of the newest measurements
// that f is collecting.
func (f *finder) isBehind(k series.Key) bool {
	return k.Time < f.window.From || f.list.beyond(position{Key: k})
}

// candidates returns the keys from the index of the newest measurements that may belong on the
// requested page, in list order.
func (f *finder) candidates(recent *newest.Keys) []series.Key {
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
// in-memory index of the newest measurements, and does not read the store.
func (f *finder) peek(recent *newest.Keys) (p part) {
	keys := f.candidates(recent)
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
func (f *finder) lookUp(recent *newest.Keys) (complete bool, err error) {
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
	covered := recent.Floor == series.Key{} || f.isBehind(recent.Floor)
	return f.list.full() || covered && !hopeless, cmp.Or(err, failed)
}
