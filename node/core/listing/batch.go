package listing

import (
	"context"
	"errors"
	"sync"
	"sync/atomic"

	"dormouse/codec/ids"
	"dormouse/codec/wire"
)

// A Batcher is a State whose reads may go to other nodes, and which can combine the reads of many tasks into one call
// for each node. Only a State that [Request] has returned combines reads.
type Batcher interface {
	// RunTasks runs the tasks that next returns, as [Each] describes.
	RunTasks(expected int, next func() (task Task, ok bool)) error
}

// Task is the work for one item of a list.
type Task struct {
	Load func() error                  // reads the item's records
	Use  func() (more bool, err error) // runs after Load has succeeded, in the order of the list
}

// ErrAbandoned is the result of a read for an item that the list no longer needs.
var ErrAbandoned = errors.New("the item of the list is no longer needed")

// All is the number of expected items for a list that is read to its end.
const All = 1 << 30

// A Source returns the next key of a list. The result ok is false at the end.
type Source[K any] func() (key K, ok bool, err error)

// Each calls load for each key, and then use with the result, until use returns false or an error occurs. The calls of
// use are in the order of the keys. The argument expected estimates how many keys will be needed.
//
// If state is a [Batcher], Each loads ahead. Whenever a call of load has to wait for a read from state, the call for
// the next key runs, and the collected reads are then sent together. Only one function runs at any time, so they may
// share variables. However, load must not hold a lock while it reads, and must not read from other goroutines. An
// error for a key that use never reaches is ignored.
func Each[K, T any](ctx context.Context, state wire.Reader, expected int, keys Source[K], load func(K) (T, error), use func(T) (more bool, err error)) error {
	if batcher, ok := state.(Batcher); ok {
		return batcher.RunTasks(expected, func() (Task, bool) {
			key, ok, err := keys()
			if err = errors.Join(err, ctx.Err()); err != nil {
				return Task{Load: func() error { return err }}, true
			}
			var item T
			return Task{
				Load: func() (err error) { item, err = load(key); return err },
				Use: func() (bool, error) {
					if err := ctx.Err(); err != nil {
						return false, err
					}
					return use(item)
				},
			}, ok
		})
	}
	for {
		key, ok, err := keys()
		err = errors.Join(err, ctx.Err())
		if err != nil || !ok {
			return err
		}
		item, err := load(key)
		if err != nil {
			return err
		}
		if more, err := use(item); err != nil || !more {
			return err
		}
	}
}

// Keys returns a Source of the elements of a slice.
func Keys[K any](list []K) Source[K] {
	return func() (key K, ok bool, err error) {
		ok = len(list) > 0
		if ok {
			key = list[0]
			list = list[1:]
		}
		return key, ok, nil
	}
}

// Map returns the results of load for all keys, in their order. It combines reads as [Each] does.
func Map[K, T any](ctx context.Context, state wire.Reader, keys []K, load func(K) (T, error)) ([]T, error) {
	items := make([]T, 0, len(keys))
	err := Each(ctx, state, All, Keys(keys), load, func(item T) (bool, error) {
		items = append(items, item)
		return true, nil
	})
	return items, err
}

// ReadAll is like [Map] for a function without a result.
func ReadAll[K any](ctx context.Context, state wire.Reader, keys []K, read func(K) error) error {
	_, err := Map(ctx, state, keys, func(key K) (struct{}, error) { return struct{}{}, read(key) })
	return err
}

// Preload reads the first chunk of all streams together, if state is a [Batcher].
func Preload[ID ~uint64](ctx context.Context, state wire.Reader, streams []*Stream[ID]) error {
	if _, ok := state.(Batcher); !ok {
		return nil
	}
	return ReadAll(ctx, state, streams, func(s *Stream[ID]) error {
		_, _, err := s.Head()
		return err
	})
}

// EachID is [Each] for the IDs of several streams, one stream after another.
func EachID[ID ~uint64, T any](ctx context.Context, state wire.Reader, expected int, streams []*Stream[ID], load func(ID) (T, error), use func(T) (bool, error)) error {
	if expected == All {
		if err := Preload(ctx, state, streams); err != nil {
			return err
		}
	}
	return Each(ctx, state, expected, Concat(streams), load, use)
}

