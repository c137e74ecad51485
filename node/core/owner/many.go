package owner

import (
	"cmp"
	"context"
	"slices"
	"sync"
	"sync/atomic"
	"time"

	"golang.org/x/sync/errgroup"

	"dormouse/codec/ids"
)

// The limits for the number of items in one batch of ChangeAll.
const (
	minBatch = 16
	maxBatch = 512
)

// ChangeAll calls change for each item. It is the way in which one request changes many items.
//
// The items are ordered by the shard that shardOf returns, and are changed in batches. The changes of a batch run
// concurrently, so each shard commits its share of them together. The leaders of a cluster work in parallel, with one
// batch each. Batches shrink when they delay devices, and concurrent or nested calls divide the size of a batch among
// themselves. Items whose order matters must therefore be passed as one item.
//
// After an error, ChangeAll finishes the batches that have begun, and returns the first error. Any subset of the items
// may then have been changed. No call of change is running when ChangeAll returns.
func ChangeAll[T any](ctx context.Context, d *Door, items []T, shardOf func(T) ids.Shard, change func(T) error) error {
	switch len(items) {
	case 0:
		return nil
	case 1:
		return change(items[0])
	}
	d.changing.Add(1)
	defer d.changing.Add(-1)
	var leaders errgroup.Group
	var hasFailed atomic.Bool
	for _, rest := range byLeader(d.Cluster, items, shardOf) {
		leaders.Go(func() error {
			pace := batchPace{size: minBatch}
			workers := crew[T]{change: change, items: make(chan T, maxBatch), results: make(chan error, maxBatch)}
			defer workers.stop()
			for len(rest) > 0 && !hasFailed.Load() {
				if !d.YieldToDevices(ctx, ShortYield) {
					return ctx.Err()
				}
				size := pace.next(d.Pacer.AreDevicesActive())
				size = min(len(rest), max(1, size/int(d.changing.Load())))
				began := time.Now()
				err := workers.changeTogether(rest[:size])
				if err != nil {
					hasFailed.Store(true)
					return err
				}
				pace.record(time.Since(began))
				rest = rest[size:]
			}
			return nil
		})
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

// crew is a set of goroutines that serve successive batches. A new goroutine for each item would spend much of its time
// on growing its stack.
type crew[T any] struct {
	change  func(T) error
	items   chan T     // has room for a whole batch
	results chan error // has room for a whole batch
	size    int
	running sync.WaitGroup
}

// changeTogether changes all items concurrently, and returns the first error.
func (c *crew[T]) changeTogether(items []T) (err error) {
	for ; c.size < len(items); c.size++ {
		c.running.Go(func() {
			for item := range c.items {
				c.results <- c.change(item)
			}
		})
	}
	for _, item := range items {
		c.items <- item
	}
	for range items {
		err = cmp.Or(err, <-c.results)
	}
	return err
}

// stop ends the goroutines.
func (c *crew[T]) stop() {
	close(c.items)
	c.running.Wait()
}

// batchPace chooses the sizes of successive batches. A device's message waits about as long as the batch with which it
// is committed. While devices are active, a batch should therefore take little longer than the fastest one, whose
// duration is mostly that of a commit.
type batchPace struct {
	size          int
	last, fastest time.Duration // 0 before the first batch
}

// record notes the duration of a batch.
func (p *batchPace) record(took time.Duration) {
	p.last = took
	p.fastest = min(took, cmp.Or(p.fastest, took))
}

// next returns the size of the next batch.
func (p *batchPace) next(areDevicesActive bool) int {
	switch {
	case !areDevicesActive:
		p.size = maxBatch
	case p.last > p.fastest*3/2:
		p.size = max(minBatch, p.size/2)
	case p.last > 0:
		p.size = min(maxBatch, p.size+minBatch/2)
	}
	return p.size
}
