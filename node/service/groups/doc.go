// Package groups is which managed objects belong together, as shards keep it.
//
//	shard of the child   child  ─ assetParents ─▶ parent   this is the relation
//	shard of the parent  parent ─ childAssets  ─▶ child    where to look for it
//
// An object knows its parents: they decide who is in a group, who is a root, and what
// would be a circle. The parent's side only finds its children, and may name one that
// is none any more. It is written before the child's and removed after it, so that it
// names all there are; a stamp that both sides have tells a relation from one that was
// there before, so that whoever comes late removes nothing of another's.
//
// It makes keys and reads records. Who writes them, and in which order, is node/service/fleet.
//
// The code in names*.go decides which device groups a search filter refers to, and keeps the selections of stored
// filters intact when groups change. Searches, bulk operations, campaigns, alarm rules, decoders and reports all
// resolve their groups with [Tree.Match]. The package only computes: node/service/fleet reads and changes the groups, and
// each service stores its own filters.
//
// The code in table*.go computes the table of a tenant's device groups: the tree of groups, and for each group the
// number of its devices by state and of their open alarms by severity. A group's counts include its subgroups, and
// include each device once, even if the device is in several of those subgroups.
//
// The package does no I/O. Package node/service/fleet reads the groups, and feeds a Counter with the devices of each shard.
package groups
