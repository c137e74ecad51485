package archive

import (
	"iter"
	"slices"
	"time"

	"dormouse/codec/format"
	"dormouse/codec/ids"
	"dormouse/codec/wire"
	"dormouse/persistence/seal"
)

// Manifest describes one backup and lists its chunks. It can be read without the seal key.
type Manifest struct {
	Time    time.Time    `json:"time"`    // the backup contains everything acknowledged before this time
	Cluster string       `json:"cluster"` // identifies the cluster; a restore preserves it
	Level   format.Level `json:"formatLevel"`
	Keys    []string     `json:"sealKeys"` // fingerprints of the keys that a restore needs
	Shards  []Shard      `json:"shards"`   // in ascending order, so the system group is last

	Mark int64 `json:"mark,omitempty"` // a marker present in all data that includes this backup; 0 if there is no marker

	// Restored is when the cluster's data was last restored, in Unix milliseconds, or 0 if it never was. It tells a
	// cluster from its copies, which have the same value in Cluster.
	Restored int64 `json:"restored,omitempty"`
	// Expected is the time that the node expected, if its clock was ahead of that time and may have been wrong.
	Expected time.Time `json:"expected,omitzero"`

	stored envelope // the stored form from which the manifest was parsed
}

// Shard describes the snapshot of one shard in a backup.
type Shard struct {
	ID      ids.Shard `json:"shard"`
	Devices int64     `json:"devices"`
	Bytes   int64     `json:"bytes"` // uncompressed size of the shard's records
	Chunks  []ID      `json:"chunks"`
}

// Secrets is the encrypted part of a manifest. It holds the values that a node stores outside its
// shards and needs for a restore.
type Secrets struct {
	Key       ids.Key // the hash key that assigns devices to shards
	SealCheck []byte  // the record with which a node detects a wrong seal key
}

// nameLayout is the time layout of manifest file names. The names sort chronologically and are valid on
// all common file systems.
const nameLayout = "2006-01-02T15-04-05.000Z.json"

// Name returns the file name of the manifest, which is derived from the backup's time.
func (m *Manifest) Name() string { return m.Time.UTC().Format(nameLayout) }

func isManifest(name string) bool {
	_, err := time.Parse(nameLayout, name)
	return err == nil
}

// DeviceShards returns the number of shards excluding the system group. It equals the cluster's
// "shards" setting.
func (m *Manifest) DeviceShards() ids.Shards { return ids.Shards(len(m.Shards) - 1) }

// Totals returns the number of devices and the uncompressed size of the records, summed over all
// shards.
func (m *Manifest) Totals() (devices, bytes int64) {
	for _, s := range m.Shards {
		devices += s.Devices
		bytes += s.Bytes
	}
	return devices, bytes
}

// Chunks iterates over all chunks of the backup, yielding each chunk's shard and ID.
func (m *Manifest) Chunks() iter.Seq2[ids.Shard, ID] {
	return func(yield func(ids.Shard, ID) bool) {
		for _, s := range m.Shards {
			for _, id := range s.Chunks {
				if !yield(s.ID, id) {
					return
				}
			}
		}
	}
}

// Unseal decrypts the manifest's secrets. In doing so it verifies that the manifest has not been
// modified, and that the ring has every key that a restore needs. Errors wrap ErrKey or ErrDamaged.
func (m *Manifest) Unseal(ring *seal.Ring) (s Secrets, err error) {
	text, err := unseal(ring, m.Name(), m.stored.Sealed, m.stored.authenticated())
	if err != nil {
		return s, err
	}
	for _, needed := range m.Keys {
		if !slices.Contains(ring.Keys(), needed) {
			return s, wrongKey(ring, needed)
		}
	}
	f := wire.NewFields(text)
	copy(s.Key[:], f.Cut(len(s.Key)))
	s.SealCheck = f.Rest()
	return s, f.Err()
}
