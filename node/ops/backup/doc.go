// Package backup copies all shards of a running cluster into an archive, and restores a new cluster from such an
// archive. docs/decisions/backup.md gives the reasons for the design.
//
//	Service.Take ─ open ─▶ the leader of each shard: read barrier, snapshot of its store
//	             ─ list ─▶ splits the snapshot into chunks and returns their IDs; the catalog has those of unchanged history
//	             ─ read ─▶ packs the chunks that the client lacks ─▶ archive.Writer
//
//	Restore: archive ─▶ empty store ─▶ adjust the records that cannot be reused unchanged
//
// A backup ([Service.Take]) contains everything that was acknowledged before the backup began. Each shard is a
// consistent snapshot. The snapshots of different shards are taken close together, but not at the same moment.
//
// # Restoring
//
// [Restore] writes an archive into the data directory of a new cluster's first node. The original cluster kept
// running after the backup, and the devices remember that later state. Restore therefore skips DTLS sequence
// numbers, and fails operations that may already have run.
//
// # Restoring in parts
//
// Each node can instead restore one part of the backup. An [Assembly] then forms a cluster from these nodes.
//
//	dormouse restore --part 2/3 ─▶ the system group, the shards 1, 4, 7 … and a PartRecord, but no Raft groups
//	each node, before it serves ── report ──▶ the node with part 1, which waits until all parts are there and match
//	                            ◀─ founding ─ the members and the first topology
//	each node creates the Raft groups of its shards, and starts; ordinary transfers make the other replicas
//
// Each shard of devices is restored by exactly one node. Every node restores the system group, whose adjustments
// depend on neither the time nor chance, and the nodes compare a digest of it. docs/formats/peers.md describes the
// formats.
//
// # The last backup
//
// [Tracker] records when the cluster's last complete backup was saved. The time is stored in the system group, so
// it is available on every node and survives restarts (docs/formats/backup.md). Old data may lack the record. Until
// it exists, the time is taken from the audit log.
package backup
