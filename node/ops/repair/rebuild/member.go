package rebuild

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

// Phase says how far a rebuild has come. It is empty if none is running.
type Phase string

// The phases of a rebuild.
const (
	Moving  Phase = "moving"  // the damaged files are being moved aside
	Joining Phase = "joining" // a new store is being created, of which no other node knows yet
	Copying Phase = "copying" // the node runs under its new ID
)

// Member is what a node must know about its cluster if it loses its store.
type Member struct {
	Node        ids.Node `json:"node,string"` // during a rebuild, the old ID
	Peers       []string `json:"peers"`       // gossip addresses
	HasDiverged bool     `json:"diverged,omitempty"`
	Phase       Phase    `json:"phase,omitempty"`
}

// Addresses returns the configured addresses of other nodes, followed by the recorded ones.
func (m Member) Addresses(join []string) []string {
	further := slices.DeleteFunc(slices.Clone(m.Peers), func(address string) bool { return slices.Contains(join, address) })
	return slices.Concat(join, further)
}

// Dir is the data directory of a node.
type Dir string

func (d Dir) path(name string) string { return filepath.Join(string(d), name) }

// Member returns the zero Member if there is no valid record. A running node then writes a new one.
func (d Dir) Member() Member {
	m, _ := statefile.Read[Member](d.path(memberFile))
	return m
}

// Save records a member, unless it is recorded already.
func (d Dir) Save(m Member) error {
	if reflect.DeepEqual(m, d.Member()) {
		return nil
	}
	return statefile.Write(d.path(memberFile), m)
}

// Obstacle returns why the node must not rebuild itself, or "". The text completes "because …".
func (d Dir) Obstacle(now time.Time) string {
	m := d.Member()
	last, _ := statefile.Read[time.Time](d.path(rebuiltFile))
	switch {
	case len(m.Peers) == 0:
		return "it is not known to belong to a cluster at format level 7"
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
func (d Dir) Enter(phase Phase) error {
	m := d.Member()
	m.Phase = phase
	return d.Save(m)
}

// Prepare must be called before the store is opened. It leaves the directory without a store if a rebuild needs a
// new one, and returns the member.
func (d Dir) Prepare() (Member, error) {
	var err error
	switch d.Member().Phase {
	case Moving:
		err = store.MoveFiles(string(d), d.path(damagedFolder))
		if err == nil {
			err = d.Enter(Joining)
		}
	case Joining: // a store without the node's identity would found a cluster
		err = store.MoveFiles(string(d), d.path(unusedFolder))
		if err == nil {
			err = os.RemoveAll(d.path(unusedFolder))
		}
	}
	if err != nil {
		return Member{}, fmt.Errorf("cannot move the damaged files aside: %w", err)
	}
	return d.Member(), nil
}

// HasDamagedFiles reports whether the files of a damaged store are still kept.
func (d Dir) HasDamagedFiles() bool {
	_, err := os.Stat(d.path(damagedFolder))
	return err == nil
}

// DeleteDamagedFiles frees the space of the damaged store.
func (d Dir) DeleteDamagedFiles() error { return os.RemoveAll(d.path(damagedFolder)) }

// Finish deletes the damaged files and begins the probation. The caller then saves the member under its new ID.
func (d Dir) Finish(now time.Time) error {
	return errors.Join(d.DeleteDamagedFiles(), statefile.Write(d.path(rebuiltFile), now))
}
