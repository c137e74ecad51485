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
	asking, going := errgroup.WithContext(context.Background())
	asking.SetLimit(shardsAtOnce)
	for i := range answers {
		asking.Go(func() (err error) {
			if going.Err() == nil {
				answers[i], err = ask(ids.Shard(i))
			}
			return err
		})
	}
	return answers, asking.Wait()
}
