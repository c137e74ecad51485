package placement

import (
	"cmp"
	"slices"
	"time"

	"dormouse/cluster/ring"
	"dormouse/cluster/shards"
	"dormouse/codec/ids"
)

const (
	// standbyAfter is how long a node is down before its leaderships are shared evenly among the other nodes.
	standbyAfter = 5 * time.Second
	// maxElapsed limits the time that one round adds to an outage, because a leader that was paused saw nothing.
	maxElapsed = 2 * time.Second
)

// Facts is the input of one round of planning.
type Facts struct {
	Cluster
	System   shards.Status // of the system group, which the planning node leads
	Topology ring.Topology // before the first plan, its version is 0 and its shards have no holders
	Survey   *Survey       // needed only while a node is lost; nil if there is no recent one

	Elapsed     time.Duration // since the previous round, by a monotonic clock
	RepairAfter time.Duration // 0 if repair is off
}

// Planner holds what the leader of the system group remembers between rounds. The zero value is ready for use.
type Planner struct {
	term    uint64
	downFor map[ids.Node]time.Duration
}

// Plan returns the topology and the outages that should be in force. The caller stores them together if they differ
// from those in f. A topology that differs has the next version. The errors are those of ring.Replan.
func (p *Planner) Plan(f Facts) (ring.Topology, Outages, error) {
	if len(f.Members) == 0 {
		return f.Topology, f.Outages, nil
	}
	f.Members = f.withZonesInForce()
	hadLost := f.Outages.HasLost()
	p.countDowntime(f)
	f.Outages = p.nextOutages(f)
	isRepairing := f.Outages.HasLost()
	if isRepairing && f.Survey == nil {
		return f.Topology, f.Outages, nil
	}
	next := f.Topology
	nodes := p.topologyNodes(f)
	if needsNewShares(next.Nodes, nodes) || hadLost && !isRepairing {
		var err error
		// Lost nodes get a share too, so that their zones count. Repair leaves that share where it is now.
		if next, err = ring.Replan(next, nodes); err != nil {
			return ring.Topology{}, nil, err
		}
	}
	next.Nodes = nodes
	if isRepairing {
		next.Shards = planRepair(f, next)
	}
	if slices.Equal(next.Nodes, f.Topology.Nodes) && slices.EqualFunc(next.Shards, f.Topology.Shards, slices.Equal) {
		return f.Topology, f.Outages, nil
	}
	next.Version = f.Topology.Version + 1
	return ring.BalanceLeaders(next), f.Outages, nil
}

// withZonesInForce returns the members with the zones by which shards are placed. While only some nodes have a zone,
// changes of zones do not count yet. Otherwise the first node to get one would receive a replica of every shard.
func (f Facts) withZonesInForce() []Member {
	staying := f.staying()
	if zoned := count(staying, func(m Member) bool { return m.Zone != "" }); zoned == 0 || zoned == len(staying) {
		return f.Members
	}
	usesZones := slices.ContainsFunc(f.Topology.Nodes, func(n ring.Node) bool { return n.Zone != "" })
	members := slices.Clone(f.Members)
	for i, m := range members {
		if before, isKnown := f.Topology.Node(m.ID); isKnown || !usesZones {
			members[i].Zone = before.Zone
		}
	}
	return members
}

// countDowntime advances the time for which each member has been down. A new leader continues from the stored time.
func (p *Planner) countDowntime(f Facts) {
	downFor := map[ids.Node]time.Duration{}
	for _, m := range f.Members {
		switch before, wasDown := p.downFor[m.ID]; {
		case m.Up:
		case wasDown && p.term == f.System.Term:
			downFor[m.ID] = before + min(f.Elapsed, maxElapsed)
		default:
			downFor[m.ID] = f.Outages[m.ID].DownFor
		}
	}
	p.term = f.System.Term
	p.downFor = downFor
}

// nextOutages returns the outages to store. Their times advance in steps, so that few rounds cause a write.
func (p *Planner) nextOutages(f Facts) Outages {
	next := Outages{}
	step := min(max(f.RepairAfter/10, time.Second), time.Minute).Truncate(time.Second)
	for _, m := range f.Members {
		switch downFor := p.downFor[m.ID]; {
		case f.isLost(m.ID) && !m.Settled:
			next[m.ID] = f.Outages[m.ID]
		case f.RepairAfter == 0:
		case downFor >= f.RepairAfter:
			held := count(f.Topology.Shards, func(h ring.Holders) bool { return slices.Contains(h, m.ID) })
			votes := count(f.System.Voters, func(id ids.Node) bool { return id == m.ID })
			next[m.ID] = Outage{DownFor: downFor.Truncate(time.Second), Lost: true, Remaining: held + votes}
		case downFor >= step:
			next[m.ID] = Outage{DownFor: downFor.Truncate(step)}
		}
	}
	return next
}

// topologyNodes returns the members as the topology lists them. A node that is absent is put on standby.
func (p *Planner) topologyNodes(f Facts) (nodes []ring.Node) {
	for _, m := range f.Members {
		before, _ := f.Topology.Node(m.ID)
		isAbsent := f.isLost(m.ID) || !m.Up && (before.Standby || p.downFor[m.ID] >= standbyAfter)
		nodes = append(nodes, ring.Node{ID: m.ID, Zone: m.Zone, Weight: cmp.Or(m.Weight, 1), Draining: m.Draining, Standby: isAbsent})
	}
	return nodes
}

// needsNewShares reports whether the nodes have changed in any other way than that some of them went on standby.
func needsNewShares(before, now []ring.Node) bool {
	return !slices.EqualFunc(before, now, func(was, is ring.Node) bool {
		was.Standby = was.Standby || is.Standby
		return was == is
	})
}
