// Package system reads and changes the records of the system group, which is the Raft group that is
// replicated to every node. The group stores users, tenants, audit logs and the tenants' definitions, such as
// decoders.
//
// Reads use this node's replica. A change takes these steps:
//
//   - [Method.Call] routes the change to the group's leader, through node/core/owner.
//   - On the leader, [Group.Turn] runs the change as a transaction while no other transaction runs. The
//     transaction also writes an entry to a tenant's audit log ([Change.Note]).
//   - After the commit, the caller receives a position in the audit log ([Mark]), and waits until its own
//     replica has reached that position ([Group.Await]).
//
// To store a new type of definition, declare a [Kind] with its record type, a function that validates a
// record, and the permission required for changes. The Kind provides Put, Remove, Get, Find and List.
// It also declares what a restore does with the records, and which of their fields are encrypted. A [Cache] holds
// what a service derives from its definitions. Package node/service/definitions adds routes and configuration files.
package system
