// Package retention decides how long a tenant keeps the data that its devices report and its finished operations.
//
// # Rules
//
// [Service] stores the retention rules, and derives from them which data is still visible (telemetry.Kept). Data
// that matches no rule of its tenant is kept for 400 days. The rules are records of the system group, so every node
// has a copy. Each node reads them again every few seconds.
//
// # Deleting operations
//
// [OperationExpiry] deletes finished operations whose retention period has passed.
//
// A shard stores the operations of all tenants in the order of their creation. For each retention period in use, a
// stored cursor marks the last operation that was examined after reaching that age. A pass thus reads only the
// operations that have reached such an age since the previous pass, and not those that are kept longer. An
// operation that is old enough, but has ended too recently or is still needed, goes on a list that each pass
// examines again.
//
// The cursors start over when a rule changes. They also start over every 30 days, to find the old operations of
// devices that have moved to a tenant with a shorter period. docs/formats/list-indexes.md describes the records.
package retention
