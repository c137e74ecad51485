package app

import (
	"dormouse/cluster/link"
	"dormouse/cluster/provider"
	"dormouse/cluster/shards"
	"dormouse/cluster/stream"
	"dormouse/node/waiting"
)

// measureCluster registers what is between nodes.
func (a *App) measureCluster() {
	a.measureCommands()
	a.measureLink()
	a.measureRoom()
	a.measureMesh()
	a.measureGroups()
}

func (a *App) measureCommands() {
	register(a.metrics.Counter, func() provider.Stats { return a.peers.Actors().Stats() }, []metric[provider.Stats, int64]{
		{"node_commands_total", "Commands sent to other nodes.",
			func(s provider.Stats) int64 { return s.Calls }},
		{"node_commands_served_total", "Commands served for other nodes.",
			func(s provider.Stats) int64 { return s.Served }},
		{"node_commands_repeated_total", "Commands sent to another node again.",
			func(s provider.Stats) int64 { return s.Resent }},
		{"node_commands_met_again_total", "Commands that arrived again.",
			func(s provider.Stats) int64 { return s.Repeats }},
		{"node_commands_lines_lost_total", "Connections for commands that broke.",
			func(s provider.Stats) int64 { return s.LostLines }},
		{"node_commands_peers_refused_total", "Connections for commands that were refused.",
			func(s provider.Stats) int64 { return s.Refused }},
	})
}

func (a *App) measureLink() {
	register(a.metrics.Counter, a.peers.LinkStats, []metric[link.Stats, uint64]{
		{"link_datagrams_sent_total", "Datagrams of devices sent to other nodes.",
			func(s link.Stats) uint64 { return s.Sent }},
		{"link_frames_sent_total", "Frames of datagrams sent to other nodes.",
			func(s link.Stats) uint64 { return s.SentFrames }},
		{"link_sent_bytes_total", "Size of the frames of datagrams sent to other nodes.",
			func(s link.Stats) uint64 { return s.SentBytes }},
		{"link_datagrams_received_total", "Datagrams of devices received from other nodes.",
			func(s link.Stats) uint64 { return s.Received }},
		{"link_frames_received_total", "Frames of datagrams received from other nodes.",
			func(s link.Stats) uint64 { return s.ReceivedFrames }},
		{"link_received_bytes_total", "Size of the frames of datagrams received from other nodes.",
			func(s link.Stats) uint64 { return s.ReceivedBytes }},
	})
	a.metrics.Counter("datagrams_sent_direct_total", "Datagrams to devices that spoke to another node, which has the same address.",
		func() float64 { return float64(a.counts.direct.Load()) })
	for _, why := range link.Drops() {
		a.metrics.CounterOf("link_dropped_total", "Datagrams between nodes, or their frames, that were dropped.", "kind", why.String(),
			func() float64 { return float64(a.peers.LinkStats().Dropped[why]) })
	}
}

func (a *App) measureRoom() {
	a.metrics.Gauge("datagrams_waiting", "Datagrams that wait for a leader of their shard.", func() float64 { return float64(a.room.Stats().Waiting) })
	register(a.metrics.Counter, a.room.Stats, []metric[waiting.Stats, uint64]{
		{"datagrams_held_total", "Datagrams that had to wait for a leader.",
			func(s waiting.Stats) uint64 { return s.Held }},
		{"datagrams_held_left_total", "Datagrams that waited and found a leader.",
			func(s waiting.Stats) uint64 { return s.Released }},
		{"datagrams_held_expired_total", "Datagrams dropped because no leader came in time.",
			func(s waiting.Stats) uint64 { return s.Expired }},
		{"datagrams_held_full_total", "Datagrams dropped because too many waited for a leader.",
			func(s waiting.Stats) uint64 { return s.Full }},
	})
}

func (a *App) measureMesh() {
	a.metrics.Gauge("mesh_peers", "Other nodes.", func() float64 { return float64(a.peers.MeshStats().Peers) })
	a.metrics.Gauge("mesh_peers_reached", "Other nodes that streams lead to.", func() float64 { return float64(a.peers.MeshStats().Reached) })
	register(a.metrics.Counter, a.peers.MeshStats, []metric[stream.Stats, uint64]{
		{"mesh_frames_sent_total", "Frames sent to other nodes over TCP.",
			func(s stream.Stats) uint64 { return s.Sent }},
		{"mesh_sent_bytes_total", "Bytes sent to other nodes over TCP.",
			func(s stream.Stats) uint64 { return s.SentBytes }},
		{"mesh_frames_received_total", "Frames received from other nodes over TCP.",
			func(s stream.Stats) uint64 { return s.Received }},
		{"mesh_received_bytes_total", "Bytes received from other nodes over TCP.",
			func(s stream.Stats) uint64 { return s.ReceivedBytes }},
		{"mesh_frames_dropped_total", "Frames for other nodes that were not sent.",
			func(s stream.Stats) uint64 { return s.DroppedFull + s.DroppedAway + s.DroppedLength + s.DroppedBroken }},
		{"mesh_calls_total", "Calls to other nodes.",
			func(s stream.Stats) uint64 { return s.Calls }},
		{"mesh_calls_failed_total", "Calls to other nodes that failed.",
			func(s stream.Stats) uint64 { return s.CallsFailed }},
		{"mesh_calls_served_total", "Calls served for other nodes.",
			func(s stream.Stats) uint64 { return s.Served }},
		{"mesh_calls_busy_total", "Calls of other nodes refused for lack of room.",
			func(s stream.Stats) uint64 { return s.Busy }},
		{"mesh_connections_broken_total", "Connections to other nodes that broke.",
			func(s stream.Stats) uint64 { return s.Broken }},
		{"mesh_connections_failed_total", "Failed attempts to connect to other nodes.",
			func(s stream.Stats) uint64 { return s.DialFailures }},
		{"mesh_connections_refused_total", "Incoming connections that were refused.",
			func(s stream.Stats) uint64 { return s.RefusedIn }},
		{"mesh_connections_unwanted_total", "Outgoing connections that one side refused.",
			func(s stream.Stats) uint64 { return s.RefusedOut }},
	})
}

func (a *App) measureGroups() {
	register(a.metrics.Counter, a.engine.Stats, []metric[shards.Stats, int64]{
		{"raft_proposals_total", "Proposals committed.",
			func(s shards.Stats) int64 { return s.Proposals }},
		{"raft_proposals_failed_total", "Proposals refused by the store or lost with a leadership.",
			func(s shards.Stats) int64 { return s.Failed }},
		{"raft_proposals_busy_total", "Proposals refused because too many waited.",
			func(s shards.Stats) int64 { return s.Busy }},
		{"raft_rounds_total", "Synced writes of the raft groups.",
			func(s shards.Stats) int64 { return s.Rounds }},
		{"raft_states_installed_total", "Snapshots of shards taken over from other nodes.",
			func(s shards.Stats) int64 { return s.Installed }},
		{"raft_states_copied_bytes_total", "Bytes of snapshots copied from other nodes.",
			func(s shards.Stats) int64 { return s.Copied }},
		{"raft_states_kept_bytes_total", "Bytes of snapshots that this node had already.",
			func(s shards.Stats) int64 { return s.Kept }},
	})
}
