package app

import (
	"context"
	"errors"
	"fmt"
	"slices"
	"time"

	"dormouse/codec/format"
	"dormouse/codec/ids"
	"dormouse/codec/wire"
	"dormouse/internal/util/timing"
	"dormouse/node/ops/doctor"
	"dormouse/node/ops/peers"
	"dormouse/persistence/store"
)

// This file takes the steps of a migration, which package formats describes.

const (
	// migrateEvery is the pause between two attempts to commit a migration.
	migrateEvery = 100 * time.Millisecond
	// migrateWithin limits how long a single node delays its start for that commit, which a full disk can prevent.
	migrateWithin = 10 * time.Second
)

// checkMigration returns an error if the data is too old for this program, and may not be migrated now.
func (a *App) checkMigration(records store.Records) error {
	m, err := doctor.InspectMigration(a.config.Data, records)
	if err != nil || !m.AffectsOthers {
		return err
	}
	why, needsFlag := m.Refusal()
	switch {
	case needsFlag && !a.config.Migrate:
		return why
	case !needsFlag && len(m.Peers) == 0: // it has yet to copy the system group
		return nil
	}
	// A node that has begun to migrate checks again, because the operator may have returned to the older release since.
	if a.config.Cluster == "" {
		return errClusterMissing(a.config.Data)
	}
	dial, err := strangerOptions(a.config)
	if err != nil {
		return err
	}
	addresses := slices.Sorted(slices.Values(slices.Concat(a.config.Join, m.Peers)))
	err = peers.CheckNoOlderNode(a.starts, slices.Compact(addresses), dial)
	if err != nil {
		err = fmt.Errorf("cannot migrate the data: %w; stop all nodes of the older release, and then start this node again", err)
		return errors.Join(a.interrupted(), err)
	}
	return nil
}

// storeFloor records that this node runs at format.LowestInForce or above. Every node does so, not only one that
// migrates, because a member must also be able to start while it has no replica of the system group.
func (a *App) storeFloor() error {
	hasFloor, err := peers.HasFloor(a.store)
	if err != nil || hasFloor {
		return err
	}
	recorded, err := peers.Recorded(a.store)
	if err != nil {
		return err
	}
	if a.welcome == nil && recorded < format.LowestInForce {
		a.logger.Warn("migrating the data to a higher format level; releases before 0.6.0 cannot open it afterwards",
			"from", int(recorded), "to", int(format.LowestInForce))
	}
	b := new(wire.Batch)
	peers.PutFloor(b)
	return a.writeNode(b)
}

// completeMigration returns once the system group has recorded format.LowestInForce or a higher level, or when ctx
// ends. This node commits that level if it leads the group.
func (a *App) completeMigration(ctx context.Context) {
	hasWarned := false
	for !a.formats.IsMigrated() {
		err := a.commitMigration(ctx)
		if err != nil && ctx.Err() == nil && !hasWarned {
			hasWarned = true
			a.logger.Warn("cannot record the migrated format level yet, and will try again", "error", err)
		}
		if !timing.Sleep(ctx, migrateEvery) {
			return
		}
	}
}

func (a *App) commitMigration(ctx context.Context) error {
	// The level is read within a term and proposed for that term, so that it never replaces another leader's higher level.
	s, _ := a.engine.Status(ids.System)
	if !s.Leads {
		return nil
	}
	recorded, err := peers.Recorded(a.store)
	if err != nil || recorded >= format.LowestInForce {
		return err
	}
	b := new(wire.Batch)
	peers.RaiseLevel(b, format.LowestInForce)
	b.MarkEssential()
	done := make(chan error, 1)
	a.engine.ProposeIn(ids.System, s.Term, b, func(err error) { done <- err })
	err = timing.Await(ctx, done)
	if err == nil {
		a.logger.Info("the migration is complete", "format_level", int(format.LowestInForce))
	}
	return err
}
