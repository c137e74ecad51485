package owner

import (
	"context"

	"golang.org/x/sync/errgroup"

	"dormouse/codec/ids"
)

// shardsAtOnce is the maximum number of shards that AskShards queries concurrently.
const shardsAtOnce = 8

// AskShards calls ask for every shard, several shards at a time, and returns the results indexed by
// shard. After the first error it starts no further calls, and returns that error.
func AskShards[T any](shards ids.Shards, ask func(ids.Shard) (T, error)) ([]T, error) {
	answers := make([]T, shards)
	group, untilError := errgroup.WithContext(context.Background())
	group.SetLimit(shardsAtOnce)
	for i := range answers {
		group.Go(func() (err error) {
			if untilError.Err() == nil {
				answers[i], err = ask(ids.Shard(i))
			}
			return err
		})
	}
	return answers, group.Wait()
}

// shardsOfANodeAtOnce is how many shards of each leader AskLeaders queries concurrently.
const shardsOfANodeAtOnce = 16

// AskLeaders is like AskShards, but asks all nodes of a cluster at once.
func AskLeaders[T any](d *Door, ask func(ids.Shard) (T, error)) ([]T, error) {
	if _, single := d.Cluster.(singleNode); single {
		return AskShards(d.Env.Shards, ask)
	}
	answers := make([]T, d.Env.Shards)
	group, untilError := errgroup.WithContext(context.Background())
	slotsByLeader := map[ids.Node]chan struct{}{}
	for shard := range ids.Shard(d.Env.Shards) {
		leader, _, _ := d.Cluster.Owner(shard)
		slots := slotsByLeader[leader]
		if slots == nil {
			slots = make(chan struct{}, shardsOfANodeAtOnce)
			slotsByLeader[leader] = slots
		}
		group.Go(func() (err error) {
			slots <- struct{}{}
			defer func() { <-slots }()
			if untilError.Err() == nil {
				answers[shard], err = ask(shard)
			}
			return err
		})
	}
	return answers, group.Wait()
}
