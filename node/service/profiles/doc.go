// Package profiles stores settings profiles, which are named sets of resource values that devices are compared with
// or should have. A [Store] keeps them as records of the system group, so every node has a copy and every change
// appears in the audit log.
//
// # Revisions
//
// [Revisions] stores snapshots of the values that a profile had when it was assigned to a campaign or a device. A
// revision never changes, so editing or deleting a profile does not affect any device.
//
// Revisions are also in the system group, and are deleted with their tenant. Each device stores a copy of its own
// revision. Only campaigns therefore depend on the stored revisions, and revisions that no campaign needs may be
// deleted.
package profiles
