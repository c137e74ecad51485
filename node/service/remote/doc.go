// Package remote reads the shards that other nodes lead, and takes sessions and signposts to
// them, by the door of node/core/owner.
//
//	State       Get, Scan, Find  own shard: barrier, then the local store; else a call to the owner, who does the same
//	            Select           own shard: node/service/fleet over the local store; else a call to the owner, who does the same
//	            RunTasks         combines the gets and scans of the items of a list into one call for each node
//	Establish, RemoteSign        sessions and signposts of handshakes and endpoints here whose shard is elsewhere
//
// A read sees every change that was answered before it began, on whatever node.
package remote
