package owner

import (
	"context"

	"golang.org/x/sync/errgroup"

	"dormouse/codec/ids"
)

// shardsAtOnce is how many shards one request asks at a time.
const shardsAtOnce = 8

// AskShards collects an answer from each shard, several at a time. After the first error no
// further shard is asked.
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
