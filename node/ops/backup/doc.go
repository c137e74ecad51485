// Package backup copies all shards of a running cluster into an archive, and restores an archive into
// the data directory of a new cluster's first node, or in parts into those of all its nodes.
//
//	Service.Take ─ open ─▶ the leader of each shard: read barrier, snapshot of its store
//	             ─ list ─▶ splits the snapshot into chunks and returns their IDs; the catalog has those of unchanged history
//	             ─ read ─▶ packs the chunks that the client lacks ─▶ archive.Writer
//
//	Restore: archive ─▶ empty store ─▶ adjust the records that cannot be reused unchanged
//
// A backup contains everything that was acknowledged before the backup began. Each shard is a
// consistent snapshot. The snapshots of different shards are taken close together, but not at the same
// moment.
//
// The original cluster kept running after the backup, and the devices remember that later state.
// Restore therefore skips DTLS sequence numbers, and fails operations that may already have run
// (docs/decisions/backup.md).
package backup
