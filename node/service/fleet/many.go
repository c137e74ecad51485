package fleet

import (
	"context"
	"errors"

	"dormouse/codec/ids"
	"dormouse/node/api"
	"dormouse/node/core/owner"
)

// changeAll is owner.ChangeAll for managed objects.
func (f *Fleet) changeAll(ctx context.Context, objects []ids.Object, change func(ids.Object) error) error {
	return owner.ChangeAll(ctx, f.door, objects, f.env.Shards.OfObject, change)
}

// unlessGone returns err, or nil if err says that the item to be removed does not exist.
func unlessGone(err error) error {
	if errors.Is(err, api.ErrNotFound) {
		return nil
	}
	return err
}
