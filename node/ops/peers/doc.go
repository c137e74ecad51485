// Package peers makes a node one of many: it knows the other nodes and how to
// reach them, which of them leads a shard, and moves shards to where the topology
// wants them.
//
//	gossip (cluster/members) ──▶ who is there ──▶ peers of the mesh and of the link
//	mesh (cluster/stream)    ──▶ frames of the engine (cluster/shards), leads, states
//	protoactor (cluster/provider) ──▶ commands
//	link (cluster/link)      ──▶ datagrams of devices
//
//	leader of ids.System: node records ──placement.Planner──▶ topology, agreed like every other record
//	leader of a shard:    group as it is ──placement.Cluster.Moves──▶ one change at a time
//
// Gossip says who is there and where, and nothing more: what is agreed lies in the
// system group, whose state every node has. A node is in the topology from its
// first hello until it is removed; one that fails keeps its replicas for
// Options.RepairAfter, because its data is likely to come back.
//
// It does not look into requests or datagrams; node/app joins it to what does.
//
// The code in formats*.go is the format level of a cluster (codec/format) as one of its
// nodes knows it: what all agreed on lies in the system group, and every node writes
// at that level from the moment at which it has it. The level rises and never falls.
//
// It does not decide when: that is for whoever proposes Raise.
//
// Data below format.LowestInForce is used at that level, even before its record says so (migration.go).
package peers
