// Package restoreparts forms a cluster from nodes that have each restored one part of a backup.
//
//	dormouse restore --part 2/3 ─▶ the system group, the shards 1, 4, 7 … and a Record, but no Raft groups
//	each node, before it serves ── report ──▶ the node with part 1, which waits until all parts are there and match
//	                            ◀─ founding ─ the members and the first topology
//	each node creates the Raft groups of its shards, and starts; ordinary transfers make the other replicas
//
// Each shard of devices is restored by exactly one node. Every node restores the system group, whose
// adjustments depend on neither the time nor chance, and the nodes compare a digest of it.
// docs/decisions/backup.md gives the reasons, and docs/formats/peers.md the formats.
package restoreparts
