package backup

import (
	"encoding/json"
	"errors"
	"fmt"
	"time"

	"dormouse/cluster/stream"
	"dormouse/codec/ids"
	"dormouse/codec/wire"
)

// RestorePart selects the shards that one of Count nodes restores. Number begins at 1.
type RestorePart struct {
	Number int `json:"number"`
	Count  int `json:"count"`
}

// MaxParts is the largest number of parts.
const MaxParts = stream.DefaultMaxPeers

// ErrPart describes which parts are valid.
var ErrPart = fmt.Errorf("a part must have the form K/N, such as 2/6, where N is the number of nodes (2 to %d), and K is from 1 to N", MaxParts)

// ParseRestorePart reads a part such as "2/6". Its only error is ErrPart.
func ParseRestorePart(text string) (p RestorePart, err error) {
	if _, err := fmt.Sscanf(text, "%d/%d", &p.Number, &p.Count); err != nil || p.String() != text || !p.IsValid() {
		return RestorePart{}, ErrPart
	}
	return p, nil
}

func (p RestorePart) String() string { return fmt.Sprintf("%d/%d", p.Number, p.Count) }

// IsValid reports whether both numbers are in their ranges.
func (p RestorePart) IsValid() bool {
	return p.Count >= 2 && p.Count <= MaxParts && p.Number >= 1 && p.Number <= p.Count
}

// Holds reports whether the part contains a shard. Every part contains the system group.
func (p RestorePart) Holds(shard ids.Shard) bool {
	return shard == ids.System || int(shard)%p.Count == p.Number-1
}

// PartRecord describes the part that was restored into a node's store. The fields from Cluster to SystemDigest must be
// equal in all parts.
type PartRecord struct {
	Part         RestorePart `json:"part"`
	Cluster      string      `json:"cluster"` // as in the backup's manifest
	Backup       time.Time   `json:"backup"`
	Flags        string      `json:"flags"` // those that change the restored data
	MissingKey   string      `json:"missingSealKey,omitempty"`
	SystemDigest string      `json:"systemDigest"`

	Summary json.RawMessage `json:"summary"` // what the restore has changed, for the audit log
}

// founding is the decision with which the node with part 1 creates the cluster.
type founding struct {
	Members []ids.Node `json:"members"` // in the order of their parts
	System  []byte     `json:"system"`  // a batch that each member adds to its copy of the system group
}

// These are the keys of a node's PartRecord and founding, in wire.ClassNode. Each value is recordVersion followed by JSON.
const (
	recordKey     = "part"
	foundingKey   = "founding"
	recordVersion = 1
)

// Put adds the record to a batch for the system group.
func (r *PartRecord) Put(b *wire.Batch) error { return put(b, recordKey, r) }

func put(b *wire.Batch, key string, value any) error {
	text, err := json.Marshal(value)
	b.Put(wire.ClassNode, []byte(key), append([]byte{recordVersion}, text...))
	return err
}

// load returns nil if the record does not exist.
func load[T any](state wire.Reader, key string) (*T, error) {
	value, found, err := state.Get(ids.System, wire.ClassNode, []byte(key), nil)
	if err != nil || !found {
		return nil, err
	}
	record := new(T)
	if len(value) == 0 || value[0] != recordVersion || json.Unmarshal(value[1:], record) != nil {
		return nil, errors.New("the record of the restored part is malformed, or was written by a later release")
	}
	return record, nil
}