// Concat returns a Source of the IDs of several streams, one stream after another.
func Concat[ID ~uint64](streams []*Stream[ID]) Source[ID] {
	return func() (ID, bool, error) {
		for ; len(streams) > 0; streams = streams[1:] {
			if id, ok, err := streams[0].Next(); ok || err != nil {
				return id, ok, err
			}
		}
		return 0, false, nil
	}
}

type requestKey struct{}

// Shared is a request that several calls of a service take part in. They must not run concurrently.
type Shared struct {
	State wire.Reader
	Memo  map[any]any // results that the calls have in common; like those of a context, keys should have private types
}

// ShareRequest is like [Request], and also returns a context that carries the new State. Services that are called with
// this context can read from that State, so that [Each] combines their reads.
func ShareRequest(ctx context.Context, s wire.Reader) (context.Context, wire.Reader) {
	if _, ok := s.(Batcher); !ok {
		return ctx, s
	}
	s = Request(s)
	return context.WithValue(ctx, requestKey{}, Shared{s, map[any]any{}}), s
}

// SharedRequest returns the request that [ShareRequest] has put into the context, if there is one.
func SharedRequest(ctx context.Context) (s Shared, found bool) {
	s, found = ctx.Value(requestKey{}).(Shared)
	return s, found
}

// maxShardsAtOnce is the number of shards that are asked concurrently in a cluster, and localShardsAtOnce the number on
// a single node.
const maxShardsAtOnce, localShardsAtOnce = 64, 4

// localGroup is the number of shards that a single node asks before it uses their results. It exceeds
// localShardsAtOnce, because processors are idle while they wait for the last shard of a group.
const localGroup = 16

// AskInOrder calls ask for each shard, and passes the results to use in the order of the shards, until use returns false
// or an error occurs. The first shard often fills a page, so it is asked alone. If state is a [Batcher], the others are
// asked concurrently in growing groups. No call of ask overlaps a call of use, so ask may read what use writes.
func AskInOrder[T any](state wire.Reader, shards []ids.Shard, ask func(ids.Shard) (T, error), use func(T) (more bool, err error)) error {
	if _, isRemote := state.(Batcher); isRemote {
		return askInGroups(maxShardsAtOnce, maxShardsAtOnce, shards, ask, use)
	}
	return askInGroups(1, 1, shards, ask, use)
}

// AskAllInOrder is like AskInOrder for a list that needs all shards. It therefore asks local shards concurrently too.
func AskAllInOrder[T any](state wire.Reader, shards []ids.Shard, ask func(ids.Shard) (T, error), use func(T) (more bool, err error)) error {
	if _, isRemote := state.(Batcher); isRemote {
		return askInGroups(maxShardsAtOnce, maxShardsAtOnce, shards, ask, use)
	}
	return askInGroups(localGroup, localShardsAtOnce, shards, ask, use)
}

// askInGroups asks the first shard alone, and the others in growing groups of up to most shards. At most atOnce calls of
// ask run concurrently.
func askInGroups[T any](most, atOnce int, shards []ids.Shard, ask func(ids.Shard) (T, error), use func(T) (more bool, err error)) error {
	var results [maxShardsAtOnce]T
	var errs [maxShardsAtOnce]error
	for n := 1; len(shards) > 0; {
		var taken atomic.Int64
		work := func() {
			for i := taken.Add(1) - 1; i < int64(n); i = taken.Add(1) - 1 {
				results[i], errs[i] = ask(shards[i])
			}
		}
		var others sync.WaitGroup
		for range min(n, atOnce) - 1 {
			others.Go(work)
		}
		work()
		others.Wait()
		for i := range n {
			if errs[i] != nil {
				return errs[i]
			}
			if more, err := use(results[i]); err != nil || !more {
				return err
			}
		}
		shards = shards[n:]
		n = min(4*n, most, len(shards))
	}
	return nil
}

// ShardRange returns the shards from first up to but excluding end.
func ShardRange(first, end ids.Shard) (shards []ids.Shard) {
	for shard := first; shard < end; shard++ {
		shards = append(shards, shard)
	}
	return shards
}
