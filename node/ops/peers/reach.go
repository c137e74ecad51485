package peers

import "dormouse/codec/ids"

// ReachesLeader reports whether this node leads a shard of devices, or is connected to the leader of such a shard.
// A node that the cluster has not accepted yet reaches no leader.
func (p *Peers) ReachesLeader() bool {
	return p.ready.Load() && p.reachesLeader(p.mesh.Connected)
}

func (p *Peers) reachesLeader(isConnected func(ids.Node) bool) bool {
	if _, isAccepted := p.engine.Status(ids.System); !isAccepted {
		return false
	}
	for shard := range ids.Shard(p.o.Shards) {
		if leader := p.KnownLeader(shard); leader != 0 && (leader == p.o.Self.ID || isConnected(leader)) {
			return true
		}
	}
	return false
}
