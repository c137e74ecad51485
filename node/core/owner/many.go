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
// The items are ordered by the shard that shardOf returns, and are changed in batches. The changes of a batch run
// concurrently, so each shard commits its share of them together. The leaders of a cluster work in parallel, with one
// batch each. The [Pacer] chooses the size of a batch, and concurrent or nested calls divide the size of a batch among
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
	kind := changeKind(reflect.ValueOf(change).Pointer())
	var leaders errgroup.Group
	var hasFailed atomic.Bool
	for _, rest := range byLeader(d.Cluster, items, shardOf) {
		leaders.Go(func() error {
			size := d.Pacer.firstBatch(kind)
			workers := crew[T]{pacer: &d.Pacer, change: change, items: make(chan T, maxBatch), results: make(chan error, maxBatch)}
			defer workers.stop()
			for len(rest) > 0 && !hasFailed.Load() {
				if !d.YieldToDevices(ctx, ShortYield) {
					return ctx.Err()
				}
				share := max(1, size/int(d.changing.Load()))
				batch := rest[:min(len(rest), share)]
				if len(batch) >= burstCalls {
					d.expectRepeatedReads()
				}
				began := time.Now()
				err := workers.changeTogether(batch)
				if err != nil {
					hasFailed.Store(true)
					return err
				}
				if len(batch) == share {
					size = d.Pacer.nextBatch(kind, size, time.Since(began))
				}
				rest = rest[len(batch):]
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

// probeEvery is how often a batch measures the wait for a processor that its goroutines cause.
const probeEvery = 5 * time.Millisecond

// crew is a set of goroutines that serve successive batches. A new goroutine for each item would spend much of its time
// on growing its stack.
type crew[T any] struct {
	pacer   *Pacer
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
	probe := time.NewTicker(probeEvery)
	defer probe.Stop()
	for pending := len(items); pending > 0; {
		select {
		case result := <-c.results:
			err = cmp.Or(err, result)
			pending--
		case <-probe.C:
			c.pacer.yieldProcessor()
		}
	}
	return err
}

// stop ends the goroutines.
func (c *crew[T]) stop() {
	close(c.items)
	c.running.Wait()
}
