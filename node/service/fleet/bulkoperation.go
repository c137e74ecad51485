package fleet

import (
	"context"
	"errors"

	"dormouse/actors/command"
	"dormouse/actors/endpoint"
	"dormouse/codec/ids"
	"dormouse/codec/platform"
	"dormouse/codec/wire"
	"dormouse/node/api"
	"dormouse/node/core/owner"
)

// QueueWithReceipt creates an operation for a device whose shard this node leads. The receipt r writes the
// caller's own record of the operation into the same atomic batch, so that the caller can create each
// operation exactly once. QueueWithReceipt waits for the commit even if ctx ends.
func (f *Fleet) QueueWithReceipt(ctx context.Context, at owner.Here, n platform.NewOperation, r endpoint.Receipt) error {
	if f.isConnector(n.Device) {
		return api.Refuse(api.ErrUnprocessable, "The connector device cannot be included in a bulk operation.")
	}
	_, err := f.queueOperation(context.WithoutCancel(ctx), at, createOperationArgs{Operation: n}, r)
	return err
}

// CheckOperation validates an operation for its device without creating it. For a firmware update, the
// returned operation contains the package's URL, extended by the digest of the file's current content so that
// replacing the file does not affect the update. Any other operation is returned unchanged.
func (f *Fleet) CheckOperation(ctx context.Context, n platform.NewOperation) (platform.NewOperation, error) {
	_, err := f.endpointOf(n.Device)
	if errors.Is(err, api.ErrNotFound) { // not an LwM2M device; commands for agents are not validated
		return n, f.checkForAgent(&n)
	}
	if err != nil {
		return n, err
	}
	asText, err := n.ForLwM2M()
	if err != nil {
		return n, err
	}
	if _, err := command.Parse(asText.Text); err != nil {
		return n, api.Refuse(api.ErrUnprocessable, "%v", err)
	}
	complete, err := f.Updates().Complete(ctx, asText, true)
	if err != nil {
		return n, err
	}
	if complete.Text != asText.Text {
		n.Fragments = complete.Fragments
		if n.Text != "" { // an update that was given only as a fragment gets no text
			n.Text = complete.Text
		}
	}
	return n, f.checkCommandFiles(asText)
}

// bulkStreams returns one iterator per shard over the device operations that belong to the bulk operation
// filter.Bulk. Each iterator starts after the operation ID in the argument behind.
func (v view) bulkStreams(filter api.OperationFilter, behind ids.Operation) (all []*operationStream) {
	prefix := wire.BulkKey(wire.BulkOperation, v.whose.tenant, filter.Bulk)
	for shard := range ids.Shard(v.env.Shards) {
		if !filter.HasDevice || shard == v.env.Shards.OfObject(filter.Device) {
			all = append(all, bound(&operationStream{State: v.state, Shard: shard, Class: wire.ClassBulk, Prefix: prefix}, filter, behind))
		}
	}
	return all
}
