package statusindex

import (
	"cmp"
	"context"
	"encoding/binary"
	"time"

	"dormouse/actors/nodeenv"
	"dormouse/actors/operations"
	"dormouse/codec/ids"
	"dormouse/codec/wire"
	"dormouse/node/core/owner"
)

// Group is a set of statuses whose candidates are listed. It is the first byte of a key in wire.ClassOperationIndex.
type Group byte

// These are the listed groups.
const (
	Unfinished    Group = 'u' // PENDING and EXECUTING
	NotSuccessful Group = 'n' // the same, and FAILED
)

var groups = [...]Group{Unfinished, NotSuccessful}

func (g Group) key(id ids.Operation) []byte { return id.Append([]byte{byte(g)}) }

// Contains reports whether a status belongs to the group.
func (g Group) Contains(s operations.Status) bool {
	return !s.Ended() || g == NotSuccessful && s == operations.Failed
}

// Put writes the entries of an operation to b. They take effect with operations.MarkIndexed.
func Put(b *wire.Batch, id ids.Operation, status operations.Status) {
	for _, g := range groups {
		if g.Contains(status) {
			b.Put(wire.ClassOperationIndex, g.key(id), nil)
		}
	}
}

// Delete writes the deletion of an operation's entries to b. Without it, they stay until they are swept.
func Delete(b *wire.Batch, id ids.Operation) {
	for _, g := range groups {
		b.Delete(wire.ClassOperationIndex, g.key(id))
	}
}

// Narrow writes to b the deletion of the entries that an operation with the given status no longer needs.
func Narrow(b *wire.Batch, id ids.Operation, status operations.Status) {
	for _, g := range groups {
		if !g.Contains(status) {
			b.Delete(wire.ClassOperationIndex, g.key(id))
		}
	}
}

// Tasks returns the maintenance tasks that keep the index.
func Tasks(door *owner.Door) []*owner.Runner {
	pruner := func(name string, every time.Duration, g Group) *owner.Runner {
		task := owner.Task{Name: name, Every: every, Delay: time.Hour}
		return door.NewMaintenance(task, func(ctx context.Context, at owner.Here) error { return prune(ctx, door.Env.State, at, g) })
	}
	task := owner.Task{Name: "operation-index", Every: time.Minute, Delay: time.Minute}
	return []*owner.Runner{
		door.NewMaintenance(task, func(ctx context.Context, at owner.Here) error { return extend(ctx, &door.Env.Base, at) }),
		pruner("unfinished-index-sweep", time.Hour, Unfinished), pruner("failed-index-sweep", 24*time.Hour, NotSuccessful),
	}
}

// extend examines the operations that are newer than the index. It leaves out a remainder of less than one step, which
// is cheap to scan, so a quiet shard writes nothing.
func extend(ctx context.Context, env *nodeenv.Base, at owner.Here) error {
	last, err := operations.LastIndexed(env.State, at.Shard())
	if err != nil {
		return err
	}
	for {
		from := wire.OperationKey(last + 1)
		records, isFull, err := owner.ReadStep(env.State, at.Shard(), wire.ClassOperation, from, nil)
		if err != nil || !isFull {
			return err
		}
		var b wire.Batch
		for _, r := range records {
			last = idOf(r.Key)
			Put(&b, last, statusOf(r.Value))
		}
		// An import gets its ID when its upload begins, but its operation only when the upload is complete.
		err = env.State.Scan(at.Shard(), wire.ClassJob, from, wire.OperationKey(last+1), false, func(key, _ []byte) bool {
			Put(&b, idOf(key), operations.Pending)
			return true
		})
		if err != nil {
			return err
		}
		operations.MarkIndexed(&b, last)
		commitErr := at.Commit(ctx, &b)
		pauseErr := owner.Pause(ctx)
		if err := cmp.Or(commitErr, pauseErr); err != nil {
			return err
		}
	}
}

// prune deletes the entries of a group's candidates that have left the group or have been deleted.
func prune(ctx context.Context, state wire.Reader, at owner.Here, g Group) error {
	return owner.SweepPrefix(ctx, state, at.Shard(), wire.ClassOperationIndex, []byte{byte(g)}, func(entries []owner.ScannedRecord) error {
		var b wire.Batch
		for _, entry := range entries {
			id := idOf(entry.Key)
			status, exists, err := readStatus(state, id)
			if err != nil {
				return err
			}
			if !exists {
				Delete(&b, id)
			} else if !g.Contains(status) {
				Narrow(&b, id, status)
			}
		}
		return at.Commit(ctx, &b)
	})
}

// readStatus returns the status of an operation. An import that has no operation yet counts as pending.
func readStatus(state wire.Reader, id ids.Operation) (status operations.Status, exists bool, err error) {
	record, exists, err := state.Get(id.Shard(), wire.ClassOperation, wire.OperationKey(id), nil)
	if err != nil || exists {
		return statusOf(record), exists, err
	}
	_, exists, err = state.Get(id.Shard(), wire.ClassJob, wire.OperationKey(id), nil)
	return operations.Pending, exists, err
}

// statusOf returns the status of a stored operation. A damaged record counts as pending, so that lists still report it.
func statusOf(record []byte) operations.Status {
	op, err := operations.Parse(record)
	if err != nil {
		return operations.Pending
	}
	return op.Status
}

// idOf returns the operation ID in which a key ends.
func idOf(key []byte) ids.Operation { return ids.Operation(binary.BigEndian.Uint64(key[len(key)-8:])) }
