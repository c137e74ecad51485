package repair

import (
	"errors"
	"fmt"
	"os"
	"path/filepath"
	"reflect"
	"slices"
	"time"

	"dormouse/codec/ids"
	"dormouse/internal/util/statefile"
	"dormouse/persistence/store"
)

// Files in the data directory (docs/formats/store.md).
const (
	memberFile    = "MEMBER"
	rebuiltFile   = "REBUILT"
	damagedFolder = "damaged-store"
	unusedFolder  = "unused-store"
)

// probation is how long after a rebuild further damage is blamed on the disk.
const probation = 24 * time.Hour

// RebuildPhase says how far a rebuild has come. It is empty if none is running.
type RebuildPhase string

// The phases of a rebuild.
const (
	RebuildMoving  RebuildPhase = "moving"  // the damaged files are being moved aside
	RebuildJoining RebuildPhase = "joining" // a new store is being created, of which no other node knows yet
	RebuildCopying RebuildPhase = "copying" // the node runs under its new ID
)

// RebuildMember is what a node must know about its cluster if it loses its store.
type RebuildMember struct {
	Node        ids.Node     `json:"node,string"` // during a rebuild, the old ID
	Peers       []string     `json:"peers"`       // gossip addresses
	HasDiverged bool         `json:"diverged,omitempty"`
	Phase       RebuildPhase `json:"phase,omitempty"`
}

// Addresses returns the configured addresses of other nodes, followed by the recorded ones.
func (m RebuildMember) Addresses(join []string) []string {
	further := slices.DeleteFunc(slices.Clone(m.Peers), func(address string) bool { return slices.Contains(join, address) })
	return slices.Concat(join, further)
}

// RebuildDir is the data directory of a node.
type RebuildDir string

func (d RebuildDir) path(name string) string { return filepath.Join(string(d), name) }

// Member returns the zero RebuildMember if there is no valid record. A running node then writes a new one.
func (d RebuildDir) Member() RebuildMember {
	m, _ := statefile.Read[RebuildMember](d.path(memberFile))
	return m
}

// Save records a member, unless it is recorded already.
func (d RebuildDir) Save(m RebuildMember) error {
	if reflect.DeepEqual(m, d.Member()) {
		return nil
	}
	return statefile.Write(d.path(memberFile), m)
}

// Obstacle returns why the node must not rebuild itself, or "". The text completes "because …".
func (d RebuildDir) Obstacle(now time.Time) string {
	m := d.Member()
	last, _ := statefile.Read[time.Time](d.path(rebuiltFile))
	switch {
	case len(m.Peers) == 0:
		return "it is not known to belong to a cluster"
	case m.HasDiverged:
		return "it has a replica that differs from the others, which may be the only copy of some writes"
	case m.Phase != "":
		return "its data was damaged again during a rebuild, so it needs a new disk"
	case now.Sub(last).Abs() < probation:
		return fmt.Sprintf("it was already rebuilt at %s, so it needs a new disk (to try this disk again, delete %s)",
			last.UTC().Format(time.RFC3339), d.path(rebuiltFile))
	}
	return ""
}

// Enter records that a phase begins.
func (d RebuildDir) Enter(phase RebuildPhase) error {
	m := d.Member()
	m.Phase = phase
	return d.Save(m)
}

// Prepare must be called before the store is opened. It leaves the directory without a store if a rebuild needs a
// new one, and returns the member.
func (d RebuildDir) Prepare() (RebuildMember, error) {
	var err error
	switch d.Member().Phase {
	case RebuildMoving:
		err = store.MoveFiles(string(d), d.path(damagedFolder))
		if err == nil {
			err = d.Enter(RebuildJoining)
		}
	case RebuildJoining: // a store without the node's identity would found a cluster
		err = store.MoveFiles(string(d), d.path(unusedFolder))
		if err == nil {
			err = os.RemoveAll(d.path(unusedFolder))
		}
	}
	if err != nil {
		return RebuildMember{}, fmt.Errorf("cannot move the damaged files aside: %w", err)
	}
	return d.Member(), nil
}

// HasDamagedFiles reports whether the files of a damaged store are still kept.
func (d RebuildDir) HasDamagedFiles() bool {
	_, err := os.Stat(d.path(damagedFolder))
	return err == nil
}

// DeleteDamagedFiles frees the space of the damaged store.
func (d RebuildDir) DeleteDamagedFiles() error { return os.RemoveAll(d.path(damagedFolder)) }

// Finish deletes the damaged files and begins the probation. The caller then saves the member under its new ID.
func (d RebuildDir) Finish(now time.Time) error {
	return errors.Join(d.DeleteDamagedFiles(), statefile.Write(d.path(rebuiltFile), now))
}
