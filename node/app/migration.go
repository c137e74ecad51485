package app

import (
	"errors"
	"fmt"
	"slices"
	"time"

	"dormouse/codec/format"
	"dormouse/codec/wire"
	"dormouse/node/ops/doctor"
	"dormouse/node/ops/peers"
	"dormouse/persistence/store"
)

// This file has the steps of a migration that belong to the start of a node. Package peers describes all steps.

// migrateWithin limits how long a single node delays its start to commit a migration, which a full disk can prevent.
const migrateWithin = 10 * time.Second

// checkMigration returns an error if the data is too old for this program, and may not be migrated now.
func (a *App) checkMigration(records store.Records) error {
	m, err := doctor.InspectMigration(records)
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
		a.logger.Warn("migrating the data to a higher format level; releases before 0.7.0 cannot open it afterwards",
			"from", int(recorded), "to", int(format.LowestInForce))
	}
	b := new(wire.Batch)
	peers.PutFloor(b)
	return a.writeNode(b)
}
