// Package system reads and changes the records of the system group, the Raft group that every node
// has a copy of. It holds users, tenants, the audit logs, and what tenants define.
//
// Reads use this node's copy. A change is a Method, which runs on the group's leader. There it takes
// a Turn, a transaction that runs alone and writes an entry to a tenant's audit log. Before the
// Method returns, it waits for the change to reach the calling node.
//
//	Method.Call ─▶ node/owner ─▶ Group.Turn: read, decide, write, Note ─▶ committed ─▶ Mark ─▶ Await
//
// To store a new type of definition, declare a Kind with its record type, a function that validates
// a record, and the permission for changes. The Kind provides Put, Remove, Get and List.
package system
