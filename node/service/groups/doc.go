// Package groups models device groups and the other parent-child relations between managed objects. It defines
// their records and computes results from them, while node/service/fleet decides which records are written, and in
// which order.
//
// # Stored relations
//
// Each relation is stored as two [Link] records:
//
//	shard of the child   child  ─ assetParents ─▶ parent   this is the relation
//	shard of the parent  parent ─ childAssets  ─▶ child    where to look for it
//
// The child's record is authoritative: it decides which objects are in a group, which objects are roots, and
// whether a new relation would form a cycle. The parent's record only serves to find the children, and may name an
// object that is no longer a child. It is written before the child's record and removed after it, so it never
// misses a child. Both records carry the same [Stamp], so that a delayed removal cannot delete a later relation
// between the same objects.
//
// # Groups in search filters
//
// [Tree.Match] decides which groups a name, a path or a pattern refers to. [Tree.Bind] records them when a filter is stored,
// and [Tree.Resolve] finds the groups of a search, whether it is bound or not. [Tree.Show] gives a stored filter the current
// names. [Tree.Keep] and [Tree.CheckChange] keep a selection intact when a group changes. These functions are pure, and
// package selections applies them to everything that is stored.
//
// # The table of groups
//
// A [Table] shows the tree of a tenant's groups, and for each group the number of its devices by state and of their
// open alarms by severity. A group's counts include its subgroups, and include each device once, even if the device
// is in several of those subgroups. Package fleet feeds a [Counter] with the devices of each shard.
package groups
