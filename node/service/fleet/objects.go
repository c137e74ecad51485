package fleet

import (
	"context"

	"dormouse/codec/ids"
	"dormouse/node/core/listing"
)

// Managed objects lie in two classes: devices, whose ID is that of their
// endpoint, and what clients created. A list is the merge of both, shard by
// shard: the order of the shards is that of the IDs.

type objectStream = listing.Stream[ids.Object]

// idSource is IDs in their order: those of records, or of a table.
type idSource interface {
	Head() (id ids.Object, ok bool, err error)
	Take() ids.Object
}

func eachObject(ctx context.Context, streams []idSource, take func(ids.Object) (bool, error)) error {
	for {
		var first idSource
		var least ids.Object
		for _, s := range streams {
			id, ok, err := s.Head()
			if err != nil {
				return err
			}
			if ok && (first == nil || id < least) {
				first, least = s, id
			}
		}
		if first == nil || ctx.Err() != nil {
			return ctx.Err()
		}
		if more, err := take(first.Take()); err != nil || !more {
			return err
		}
	}
}
