// Package quota enforces each tenant's limits on stored bytes, devices and unfinished operations.
//
// # Storage
//
// [Service] counts the bytes that each tenant stores.
//
//	commit ──▶ meter: which parts of a shard have changed
//	request ─▶ Service.Reserve ─▶ account: last count + what this node has admitted since
//	                                 └─▶ the leader of each shard: meter reads the changed parts
//
// A tenant's usage is the uncompressed size of the keys and values of its records, in one replica. The
// counts are kept only in memory and are computed from the records, so no crash, move or deletion can
// make them drift. The records of a shard are counted in parts, one for each kind of data. A small part
// is read while the caller waits. A large part is read in the background, and the larger it is, the
// less often.
//
// The service never rejects data that devices report, and a shard that cannot be counted does not block
// a request. docs/data.md describes the rules and their tolerances.
//
// # Devices and operations
//
// [Counts] limits the number of a tenant's devices, and of its unfinished operations.
package quota
