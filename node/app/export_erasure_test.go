package app

import (
	"context"
	"errors"

	"dormouse/actors/history"
	"dormouse/codec/ids"
	"dormouse/codec/wire"
)

// PutCutoff commits the cut-off of a device of the management tenant, without erasing anything.
func (a *App) PutCutoff(ctx context.Context, device ids.Object, c *history.Cutoff) error {
	at, isLed := a.door.Led(a.env.Shards.OfObject(device))
	if !isLed {
		return errors.New("this node does not lead the device's shard")
	}
	var b wire.Batch
	b.Put(wire.ClassCutoff, history.CutoffKey("", device), c.Append(nil))
	return at.Commit(ctx, &b)
}
