// Package quota counts the bytes that tenants store, and holds them to their quota.
//
//	commit ──▶ meter: which parts of a shard have changed
//	request ─▶ Service.Reserve ─▶ account: last count + what this node has admitted since
//	                                 └─▶ the leader of each shard: meter reads the changed parts
//
// A tenant's bytes are the keys and values of its records, uncompressed and in one replica. The
// counts are in memory only: they are read from the records, so no crash, move or deletion can
// make them drift. A small part of a shard is read while the caller waits. A large one is read
// in the background, and the more seldom the larger it is.
//
// The package never refuses what devices report, and a shard that cannot be counted does not
// stop a request. docs/quotas.md has the rules and their slack.
package quota
