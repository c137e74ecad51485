package owner

import (
	"cmp"
	"context"
	"reflect"
	"slices"
	"sync"
	"sync/atomic"
	"time"

	"golang.org/x/sync/errgroup"

	"dormouse/codec/ids"
)

// ChangeAll calls change for each item. It is the way in which one request changes many items.
//
// The items are ordered by the shard that shardOf returns. A window of them is being changed concurrently, so each shard
// commits its share of them together, and the leaders of a cluster work in parallel, with one window each. The [Pacer]
// chooses the size of a window, and concurrent or nested calls divide it among themselves. Items whose order matters
// must therefore be passed as one item.
//
// After an error, ChangeAll finishes the items that have begun, and returns the first error. Any subset of the items
// may then have been changed. No call of change is running when ChangeAll returns.
func ChangeAll[T any](ctx context.Context, d *Door, items []T, shardOf func(T) ids.Shard, change func(T) error) error {
	switch len(items) {
	case 0:
		return nil
	case 1:
		return change(items[0])
	}
	demand := min(len(items), maxWindow)
	d.demand.Add(int64(demand))
	defer d.demand.Add(-int64(demand))
	var leaders errgroup.Group
	var hasFailed atomic.Bool
	shares := byLeader(d.Cluster, items, shardOf)
	limit := maxWindow
	if len(shares) > 1 {
		limit = maxWindowInCluster
	}
	for _, own := range shares {
		w := &window[T]{door: d, change: change, demand: demand, limit: limit, hasFailed: &hasFailed}
		leaders.Go(func() error { return w.slideOver(ctx, own) })
	}
	return leaders.Wait()
}

// byLeader divides items among the leaders of their shards, and sorts each leader's items by shard.
func byLeader[T any](c Cluster, items []T, shardOf func(T) ids.Shard) map[ids.Node][]T {
	sorted := slices.Clone(items)
	slices.SortStableFunc(sorted, func(a, b T) int { return cmp.Compare(shardOf(a), shardOf(b)) })
	shares := map[ids.Node][]T{}
	for _, item := range sorted {
		leader, _, _ := c.Owner(shardOf(item))
		shares[leader] = append(shares[leader], item)
	}
	return shares
}

const (
	// probeEvery is how often a window measures the wait for a processor that its goroutines cause.
	probeEvery = 5 * time.Millisecond
	// windowParts is the number of parts in which a window is refilled. The items of a part share commits, while the parts
	// are at different stages, so that one is computed while another waits for its commit.
	windowParts = 2
)

// window holds the items of one call and one leader that are being changed.
type window[T any] struct {
	door      *Door
	change    func(T) error
	demand    int          // the call's part of Door.demand
	limit     int          // of the size that the pacer chooses
	hasFailed *atomic.Bool // shared with the windows of the other leaders

	items   chan T     // has room for a whole window
	results chan error // likewise
	running int        // the items whose results have not been received
	err     error      // the first among the results

	// The goroutines serve one item after another. A new one for each item would spend much of its time on growing its stack.
	workers     sync.WaitGroup
	workerCount int
}

// slideOver changes the items in their order, and returns the first error.
func (w *window[T]) slideOver(ctx context.Context, rest []T) error {
	w.items, w.results = make(chan T, w.demand), make(chan error, w.demand)
	defer w.workers.Wait()
	defer close(w.items)
	probe := time.NewTicker(probeEvery)
	defer probe.Stop()
	pacer, kind := &w.door.Pacer, changeKind(reflect.ValueOf(w.change).Pointer())
	size := min(pacer.firstWindow(kind), w.limit)
	roundBegan, finished := time.Now(), 0
	for len(rest) > 0 || w.running > 0 {
		share := max(1, size*w.demand/int(w.door.demand.Load()))
		if finished >= share {
			size = min(pacer.nextWindow(kind, size, time.Since(roundBegan)), w.limit)
			roundBegan, finished = time.Now(), 0
			continue
		}
		if room := share - w.running; len(rest) > 0 && room*windowParts >= share {
			rest = w.refill(ctx, rest, room)
			continue
		}
		select {
		case err := <-w.results:
			w.running--
			finished++
			w.note(err)
		case <-probe.C:
			pacer.yieldProcessor()
		}
	}
	return w.err
}

// refill begins up to count items, and returns those that remain to be begun.
func (w *window[T]) refill(ctx context.Context, rest []T, count int) []T {
	if !w.door.YieldToDevices(ctx, ShortYield) {
		w.note(ctx.Err())
	}
	if w.hasFailed.Load() {
		return nil
	}
	count = min(count, len(rest))
	w.running += count
	for ; w.workerCount < w.running; w.workerCount++ {
		w.workers.Go(w.work)
	}
	for _, item := range rest[:count] {
		w.door.noteChange()
		w.items <- item
	}
	return rest[count:]
}

func (w *window[T]) work() {
	for item := range w.items {
		w.results <- w.change(item)
	}
}

func (w *window[T]) note(err error) {
	if err != nil {
		w.err = cmp.Or(w.err, err)
		w.hasFailed.Store(true)
	}
}
