package archive

import (
	"encoding/json"
	"fmt"
	"hash/crc32"
	"iter"
	"slices"
	"time"

	"dormouse/codec/format"
	"dormouse/codec/ids"
	"dormouse/codec/wire"
	"dormouse/persistence/seal"
)

// Manifest describes one backup. It can be read without a key.
type Manifest struct {
	Time    time.Time    `json:"time"`    // the backup has all that was acknowledged before
	Cluster string       `json:"cluster"` // tells clusters apart; a restore keeps it
	Level   format.Level `json:"formatLevel"`
	Keys    []string     `json:"sealKeys"` // fingerprints of the keys that a restore needs
	Shards  []Shard      `json:"shards"`   // ascending, so the system group is the last

	Mark int64 `json:"mark,omitempty"` // is in all data that includes this backup; 0 for none

	stored envelope // where it was read
}

// Shard is one shard at one moment.
type Shard struct {
	ID      ids.Shard `json:"shard"`
	Devices int64     `json:"devices"`
	Bytes   int64     `json:"bytes"` // of its records, unpacked
	Chunks  []ID      `json:"chunks"`
}

// Secrets are the sealed part of a manifest: what a node keeps outside its shards.
type Secrets struct {
	Key       ids.Key // places the devices in their shards
	SealCheck []byte  // the record by which a node notices a wrong seal key
}

// envelope is the stored form. The bytes of Manifest are the additional data of Sealed.
type envelope struct {
	Manifest json.RawMessage `json:"manifest"`
	Sealed   []byte          `json:"sealed"`
	Checksum uint32          `json:"crc32c"`
}

func (e *envelope) checksum() uint32 {
	return crc32.Update(crc32.Checksum(e.Manifest, castagnoli), castagnoli, e.Sealed)
}

// nameLayout makes names that sort by time, and that all file systems take.
const nameLayout = "2006-01-02T15-04-05.000Z.json"

// Name is that of the manifest's file.
func (m *Manifest) Name() string { return m.Time.UTC().Format(nameLayout) }

func isManifest(name string) bool {
	_, err := time.Parse(nameLayout, name)
	return err == nil
}

// DeviceShards is the number of shards without the system group: the setting "shards".
func (m *Manifest) DeviceShards() ids.Shards { return ids.Shards(len(m.Shards) - 1) }

// Totals adds up the shards.
func (m *Manifest) Totals() (devices, bytes int64) {
	for _, s := range m.Shards {
		devices, bytes = devices+s.Devices, bytes+s.Bytes
	}
	return devices, bytes
}

// Chunks yields all chunks with their shards.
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

func (m *Manifest) encode(ring *seal.Ring, s Secrets) ([]byte, error) {
	text, err := json.Marshal(m)
	if err != nil {
		return nil, err
	}
	e := envelope{Manifest: text, Sealed: ring.Seal(nil, slices.Concat(s.Key[:], s.SealCheck), text)}
	e.Checksum = e.checksum()
	return json.Marshal(e)
}

func parseManifest(name string, text []byte) (*Manifest, error) {
	m := new(Manifest)
	if json.Unmarshal(text, &m.stored) != nil || m.stored.Checksum != m.stored.checksum() {
		return nil, fmt.Errorf("%w: the manifest %s is cut off or has a wrong checksum", ErrDamaged, name)
	}
	if json.Unmarshal(m.stored.Manifest, m) != nil || len(m.Shards) < 2 || len(m.Shards) > ids.MaxShards+1 {
		return nil, fmt.Errorf("%w: the manifest %s cannot be read", ErrDamaged, name)
	}
	return m, nil
}

// Unseal proves that the manifest is as a node wrote it, and that the ring has all keys
// that a restore needs. It wraps ErrKey or ErrDamaged.
func (m *Manifest) Unseal(ring *seal.Ring) (s Secrets, err error) {
	text, err := unseal(ring, m.Name(), m.stored.Sealed, m.stored.Manifest)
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
