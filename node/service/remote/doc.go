// Package remote lets a node read shards that other nodes lead, and pass DTLS sessions and routing entries
// (signposts) to their leaders. Its calls go through the request router of node/core/owner.
//
//	State       Get, Scan, Find  own shard: barrier, then the local store; else a call to the owner, who does the same
//	            Select           own shard: node/service/fleet over the local store; else a call to the owner, who does the same
//	            RunTasks         combines the gets and scans of the items of a list into one call for each node
//	Establish, RemoteSign        sessions and signposts of handshakes and endpoints here whose shard is elsewhere
//
// A read sees every change that was confirmed, on any node, before the read began.
package remote
