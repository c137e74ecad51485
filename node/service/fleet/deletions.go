package fleet

import (
	"context"

	"dormouse/actors/nodeenv"
	"dormouse/codec/ids"
	"dormouse/codec/wire"
	"dormouse/node/core/owner"
)

type dropDeletionsArgs struct {
	In ids.Shard `json:"shard"`
}

// Shard returns the shard whose leader must run the call. It implements owner.Args.
func (a dropDeletionsArgs) Shard(*nodeenv.Base) ids.Shard { return a.In }

var dropDeletions = owner.NewVoid("dropDeletions", owner.Again, (*Fleet).dropDeletions)

// ForgetDeletions deletes what a tenant remembers of the keys of its deleted devices. The tenant name is in its stored
// form (see access.Stored).
func (f *Fleet) ForgetDeletions(ctx context.Context, tenant string) error {
	_, err := owner.AskShards(f.env.Shards, func(shard ids.Shard) (owner.Nothing, error) {
		return dropDeletions.Call(ctx, f.In(tenant), dropDeletionsArgs{shard})
	})
	return err
}

func (f *Fleet) dropDeletions(ctx context.Context, at owner.Here, _ *dropDeletionsArgs) error {
	return at.DeletePrefix(ctx, f.env.State, wire.ClassDeletion, wire.DeletionPrefix(f.whose.tenant))
}
