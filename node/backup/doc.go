// Package backup copies all shards of a running cluster into an archive, and makes the data
// of a new cluster's first node out of one.
//
//	Service.Take ─ open ─▶ the leader of each shard: read barrier, snapshot of its store
//	             ─ list ─▶ cuts the snapshot into chunks and tells their IDs
//	             ─ read ─▶ packs the chunks that the client lacks ─▶ archive.Writer
//
//	Restore: archive ─▶ empty store ─▶ adjust what must not be used as it was
//
// A backup has everything that was acknowledged before it began. Each shard is of one
// moment; the moments of different shards are close together, but not the same.
//
// The cluster lived on after the backup, and devices remember that. Restore therefore
// skips DTLS sequence numbers and ends operations that may have run
// (docs/decisions/backup.md).
package backup
