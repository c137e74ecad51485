// Package parallel calls a function for each item of a list concurrently, and waits for all calls.
package parallel

import (
	"cmp"
	"context"
	"runtime"
	"sync"

	"golang.org/x/sync/errgroup"
)

// Map calls f for all items at once, and returns the results in the order of the items.
func Map[T, R any](items []T, f func(T) R) []R {
	results := make([]R, len(items))
	var calls sync.WaitGroup
	for i, item := range items {
		calls.Go(func() { results[i] = f(item) })
	}
	calls.Wait()
	return results
}

// Run runs all tasks at once, and returns when the last one has ended.
func Run(ctx context.Context, tasks ...func(context.Context)) {
	var running sync.WaitGroup
	for _, task := range tasks {
		running.Go(func() { task(ctx) })
	}
	running.Wait()
}

// Width returns how many concurrent calls a long job needs to keep the processors busy, although one call waits for the disk
// or another node. It has an upper limit, because each call takes memory.
func Width() int { return min(runtime.GOMAXPROCS(0)+1, 8) }

// UntilError calls f for each item, with at most limit calls at once. The first error cancels the running calls and
// prevents further ones. UntilError returns the cause of ctx if ctx has ended, and otherwise that error.
func UntilError[T any](ctx context.Context, limit int, items []T, f func(context.Context, T) error) error {
	calls, untilError := errgroup.WithContext(ctx)
	calls.SetLimit(limit)
	for _, item := range items {
		if untilError.Err() != nil {
			break
		}
		calls.Go(func() error {
			if untilError.Err() != nil { // a call failed while this one waited for its turn
				return nil
			}
			return f(untilError, item)
		})
	}
	err := calls.Wait()
	return cmp.Or(context.Cause(ctx), err)
}
