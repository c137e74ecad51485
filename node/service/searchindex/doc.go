// Package searchindex keeps the in-memory index with which a node searches and sorts the devices of its shards. It
// does not deal with query execution, other nodes or HTTP.
//
// # Tables
//
// The [Roster] holds a compact [Table] of the searchable attributes for each shard on this node. A table stays in
// memory only while it is being queried.
//
//	Keep, or the first query ── the shard's registrations ──▶ Table     about 90 bytes per device
//	a commit ── changed registrations ──▶ their rows are reloaded before the next query
//	a commit ── changed queues and open alarms ──▶ their statuses are reloaded before the next query
//	a second to a minute later ── contact records ──▶ states and next check-ins
//	a list sorted by a resource ── last known values ──▶ ValueColumn, updated by commits
//	a list sorted or filtered by lastUpdated ── registrations and contact records ──▶ Times, updated by commits
//	a query for a group by its name ── objects that are not devices ──▶ hashes of their names, updated by commits
//	no query for some minutes ──▶ the table is saved to a file, which the next query loads
//
// A table reflects at least everything that was committed before it was requested, including names and group
// memberships that have just changed. The exception is device states, which are as of Table.AsOf. So are queues and
// alarms, but only if those of thousands of devices change between two queries. An LwM2M Update
// causes no reads or writes for the roster.
//
// # Loose matching
//
// [LooseMatcher] matches and ranks devices by a text that a person remembers or reads from a label, such as a
// street or the last digits of a serial number. Unlike a search filter, it looks anywhere in a device's name,
// endpoint name, serial number and attributes, and it treats ß as ss. It only suggests devices, and never selects
// them for an action. It needs no index of its own.
package searchindex
