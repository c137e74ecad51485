package backup

import (
	"bytes"
	"context"
	"encoding/binary"
	"encoding/json"
	"errors"
	"fmt"
	"slices"
	"time"

	"dormouse/codec/ids"
	"dormouse/codec/wire"
	"dormouse/node/api"
	"dormouse/node/api/access"
	"dormouse/node/core/owner"
	"dormouse/node/core/system"
	"dormouse/persistence/archive"
)

// DestinationPath is followed by the ID of a destination in the HTTP API.
const DestinationPath = api.BackupPath + "/destinations/"

// ParquetArchive takes the place of a backup's name if the destination holds a Parquet archive of readings.
const ParquetArchive = "parquet-archive"

// ArchiveWithLostErasures takes the place of ParquetArchive while the archive knows erasures that the cluster lacks.
const ArchiveWithLostErasures = "parquet-archive-with-lost-erasures"

// The keys of two wire.ClassMeta records. Each value begins with the version byte.
var (
	restoredKey     = []byte("restored at")         // Unix milliseconds in 8 bytes
	destinationsKey = []byte("backup destinations") // a JSON array of Destination, the most recently used first
)

const (
	maxDestinations = 32
	maxBackups      = 64 // that are remembered for each destination
	maxID           = 64
	maxMount        = 4096
)

// Destination is what the cluster remembers about a place that has received its backups.
type Destination struct {
	ID      string   `json:"id"`
	Mount   string   `json:"mount,omitempty"`
	Backups []string `json:"backups,omitempty"`
	// Restored is that of the cluster, as in archive.Manifest. It is not stored with the destination.
	Restored int64 `json:"restored,omitempty"`
}

// Saved says that a destination has received a backup.
type Saved struct {
	Mount  string `json:"mount,omitempty"`
	Backup string `json:"backup"`
}

// Destinations is what the HTTP API needs of a Tracker.
type Destinations interface {
	Destination(id string) (Destination, error)
	NoteDestination(ctx context.Context, id string, saved Saved) error
}

// PutRestored adds the writes with which restored data begins its own series of backups.
func PutRestored(b *wire.Batch, now time.Time) {
	b.Put(wire.ClassMeta, restoredKey, binary.BigEndian.AppendUint64([]byte{version}, uint64(now.UnixMilli())))
	b.Delete(wire.ClassMeta, destinationsKey)
}

// WasRestored returns when the cluster's data was last restored, in Unix milliseconds, or 0.
func WasRestored(state wire.Reader) (int64, error) {
	value, found, err := state.Get(ids.System, wire.ClassMeta, restoredKey, nil)
	if err != nil || !found {
		return 0, err
	}
	if len(value) != 9 || value[0] != version {
		return 0, fmt.Errorf("the stored time of the restore (%x) cannot be decoded", value)
	}
	return int64(binary.BigEndian.Uint64(value[1:])), nil
}

// readDestinations returns the destination with an ID, which has no backups if it is unknown, and all others.
func (s *Tracker) readDestinations(id string) (wanted Destination, others []Destination, err error) {
	wanted.ID = id
	value, found, err := s.group.Get(wire.ClassMeta, destinationsKey)
	if err != nil || !found {
		return wanted, nil, err
	}
	text, isKnown := bytes.CutPrefix(value, []byte{version})
	err = json.Unmarshal(text, &others)
	if err != nil || !isKnown {
		return wanted, nil, errors.New("the stored destinations cannot be decoded")
	}
	if i := slices.IndexFunc(others, func(d Destination) bool { return d.ID == id }); i >= 0 {
		wanted = others[i]
		others = slices.Delete(others, i, i+1)
	}
	return wanted, others, nil
}

// Destination returns what this node's replica knows about a destination.
func (s *Tracker) Destination(id string) (Destination, error) {
	d, _, err := s.readDestinations(id)
	if err != nil {
		return d, err
	}
	door, _ := s.Door()
	d.Restored, err = WasRestored(door.Env.State)
	return d, err
}

// LacksErasures reports whether the last run of some archive has found erasures that it could not repeat in this cluster.
func (s *Tracker) LacksErasures() (bool, error) {
	_, all, err := s.readDestinations("")
	return slices.ContainsFunc(all, func(d Destination) bool { return slices.Index(d.Backups, ArchiveWithLostErasures) == 0 }), err
}

var noteDestination = system.NewVoidMethod("noteDestination", owner.Again,
	func(s *Tracker, ctx context.Context, at owner.Here, _ *access.Principal, next *Destination) error {
		return s.group.Turn(ctx, at, nil, func(c *system.Change) error {
			d, others, err := s.readDestinations(next.ID)
			if err != nil {
				return err
			}
			d.Mount = next.Mount
			d.Backups = slices.Concat(next.Backups, d.Backups[:min(len(d.Backups), maxBackups-1)])
			text, err := json.Marshal(append([]Destination{d}, others[:min(len(others), maxDestinations-1)]...))
			c.Batch.Put(wire.ClassMeta, destinationsKey, append([]byte{version}, text...))
			return err
		})
	})

// NoteDestination records that a destination has received a backup.
func (s *Tracker) NoteDestination(ctx context.Context, id string, saved Saved) error {
	isNamed := archive.IsManifestName(saved.Backup) || saved.Backup == ParquetArchive || saved.Backup == ArchiveWithLostErasures
	if len(id) > maxID || len(saved.Mount) > maxMount || !isNamed {
		return api.Refuse(api.ErrUnprocessable, "The ID must have at most %d bytes, mount at most %d, and backup must be the name of a manifest.", maxID, maxMount)
	}
	return noteDestination.Do(ctx, s, nil, Destination{ID: id, Mount: saved.Mount, Backups: []string{saved.Backup}})
}
