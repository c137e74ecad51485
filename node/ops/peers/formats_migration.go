package peers

import (
	"context"
	"fmt"
	"time"

	"dormouse/codec/format"
	"dormouse/codec/ids"
	"dormouse/codec/wire"
	"dormouse/internal/util/timing"
)

// A migration raises old data to format.LowestInForce. It rewrites nothing, because every reader follows the version
// in the bytes. It has two steps, each of which is one write:
//
//  1. Each node stores a floor in its own records, and runs at that level from then on.
//  2. The leader of the system group commits the level through the group's log.
//
// No node writes the replicated record directly. A replayed log entry could set it back, and the replicas would differ.

// MigrationAdvice tells an operator the two ways in which a cluster reaches format.LowestInForce.
const MigrationAdvice = "Either upgrade all nodes of the cluster to release 0.7.0 and run \"dormouse members finalize\" first, " +
	"or stop all nodes and start each of them once with this release and --migrate."

// floorKey names a node's own record (wire.ClassNode) of the lowest level at which it runs: version(1) level(1).
var floorKey = []byte("floor")

// PutFloor adds the floor of this node to a batch of its own records.
func PutFloor(b *wire.Batch) {
	b.Put(wire.ClassNode, floorKey, []byte{recordVersion, byte(format.LowestInForce)})
}

// HasFloor reports whether this node has stored that it runs at format.LowestInForce or above.
func HasFloor(state wire.Getter) (bool, error) {
	value, _, err := state.Get(ids.System, wire.ClassNode, floorKey, nil)
	if err != nil {
		return false, fmt.Errorf("cannot read the node's lowest format level: %w", err)
	}
	return len(value) == 2 && value[0] == recordVersion && format.Level(value[1]) >= format.LowestInForce, nil
}

// IsMigrated reports whether the system group has recorded format.LowestInForce or a higher level. An upgrade must not
// be finalized before that, because the migration's write could follow that of the upgrade and lower the level.
func (f *Formats) IsMigrated() bool {
	level, err := Recorded(f.state)
	return err == nil && level >= format.LowestInForce
}

// migrateEvery is the pause between two attempts to commit a migration.
const migrateEvery = 100 * time.Millisecond

// CompleteMigration returns once the system group has recorded format.LowestInForce or a higher level, or when ctx
// ends. This node commits that level if it leads the group.
func (u Upgrader) CompleteMigration(ctx context.Context) {
	hasWarned := false
	for !u.Formats.IsMigrated() {
		err := u.commitMigration(ctx)
		if err != nil && ctx.Err() == nil && !hasWarned {
			hasWarned = true
			u.Log.Warn("cannot record the migrated format level yet, and will try again", "error", err)
		}
		if !timing.Sleep(ctx, migrateEvery) {
			return
		}
	}
}

func (u Upgrader) commitMigration(ctx context.Context) error {
	// The level is read within a term and proposed for that term, so that it never replaces another leader's higher level.
	s, _ := u.Engine.Status(ids.System)
	if !s.Leads {
		return nil
	}
	recorded, err := Recorded(u.Formats.state)
	if err != nil || recorded >= format.LowestInForce {
		return err
	}
	b := new(wire.Batch)
	RaiseLevel(b, format.LowestInForce)
	b.MarkEssential()
	done := make(chan error, 1)
	u.Engine.ProposeIn(ids.System, s.Term, b, func(err error) { done <- err })
	err = timing.Await(ctx, done)
	if err == nil {
		u.Log.Info("the migration is complete", "format_level", int(format.LowestInForce))
	}
	return err
}
