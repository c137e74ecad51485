// Package profiles stores device profiles (compare.Profile), the reference values with which devices
// are compared.
//
// Profiles are records of the system group, so every node has a copy and every change appears in the
// audit log.
//
// The code in revisions.go stores revisions of settings profiles: snapshots of the values that a profile had
// when it was assigned to a campaign or a device. A revision never changes, so editing or deleting a
// profile does not affect any device.
//
// Revisions are stored in the system group, which is replicated to all nodes, and are deleted with
// their tenant. Each device stores a copy of its own revision. Only campaigns therefore depend on the
// stored revisions, and revisions that no campaign needs may be deleted.
package profiles
