package fleet

import (
	"context"
	"encoding/binary"
	"slices"
	"time"

	"dormouse/actors/changelog"
	"dormouse/actors/endpoint"
	"dormouse/actors/operations"
	"dormouse/codec/ids"
	"dormouse/codec/platform"
	"dormouse/codec/wire"
	"dormouse/node/api"
	"dormouse/node/core/owner"
	"dormouse/node/core/present"
)

// A device that does not use LwM2M is a managed object that an API client has created. Its operations
// wait for its agent, an external program that lists them, carries them out and reports the results.
// They are stored like other operations, with the object's ID in place of an endpoint ID
// (docs/formats/operation.md).

// agentFragments are the fragments that mark a managed object as a device or as an agent.
var agentFragments = []string{"c8y_IsDevice", agentFragment}

// requireAgent checks that operations may be created for an inventory object that is not an LwM2M device. An
// external program (an agent) carries out such operations. It returns api.ErrUnprocessable if the object
// does not exist, or is marked neither as a device nor as an agent.
func (v view) requireAgent(id ids.Object) error {
	m, found, err := v.other(id)
	if err == nil && (!found || !slices.ContainsFunc(agentFragments, m.Has)) {
		err = api.Refuse(api.ErrUnprocessable, "deviceId %s is not the ID of a device.", id)
	}
	return err
}

// isAgentOperation reports whether the operation is for a managed object that an external agent serves,
// rather than for an LwM2M device.
func (v view) isAgentOperation(op *operations.Operation) (bool, error) {
	if _, found, err := v.records(op.Endpoint); err != nil || found {
		return false, err
	}
	_, found, err := v.other(op.Device)
	return found, err
}

// explainAgentWait returns the reason why an operation that is not for an LwM2M device is still pending. Such
// an operation is either for an external agent, or for the connector device, the inventory entry that
// represents the server.
func (v view) explainAgentWait(op *operations.Operation) *platform.Waiting {
	if v.isConnector(op.Device) {
		return &platform.Waiting{Reason: platform.WaitsForStart, Text: "The operation starts when the earlier operations of the connector device have finished."}
	}
	return &platform.Waiting{Reason: platform.WaitsForAgent, Text: "The device is not an LwM2M device, and its agent has not picked up the operation yet."}
}

// checkAgentQueue checks that another operation may be queued for a device that an external agent serves. It
// returns api.ErrFull if the disk is full, and api.ErrLimit if the device already has the maximum
// number of unfinished operations.
func (f *Fleet) checkAgentQueue(device ids.Object) error {
	if f.env.Full() {
		return api.ErrFull
	}
	active := 0
	most := f.env.Settings().MaxQueued
	prefix := wire.EndpointKey(device.Endpoint())
	err := f.state.Scan(f.env.Shards.OfObject(device), wire.ClassActive, prefix, wire.PrefixEnd(prefix), false, func([]byte, []byte) bool {
		active++
		return active < most
	})
	if err == nil && active >= most {
		err = api.Refuse(api.ErrLimit, "The device has reached its limit of %d operations that its agent has not finished.", active)
	}
	return err
}

// createAgentOperation stores a pending operation for an external agent to carry out, and returns it. Two
// optional records are committed atomically with the operation: the request's idempotency key (the argument
// once), and the caller's own record that the operation was created (the argument receipt).
func (f *Fleet) createAgentOperation(ctx context.Context, at owner.Here, n platform.NewOperation, once *endpoint.Once, receipt endpoint.Receipt) (platform.Operation, error) {
	created, err := owner.Result(func(op *operations.Operation) error {
		*op = operations.Operation{Endpoint: n.Device.Endpoint(), Device: n.Device, Status: operations.Pending, Text: n.Text, Retry: n.Retry, Creator: n.Creator}
		if len(n.Fragments) > 0 {
			op.Extra = string(n.Fragments.Append(nil))
		}
		return at.Write(ctx, func(now time.Time, s *endpoint.Shard, fx *endpoint.Effects) error {
			op.ID = s.NextOperation(now)
			op.Updated = now
			if receipt != nil {
				if err := receipt.Check(); err != nil {
					return err
				}
				receipt.Write(&fx.Batch, op.ID)
			}
			operations.Create(&fx.Batch, f.whose.tenant, op)
			operations.Log(&fx.Batch, f.subject(now, s, op.Device), 0, op)
			if once != nil {
				fx.Batch.Put(wire.ClassOnce, once.Key, once.Value(uint64(op.ID)))
			}
			fx.Replies = append(fx.Replies, func(err error) {
				if err == nil { // count the operation even if its creator has stopped waiting
					f.tenants.Queue(f.whose.tenant, true)
				}
			})
			return nil
		})
	})
	if err != nil {
		return platform.Operation{}, err
	}
	return f.presentOperation(&created)
}

