package operations

import (
	"dormouse/codec/ids"
	"dormouse/codec/wire"
)

// This file is the only writer of operations and their indexes (docs/formats/operation.md). The empty
// tenant name means the management tenant, whose operations have no entry in wire.ClassOwned.

// Create writes a tenant's new operation and its index entries to b. Unless the operation has already
// ended, it is also added to its device's queue.
func Create(b *wire.Batch, tenant string, op *Operation) { create(b, tenant, op, !op.Status.Ended()) }

// CreateUnqueued writes a new operation to b without adding it to the device's queue (wire.ClassActive). It
// is for operations of a connector device, the inventory entry that represents the server. These operations,
// such as imports, are run by a background job instead.
func CreateUnqueued(b *wire.Batch, tenant string, op *Operation) { create(b, tenant, op, false) }

func create(b *wire.Batch, tenant string, op *Operation, queued bool) {
	key := wire.DeviceOperationKey(op.Endpoint, op.ID)
	b.Put(wire.ClassByDevice, key, nil)
	if tenant != "" {
		b.Put(wire.ClassOwned, ownedKey(tenant, op.ID), nil)
	}
	if queued {
		b.Put(wire.ClassActive, key, nil)
	}
	b.Put(wire.ClassOperation, wire.OperationKey(op.ID), op.Append(nil))
}

// Save writes a changed operation to b. If the operation has ended, Save also removes it from its
// device's queue.
func Save(b *wire.Batch, op *Operation) {
	b.Put(wire.ClassOperation, wire.OperationKey(op.ID), op.Append(nil))
	if op.Status.Ended() {
		b.Delete(wire.ClassActive, wire.DeviceOperationKey(op.Endpoint, op.ID))
	}
}

// Move reassigns an operation from one tenant to another, by writing the changes to the ownership index to b.
func Move(b *wire.Batch, from, to string, id ids.Operation) {
	disown(b, from, id)
	if to != "" {
		b.Put(wire.ClassOwned, ownedKey(to, id), nil)
	}
}

// Delete writes the deletion of an operation of device e and its index entries to b, regardless of the
// operation's status.
func Delete(b *wire.Batch, tenant string, e ids.Endpoint, id ids.Operation) {
	key := wire.DeviceOperationKey(e, id)
	b.Delete(wire.ClassActive, key)
	b.Delete(wire.ClassOperation, wire.OperationKey(id))
	b.Delete(wire.ClassByDevice, key)
	disown(b, tenant, id)
}

// DeleteAll writes the deletion of all operations of a device to b. The caller must also delete the device's records of
// wire.ClassActive and wire.ClassByDevice.
func DeleteAll(b *wire.Batch, tenant string, all []ids.Operation) {
	for _, id := range all {
		b.Delete(wire.ClassOperation, wire.OperationKey(id))
		disown(b, tenant, id)
	}
}

// ClearQueue writes to b that device e has no queued operations. The operations themselves remain.
func ClearQueue(b *wire.Batch, e ids.Endpoint) {
	from := wire.EndpointKey(e)
	b.DeleteRange(wire.ClassActive, from, wire.PrefixEnd(from))
}

func disown(b *wire.Batch, tenant string, id ids.Operation) {
	if tenant != "" {
		b.Delete(wire.ClassOwned, ownedKey(tenant, id))
	}
}

func ownedKey(tenant string, id ids.Operation) []byte {
	return id.Append(wire.OwnedPrefix(tenant, wire.ClassOperation))
}
