// Package repair finds damage in a node's stored data, and repairs it from the intact replicas on other nodes.
//
// # Finding damage
//
// The [Scrubber] finds damage in data that nobody reads. Once a week, and whenever an operator asks, each node
// verifies the checksums of all its files, and the leader of each shard compares the shard's replicas. A scrub
// itself repairs nothing: the store remembers damage, and a replica that differs is marked as diverged.
//
// There is no coordinator. Each node records what it has checked and when, and works while something is due. A
// request is a number that all nodes are told, and it is complete when every result carries that number.
//
// # Repairing a running member
//
// The [Healer] cuts the damaged part out of the store, and then lets each affected replica fetch what differs from
// its leader's. Nothing is cut out until every affected shard has an intact leader on another node.
// [SelfRepair] decides when the Healer runs, and when the node stops for a rebuild.
//
// # Rebuilding a member
//
// A member whose store is damaged can also start again empty, and copy its shards from the other nodes.
// [DecideRebuild] decides whether it may, and [RebuildPhase] names the steps:
//
//	damage ─▶ the system group permits ─▶ Moving ─▶ Joining ─▶ Copying ─▶ the damaged files are deleted
//
// The node has forgotten its Raft votes, so it returns under a new ID, like a node that is started with --replace.
// Each phase is recorded outside the store before it begins, and can be repeated after a crash.
package repair