// updateAgentOperation stores the status and the results that an agent reports for an operation.
func (f *Fleet) updateAgentOperation(ctx context.Context, at owner.Here, id ids.Operation, device ids.Object, c platform.OperationChange) (platform.Operation, error) {
	ctx, unlock, err := f.objects.Lock(ctx, objectLock(device))
	if err != nil {
		return platform.Operation{}, err
	}
	defer unlock()
	op, err := f.stored(id)
	if err != nil {
		return platform.Operation{}, err
	}
	before := op.Status
	if err := applyAgentReport(op, c); err != nil {
		return platform.Operation{}, err
	}
	op.Updated = f.env.RecordTime(time.Now()).Truncate(time.Millisecond)
	err = f.writeAbout(ctx, at, device, func(b *wire.Batch, s *changelog.Subject) {
		operations.Save(b, op)
		operations.Log(b, s, before, op)
	})
	if err != nil {
		return platform.Operation{}, err
	}
	return f.presentOperation(op)
}

// applyAgentReport applies an agent's reported status and results to op in memory. The status may only
// move forward: a started operation cannot become pending again, and an ended operation keeps its
// status. Any other status change fails with api.ErrConflict.
func applyAgentReport(op *operations.Operation, c platform.OperationChange) error {
	if c.Status != "" {
		status, known := operations.ParseStatus(string(c.Status))
		goesBack := status < op.Status
		changesOutcome := op.Status.Ended() && status != op.Status
		if !known || goesBack || changesOutcome {
			return api.Refuse(api.ErrConflict, "The operation has the status %s and can no longer be changed to %s.", op.Status, c.Status)
		}
		op.Status = status
	}
	if c.Reason != "" {
		op.Failure = c.Reason
	}
	before, err := present.Operation(op)
	if err != nil {
		return err
	}
	result, fragments, err := c.Report(&before)
	if err != nil {
		return err
	}
	if result != nil {
		op.Output = *result
	}
	op.Extra = ""
	if len(fragments) > 0 {
		op.Extra = string(fragments.Append(nil))
	}
	if size := len(op.Extra) + len(op.Output) + len(op.Failure); size > platform.MaxBody {
		return api.Refuse(api.ErrTooLarge, "The operation would have %d bytes, but the limit is %d.", size, platform.MaxBody)
	}
	return nil
}

// deleteAgentOperation deletes an operation of an agent, with its index entries.
func (f *Fleet) deleteAgentOperation(ctx context.Context, at owner.Here, op *operations.Operation) error {
	return f.writeAbout(ctx, at, op.Device, func(b *wire.Batch, s *changelog.Subject) {
		operations.Delete(b, f.whose.tenant, op.Endpoint, op.ID)
		operations.LogDeletion(b, s, op.ID)
	})
}

// deleteAgentOperations deletes all operations of an inventory object that an external agent serves, when
// that object is being removed. It deletes [deleteChunk] operations per batch.
func (f *Fleet) deleteAgentOperations(ctx context.Context, at owner.Here, id ids.Object) error {
	endpointID := id.Endpoint()
	shard := f.env.Shards.OfObject(id)
	prefix := wire.EndpointKey(endpointID)
	for {
		var chunk []ids.Operation
		err := f.state.Scan(shard, wire.ClassByDevice, prefix, wire.PrefixEnd(prefix), false, func(key, _ []byte) bool {
			if len(key) == len(prefix)+8 {
				chunk = append(chunk, ids.Operation(binary.BigEndian.Uint64(key[len(prefix):])))
			}
			return len(chunk) < deleteChunk
		})
		if err != nil || len(chunk) == 0 {
			return err
		}
		if err := f.write(ctx, at, func(fx *endpoint.Effects) {
			for _, op := range chunk {
				operations.Delete(&fx.Batch, f.whose.tenant, endpointID, op)
			}
		}); err != nil {
			return err
		}
	}
}
