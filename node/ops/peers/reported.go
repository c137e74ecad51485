package peers

import (
	"slices"

	"dormouse/codec/ids"
)

// KnownLeader returns the running node that leads a shard, or 0 if none is known. Unlike Owner, which finds the
// best destination for a request, it never falls back on the planned leader or a former leader.
func (p *Peers) KnownLeader(shard ids.Shard) ids.Node {
	s, _ := p.engine.Status(shard)
	p.mu.Lock()
	defer p.mu.Unlock()
	switch announced := p.leads[shard]; {
	case s.Leads, s.Leader == p.o.Self.ID:
		return p.o.Self.ID
	case s.Term > announced.term && p.isThere(s.Leader): // the announcement is on its way
		return s.Leader
	case s.Term <= announced.term && !announced.over && p.isThere(announced.node):
		return announced.node
	}
	return 0
}

// ReportedShards returns the shards that this node's metrics describe, without asking other nodes. Each shard is
// reported by its leader, and the shards without a leader are reported by the running member with the lowest ID.
// A sum over nodes that can reach each other therefore counts every shard once.
func (p *Peers) ReportedShards() ([]ShardView, error) {
	nodes, err := p.Nodes()
	topology := p.place.topology.Load()
	if err != nil || topology == nil {
		return nil, err
	}
	self := p.o.Self.ID
	isLowest := !slices.ContainsFunc(nodes, func(n NodeView) bool {
		return n.Alive && !n.Stranger && n.ID < self
	})
	var views []ShardView
	for _, shard := range p.o.Shards.All() {
		if leader := p.KnownLeader(shard); leader == self || leader == 0 && isLowest {
			s, _ := p.engine.Status(shard)
			s.Shard = shard
			s.Leader = leader
			views = append(views, ShardView{Status: s, Wanted: topology.Of(shard)})
		}
	}
	return views, nil
}
