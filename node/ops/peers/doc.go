// Package peers makes a node a member of a cluster. [Peers] knows the other nodes, how to reach them and which of
// them leads each shard, and it moves shards to the nodes that the topology assigns them to. It does not look into
// requests or datagrams; node/app connects it to the code that does.
//
//	gossip (cluster/members) ──▶ who is there ──▶ peers of the mesh and of the link
//	mesh (cluster/stream)    ──▶ frames of the engine (cluster/shards), leads, states
//	protoactor (cluster/provider) ──▶ commands
//	link (cluster/link)      ──▶ datagrams of devices
//
//	leader of ids.System: node records ──placement.Planner──▶ topology, agreed like every other record
//	leader of a shard:    group as it is ──placement.Cluster.Moves──▶ one change at a time
//
// # Membership
//
// Gossip only tells which nodes are running, and at which addresses. Everything that the nodes must agree on is in
// the system group, whose state every node holds. A node is in the topology from its first hello until it is
// removed. A node that fails keeps its replicas for Options.RepairAfter, because its data is likely to come back.
//
// [Alone] and [Among] present the nodes and shards to the API, and [Transfers] reports how far the copying of
// replicas has come.
//
// The [MemberRecorder] keeps a list of the other nodes outside the store, so that a node that has lost its store can
// find its cluster.
//
// # The format level
//
// [Formats] is this node's view of the cluster-wide data format version (codec/format). The agreed level is stored
// in the system group, and a node writes at that level as soon as it has the record. The level never falls, and the
// [Upgrader] decides when it rises.
//
// Data below format.LowestInForce is used at that level, even before its record says so (formats_migration.go).
package peers
