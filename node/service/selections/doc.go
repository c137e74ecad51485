// Package selections is the registry of everything that stores a selection of devices (docs/search.md).
//
// A feature declares its [Use] once. It gets a [Binder] from that declaration, which binds the names in a filter when the
// feature saves it, and shows the filter with the current names. Everything else iterates over the declarations: the checks
// before a group is renamed, moved or removed, the warnings of package coverage, the findings of `dormouse doctor`, and the
// task that keeps the subgroups of per-message selections current.
//
// No change of a group or a device edits the text of a selection. A group is found by its identity, and a replacement is
// followed through the line that the new device stores.
//
// Bindings are stored from format level 9 on. Below that level, names are looked up each time, so the registry rejects a
// rename or a move that a selection would have to follow.
//
// Tenants are named in their stored form (see access.Stored).
package selections
