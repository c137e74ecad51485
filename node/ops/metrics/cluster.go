package metrics

import (
	"dormouse/cluster/link"
	"dormouse/cluster/provider"
	"dormouse/cluster/shards"
	"dormouse/cluster/stream"
	"dormouse/node/ops/peers"
	"dormouse/node/transport/route"
)

// MeasureCluster registers the metrics of the traffic between the nodes of a cluster.
func (r *Registry) MeasureCluster(p *peers.Peers, room *route.Room, engine *shards.Engine) {
	r.measureCommands(p)
	r.measureLink(p)
	r.measureRoom(room)
	r.measureMesh(p)
	r.measureGroups(engine)
}

func (r *Registry) measureCommands(p *peers.Peers) {
	Register(r.Counter, func() provider.Stats { return p.Actors().Stats() }, []Stat[provider.Stats, int64]{
		{"node_commands_total", "Commands sent to other nodes.",
			func(s provider.Stats) int64 { return s.Calls }},
		{"node_commands_served_total", "Commands processed for other nodes.",
			func(s provider.Stats) int64 { return s.Served }},
		{"node_commands_repeated_total", "Commands that were resent to another node.",
			func(s provider.Stats) int64 { return s.Resent }},
		{"node_commands_met_again_total", "Duplicate commands received from other nodes.",
			func(s provider.Stats) int64 { return s.Repeats }},
		{"node_commands_lines_lost_total", "Command connections between nodes that were lost.",
			func(s provider.Stats) int64 { return s.LostLines }},
		{"node_commands_peers_refused_total", "Command connections between nodes that were rejected.",
			func(s provider.Stats) int64 { return s.Refused }},
	})
}

func (r *Registry) measureLink(p *peers.Peers) {
	Register(r.Counter, p.LinkStats, []Stat[link.Stats, uint64]{
		{"link_datagrams_sent_total", "Datagrams from or to devices, and routing hints, forwarded to other nodes.",
			func(s link.Stats) uint64 { return s.Sent }},
		{"link_frames_sent_total", "Frames with device datagrams sent to other nodes.",
			func(s link.Stats) uint64 { return s.SentFrames }},
		{"link_sent_bytes_total", "Bytes sent to other nodes in frames with device datagrams.",
			func(s link.Stats) uint64 { return s.SentBytes }},
		{"link_datagrams_received_total", "Datagrams from or to devices, and routing hints, received from other nodes.",
			func(s link.Stats) uint64 { return s.Received }},
		{"link_frames_received_total", "Frames with device datagrams received from other nodes.",
			func(s link.Stats) uint64 { return s.ReceivedFrames }},
		{"link_received_bytes_total", "Bytes received from other nodes in frames with device datagrams.",
			func(s link.Stats) uint64 { return s.ReceivedBytes }},
	})
	for _, why := range link.Drops() {
		r.CounterOf("link_dropped_total", "Datagrams or frames that were dropped between nodes, by reason.", "kind", why.String(),
			func() float64 { return float64(p.LinkStats().Dropped[why]) })
	}
}

func (r *Registry) measureRoom(room *route.Room) {
	r.Gauge("datagrams_waiting", "Datagrams that are waiting until their shard has a leader.", func() float64 { return float64(room.Stats().Waiting) })
	Register(r.Counter, room.Stats, []Stat[route.RoomStats, uint64]{
		{"datagrams_held_total", "Datagrams that had to wait because their shard had no leader.",
			func(s route.RoomStats) uint64 { return s.Held }},
		{"datagrams_held_left_total", "Waiting datagrams that were delivered after their shard got a leader.",
			func(s route.RoomStats) uint64 { return s.Released }},
		{"datagrams_held_expired_total", "Datagrams dropped because their shard did not get a leader in time.",
			func(s route.RoomStats) uint64 { return s.Expired }},
		{"datagrams_held_full_total", "Datagrams dropped because too many were already waiting for a shard leader.",
			func(s route.RoomStats) uint64 { return s.Full }},
	})
}

