package backup

import (
	"crypto/sha256"
	"encoding/hex"
	"encoding/json"
	"math/rand/v2"
	"strings"
	"time"

	"dormouse/codec/ids"
	"dormouse/codec/wire"
	"dormouse/node/ops/peers"
	"dormouse/persistence/archive"
	"dormouse/persistence/store"
)

// Part selects the shards that one of several nodes restores.
type Part = RestorePart

// IsPartial reports whether the options select only a part of the backup.
func (o RestoreOptions) IsPartial() bool { return o.Part != Part{} }

func (o RestoreOptions) holds(shard ids.Shard) bool { return !o.IsPartial() || o.Part.Holds(shard) }

// Bytes returns the uncompressed size of the records that the options select from a backup.
func (o RestoreOptions) Bytes(m *archive.Manifest) (sum int64) {
	for _, s := range m.Shards {
		if o.holds(s.ID) {
			sum += s.Bytes
		}
	}
	return sum
}

// flags returns the command line flags of the options that change the restored records.
func (o RestoreOptions) flags() string {
	var flags []string
	if o.KeepTokens {
		flags = append(flags, "--keep-tokens")
	}
	if o.DropSessions {
		flags = append(flags, "--drop-sessions")
	}
	if o.RerunOperations {
		flags = append(flags, "--rerun-operations")
	}
	return strings.Join(flags, " ")
}

// describePart adds to b a record of which part of the backup this node has restored, and a new node ID. The node later
// uses them to form a cluster with the nodes that restored the other parts.
func (r *restore) describePart(b *wire.Batch) (err error) {
	record := PartRecord{Part: r.Part, Cluster: r.backup.Cluster, Backup: r.backup.Time, Flags: r.flags(), MissingKey: r.counts.MissingKey}
	if record.SystemDigest, err = digestSystemGroup(r.store); err != nil {
		return err
	}
	if record.Summary, err = json.Marshal(r.counts); err != nil {
		return err
	}
	// With a random ID, the node is never mistaken for an earlier restore of the same shards. It is not marked as the
	// cluster's founder, so it never creates an empty shard.
	peers.PutSelf(b, wire.Node{ID: ids.Node(rand.Uint64() | 1)}, false)
	return record.Put(b)
}

// digestSystemGroup returns a SHA-256 hash of the system shard, which holds the cluster-wide records. Nodes that
// restore the same backup compare their hashes to verify that their copies are identical.
func digestSystemGroup(s *store.Store) (string, error) {
	hash := sha256.New()
	record := new(wire.Batch)
	for _, class := range wire.StateClasses {
		err := s.Scan(ids.System, class, nil, nil, false, func(key, value []byte) bool {
			record.Reset()
			record.Put(class, key, value)
			hash.Write(record.Bytes())
			return true
		})
		if err != nil {
			return "", err
		}
	}
	return hex.EncodeToString(hash.Sum(nil)), nil
}

// AuditParts adds to b the audit log entry and the completion time of a restore onto several nodes. The entry sums up
// the nodes' results, of which there must be at least one. The caller must commit b to the system shard.
func AuditParts(s *store.Store, b *wire.Batch, now time.Time, parts []PartRecord) error {
	var sum Restored
	for _, part := range parts {
		var counts Restored
		if err := json.Unmarshal(part.Summary, &counts); err != nil {
			return err
		}
		sum = sum.withPart(counts)
	}
	PutRestored(b, now)
	return audit(s, b, now, restoredEntry(parts[0].Backup, sum))
}

// withPart adds one node's restore counts to the running total, and returns the new total. Cluster-wide counts, such as
// paused subscriptions, are copied instead of added, because every node reports the same ones.
func (sum Restored) withPart(part Restored) Restored {
	part.Sessions += sum.Sessions
	part.SessionsDropped += sum.SessionsDropped
	part.Operations += sum.Operations
	part.OperationsFailed += sum.OperationsFailed
	part.BulkStopped += sum.BulkStopped
	part.CampaignsPaused += sum.CampaignsPaused
	part.DevicesWithLostKeys += sum.DevicesWithLostKeys
	return part
}
