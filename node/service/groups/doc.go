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
package groups