func (r *Registry) measureMesh(p *peers.Peers) {
	r.Gauge("mesh_peers", "Number of other nodes that this node knows.", func() float64 { return float64(p.MeshStats().Peers) })
	r.Gauge("mesh_peers_reached", "Number of other nodes to which this node is connected.", func() float64 { return float64(p.MeshStats().Reached) })
	Register(r.Counter, p.MeshStats, []Stat[stream.Stats, uint64]{
		{"mesh_frames_sent_total", "Frames sent to other nodes over TCP.",
			func(s stream.Stats) uint64 { return s.Sent }},
		{"mesh_sent_bytes_total", "Bytes of Raft messages, shard snapshots and calls sent to other nodes. Commands use other connections, and are not counted.",
			func(s stream.Stats) uint64 { return s.SentBytes + s.CallBytesSent }},
		{"mesh_frames_received_total", "Frames received from other nodes over TCP.",
			func(s stream.Stats) uint64 { return s.Received }},
		{"mesh_received_bytes_total", "Bytes of Raft messages, shard snapshots and calls received from other nodes. Commands use other connections, and are not counted.",
			func(s stream.Stats) uint64 { return s.ReceivedBytes + s.CallBytesReceived }},
		{"mesh_frames_dropped_total", "Frames for other nodes that were dropped instead of sent.",
			func(s stream.Stats) uint64 { return s.DroppedFull + s.DroppedAway + s.DroppedLength + s.DroppedBroken }},
		{"mesh_calls_total", "Calls to other nodes for membership, shard status and snapshots. Commands are counted separately.",
			func(s stream.Stats) uint64 { return s.Calls }},
		{"mesh_calls_failed_total", "Calls to other nodes that failed.",
			func(s stream.Stats) uint64 { return s.CallsFailed }},
		{"mesh_calls_served_total", "Calls processed for other nodes.",
			func(s stream.Stats) uint64 { return s.Served }},
		{"mesh_calls_busy_total", "Calls from other nodes that were rejected because too many calls were in progress.",
			func(s stream.Stats) uint64 { return s.Busy }},
		{"mesh_connections_broken_total", "Connections to other nodes that were lost or closed.",
			func(s stream.Stats) uint64 { return s.Broken }},
		{"mesh_connections_failed_total", "Failed attempts to connect to other nodes.",
			func(s stream.Stats) uint64 { return s.DialFailures }},
		{"mesh_connections_refused_total", "Incoming cluster connections that were rejected, or that ended during the handshake.",
			func(s stream.Stats) uint64 { return s.RefusedIn }},
		{"mesh_connections_unwanted_total", "Outgoing cluster connections that either side rejected.",
			func(s stream.Stats) uint64 { return s.RefusedOut }},
	})
}

func (r *Registry) measureGroups(engine *shards.Engine) {
	Register(r.Counter, engine.Stats, []Stat[shards.Stats, int64]{
		{"raft_proposals_total", "Raft proposals that this node completed as a leader, including those with nothing to write.",
			func(s shards.Stats) int64 { return s.Proposals }},
		{"raft_proposals_failed_total", "Raft proposals that the store rejected, that reached a node other than the leader, or whose outcome a leader change left unknown.",
			func(s shards.Stats) int64 { return s.Failed }},
		{"raft_proposals_busy_total", "Raft proposals rejected because too many were pending.",
			func(s shards.Stats) int64 { return s.Busy }},
		{"raft_rounds_total", "Writes of the Raft groups that were synced to disk.",
			func(s shards.Stats) int64 { return s.Rounds }},
		{"raft_entries_total", "Raft log entries that this node created as a leader. Several proposals can share one entry.",
			func(s shards.Stats) int64 { return s.Entries }},
		{"raft_messages_sent_total", "Raft messages sent to other nodes, including heartbeats.",
			func(s shards.Stats) int64 { return s.Messages }},
		{"raft_states_installed_total", "Shard snapshots received from other nodes and installed.",
			func(s shards.Stats) int64 { return s.Installed }},
		{"raft_states_copied_bytes_total", "Bytes of snapshots copied from other nodes.",
			func(s shards.Stats) int64 { return s.Copied }},
		{"raft_states_kept_bytes_total", "Bytes of shard snapshots that were not copied because this node already had them.",
			func(s shards.Stats) int64 { return s.Kept }},
		{"raft_states_sent_bytes_total", "Bytes of shard snapshots, and of their digests, sent to other nodes.",
			func(s shards.Stats) int64 { return s.Served }},
	})
	Register(r.Gauge, engine.Stats, []Stat[shards.Stats, int64]{
		{"raft_log_retained_bytes", "Uncompressed size of the Raft log that is kept on disk for absent or lagging replicas.",
			func(s shards.Stats) int64 { return s.Retained }},
	})
}
