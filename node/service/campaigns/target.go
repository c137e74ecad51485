package campaigns

import (
	"context"
	"encoding/binary"
	"errors"
	"fmt"
	"slices"
	"time"

	"dormouse/actors/endpoint"
	"dormouse/actors/operations"
	"dormouse/codec/ids"
	"dormouse/codec/wire"
	"dormouse/internal/util/msgcode"
	"dormouse/node/core/owner"
	"dormouse/node/core/present"
	"dormouse/node/service/fleet/statusindex"
)

const targetVersion = 1

// target is a bulk operation's record of one device and the state of that device's operation.
type target struct {
	Device    ids.Object    `json:"device"`
	State     State         `json:"state"`
	Operation ids.Operation `json:"operation,omitempty"` // 0 if no operation was created
	Reason    string        `json:"reason,omitempty"`    // why the operation failed

	Flags FailureFlags `json:"flags,omitempty"`
}

// overdue reports whether the device's operation is a firmware update that was counted as failed because the
// device stayed silent. That result is corrected if the device comes back.
func (t *target) overdue() bool {
	return t.State == Failed && (t.Flags&DeviceSilent != 0 || msgcode.OfFailure("", t.Reason) == msgcode.DeviceSilent)
}

// setFailure copies the failure of the device's operation to t.
func (t *target) setFailure(op *operations.Operation) {
	reason, someSucceeded := present.WithLines(Shorten(op.Failure), op)
	t.State = Failed
	t.Reason = reason
	t.Flags = 0
	if op.FailureCode == msgcode.DeviceSilent {
		t.Flags |= DeviceSilent
	}
	if someSucceeded {
		t.Flags |= LinesSucceeded
	}
}

// record encodes the target for storage as a version byte, a state byte, an 8-byte operation ID and the
// failure reason.
func (t *target) record() []byte {
	return append(t.Operation.Append([]byte{targetVersion, byte(t.State) | byte(t.Flags)}), t.Reason...)
}

func parseTarget(device ids.Object, record []byte) (target, error) {
	f := wire.NewFields(record)
	version := f.Byte()
	state := f.Byte()
	flags := FailureFlags(state) & (DeviceSilent | LinesSucceeded)
	t := target{Device: device, State: State(state &^ byte(flags)), Flags: flags, Operation: ids.Operation(f.Uint64()), Reason: string(f.Rest())}
	if f.CutOff() || version != targetVersion || int(t.State) >= len(StateNames) {
		return target{}, fmt.Errorf("cannot decode the bulk operation's record of device %s: %w", device, wire.ErrFields)
	}
	return t, nil
}

// part is the portion of one bulk operation that lies in one shard that this node leads. Its methods read and
// update the job's per-device records (targets) in that shard.
type part struct {
	*Service
	at  owner.Here
	job int64
}

func (p part) key(device ids.Object) []byte {
	return device.Append(wire.BulkKey(wire.BulkTarget, p.store.Tenant, p.job))
}

// absent is the pseudo-state of a device that is not part of a bulk operation, and so has no stored state.
const absent State = -1

func (p part) stateOf(device ids.Object) (State, error) {
	record, found, err := p.store.Env.State.Get(p.at.Shard(), wire.ClassBulk, p.key(device), nil)
	if err != nil || !found {
		return absent, err
	}
	t, err := parseTarget(device, record)
	return t.State, err
}

// forEachChunk reads the bulk operation's per-device records (targets) in this shard, and passes them to visit in
// slices of up to Chunk records. It starts with the first device whose ID is greater than the argument
// after. It stops when visit returns false or an error.
func (p part) forEachChunk(ctx context.Context, after ids.Object, visit func([]target) (more bool, err error)) error {
	end := wire.PrefixEnd(wire.BulkKey(wire.BulkTarget, p.store.Tenant, p.job))
	for {
		var list []target
		var malformed error
		err := p.store.Env.State.Scan(p.at.Shard(), wire.ClassBulk, append(p.key(after), 0), end, false, func(key, record []byte) bool {
			var t target
			after = ids.Object(binary.BigEndian.Uint64(key[len(key)-8:]))
			t, malformed = parseTarget(after, record)
			list = append(list, t)
			return malformed == nil && len(list) < Chunk
		})
		if err = errors.Join(err, malformed, ctx.Err()); err != nil {
			return err
		}
		if more, err := visit(list); err != nil || !more || len(list) < Chunk {
			return err
		}
	}
}

