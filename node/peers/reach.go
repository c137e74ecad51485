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
		if leader, known := p.activeLeader(shard); known && (leader == p.o.Self.ID || isConnected(leader)) {
			return true
		}
	}
	return false
}

// activeLeader returns the leader of a shard. Unlike Owner, it never guesses from the topology. It also ignores a
// leader that is down or has resigned, because a replica without a vote remembers its last leader forever.
func (p *Peers) activeLeader(shard ids.Shard) (leader ids.Node, known bool) {
	s, here := p.engine.Status(shard)
	if here && s.Leader == p.o.Self.ID {
		return s.Leader, true
	}
	p.mu.Lock()
	defer p.mu.Unlock()
	announced := p.leads[shard]
	if here && s.Term > announced.term {
		return s.Leader, p.isThere(s.Leader)
	}
	return announced.node, !announced.over && p.isThere(announced.node)
}
