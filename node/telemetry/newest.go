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

// prepareEvery is how often a leader looks for tenants whose newest measurements are not indexed.
const prepareEvery = time.Minute

// Follow lets lists of the newest measurements use an index in memory. The caller must pass each
// commit to wrote before anybody else learns of it. Call Follow before In and the first request.
func (s *Service) Follow() (wrote func([]wire.ShardBatch)) {
	s.newest = newest.New(s.Env.State, s.Env.Shards)
	return s.newest.Wrote
}

// prepareNewest indexes the tenants of a shard before anybody asks.
func (s *Service) prepareNewest(ctx context.Context, at owner.Here) (next time.Time, err error) {
	tenants, err := (&history.Keeper{State: s.Env.State, Shard: at.Shard()}).Tenants()
	for _, tenant := range tenants {
		err = cmp.Or(err, s.newest.Prepare(ctx, at.Shard(), tenant))
	}
	return time.Now().Add(prepareEvery), err
}

// isBehind reports that a key comes after all that a list of the newest may have.
func (f *finder) isBehind(k series.Key) bool {
	return k.Time < f.window.From || f.list.beyond(position{Key: k})
}

// candidates are the keys that may be on the list, in its order.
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

// peek lists the first candidates without reading the store.
func (f *finder) peek(recent *newest.Keys) (p part) {
	keys := f.candidates(recent)
	for _, k := range keys[:min(len(keys), f.args.Limit)] {
		p.Items = append(p.Items, item{ID: k.ID(), Size: 1})
	}
	return p
}

// A filter that refuses more than missesPerItem measurements for each one that it passes, after the
// first freeMisses, would use up the index before the page is full.
const freeMisses, missesPerItem = 32, 4

// lookUp fills the list from the keys of the newest measurements. complete: no other measurement
// belongs on it. Otherwise the finder is spent, and another one must scan.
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