// refresh updates t, a bulk operation's record of one device, with the current state of the device's
// operation, without storing t. It does so only if t is unfinished, or if t failed because the device stayed
// silent. If t is unfinished and its operation has been deleted, the state becomes Removed.
func (p part) refresh(state wire.Getter, t *target) error {
	if !t.State.IsOpen() && !t.overdue() {
		return nil
	}
	switch op, err := p.readOperation(state, t.Operation); {
	case err != nil:
		return err
	case op != nil && op.Status == operations.Failed:
		t.setFailure(op)
	case op != nil:
		t.State = State(op.Status)
		t.Reason = ""
		t.Flags = 0
	case t.State.IsOpen():
		t.State = Removed
	}
	return nil
}

// refreshed returns a copy of the targets after [part.refresh]. A job is counted again and again while its devices sleep,
// so this work gives way to the messages of other devices.
func (p part) refreshed(ctx context.Context, targets []target) ([]target, error) {
	targets = slices.Clone(targets)
	return targets, p.store.o.Door.Pacer.Run(ctx, owner.ExportWork, func(context.Context) (err error) {
		cursor, done := wire.Cursor(p.store.Env.State, p.at.Shard()) // the operations were created in about this order
		defer done()
		for i := 0; i < len(targets) && err == nil; i++ {
			err = p.refresh(cursor, &targets[i])
		}
		return err
	})
}

// readOperation returns the stored operation with the given ID, or nil if the operation was deleted.
func (p part) readOperation(state wire.Getter, id ids.Operation) (*operations.Operation, error) {
	record, found, err := state.Get(p.at.Shard(), wire.ClassOperation, wire.OperationKey(id), nil)
	if err != nil || !found {
		return nil, err
	}
	return operations.Parse(record)
}

// compareAndSetStates stores new states for devices of a bulk operation, as a compare-and-set. Each of the given records is
// written only if the device's stored state still equals the argument from. Pending and Executing count as
// the same state in this comparison.
func (p part) compareAndSetStates(ctx context.Context, from State, targets []target) error {
	if len(targets) == 0 {
		return nil
	}
	return p.store.HoldTargets(ctx, p.at, func(ctx context.Context) error {
		return p.at.Write(ctx, func(_ time.Time, _ *endpoint.Shard, fx *endpoint.Effects) error {
			for _, t := range targets {
				stored, err := p.stateOf(t.Device)
				if err != nil {
					return err
				}
				if stored == from || stored.IsOpen() && from.IsOpen() {
					p.put(&fx.Batch, t)
				}
			}
			return nil
		})
	})
}

// put writes a target to b. It takes a finished operation out of the index by status at once, because lists would
// otherwise examine every operation of a large job until the next sweep of that index.
func (p part) put(b *wire.Batch, t target) {
	b.Put(wire.ClassBulk, p.key(t.Device), t.record())
	if t.Operation != 0 && (t.State == Successful || t.State == Failed) {
		statusindex.Narrow(b, t.Operation, operations.Status(t.State))
	}
}

// receipt records that a bulk operation has created the operation for one device. It changes the device's
// state from Planned to Pending in the same atomic batch that creates the operation. It implements
// endpoint.Receipt.
type receipt struct {
	part
	device ids.Object
}

var errNotPlanned = errors.New("the device has already been processed")

func (r receipt) Check() error {
	stored, err := r.stateOf(r.device)
	if err == nil && stored != Planned {
		err = errNotPlanned
	}
	return err
}

func (r receipt) Write(b *wire.Batch, created ids.Operation) {
	t := target{State: Pending, Operation: created}
	b.Put(wire.ClassBulk, r.key(r.device), t.record())
	b.Put(wire.ClassBulk, created.Append(wire.BulkKey(wire.BulkOperation, r.store.Tenant, r.job)), nil)
}
