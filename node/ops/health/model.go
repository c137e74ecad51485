package health

import (
	"slices"
	"time"

	"dormouse/codec/ids"
)

// Model holds the reports of the running members. It is immutable.
type Model struct {
	// Reports has an empty report for a node that has sent none.
	Reports map[ids.Node]Report

	// Absent lists the members that are down and had differing replicas, with only these replicas.
	Absent []Report

	members  int      // including those that are down
	troubles partners // between which any channel is broken
	cuts     partners // which cannot replicate with each other
	yielding map[ids.Node]bool
}

// NewModel combines the reports of the running nodes in a cluster of so many members.
func NewModel(members int, reports ...Report) Model {
	m := Model{Reports: map[ids.Node]Report{}, members: members, troubles: partners{}, cuts: partners{}}
	for _, r := range reports {
		m.Reports[r.Node] = r
	}
	for _, r := range reports {
		for _, b := range m.BrokenChannels(r.Node) {
			m.troubles.add(r.Node, b.To)
			if b.Channel == Raft {
				m.cuts.add(r.Node, b.To)
			}
		}
	}
	m.yielding = m.chooseYielding()
	return m
}

// HasDiverged reports whether a node's replica of a shard differs from the others, even if the node is down.
func (m Model) HasDiverged(id ids.Node, shard ids.Shard) bool {
	return m.Reports[id].HasDiverged(shard) || slices.ContainsFunc(m.Absent, func(r Report) bool { return r.Node == id && r.HasDiverged(shard) })
}

// Disputed returns the shards whose replicas differ without a majority. Each of their replicas may be the only right one.
func (m Model) Disputed() (shards []ids.Shard) {
	for _, r := range m.Reports {
		shards = append(shards, r.Disputed...)
	}
	return shards
}

func (m Model) isRunning(id ids.Node) bool {
	_, found := m.Reports[id]
	return found
}

func (m Model) count(matches func(Report) bool) (n int) {
	for _, r := range m.Reports {
		if matches(r) {
			n++
		}
	}
	return n
}

// UsualLatency returns the upper median of the disk latencies of the other nodes, or 0 if none is known.
func (m Model) UsualLatency(except ids.Node) time.Duration {
	var latencies []time.Duration
	for id, r := range m.Reports {
		if id != except && r.Latency > 0 {
			latencies = append(latencies, r.Latency)
		}
	}
	if len(latencies) == 0 {
		return 0
	}
	slices.Sort(latencies)
	return latencies[len(latencies)/2]
}

// Each handicap outweighs all those before it together.
const (
	slowHandicap     = 1
	cutHandicap      = 2 // for each node that is cut off
	yieldingHandicap = 1 << 9
	damageHandicap   = 1 << 10
	shardHandicap    = 1 << 11
	fullHandicap     = 1 << 12
	failureHandicap  = 1 << 13
	divergedHandicap = 1 << 14
)

// Handicap says how unfit a node is to lead a shard. It is 0 for a healthy node.
//
// Both ends of a broken link have a handicap. The shards then go to nodes that everybody reaches, so both ends can
// stay in service, and their replicas stay current.
func (m Model) Handicap(id ids.Node, shard ids.Shard) int {
	r := m.Reports[id]
	sum := cutHandicap * len(m.cuts[id])
	add := func(handicap int, applies bool) {
		if applies {
			sum += handicap
		}
	}
	add(slowHandicap, r.Disk.IsSlow)
	add(yieldingHandicap, m.yielding[id])
	add(damageHandicap, r.NeedsRebuild() || !r.IsIntact(ids.System)) // every shard's leader reads the system group
	add(shardHandicap, r.IsDamaged(shard))
	add(fullHandicap, r.Disk.IsFull)
	add(failureHandicap, r.Disk.HasFailed())
	add(divergedHandicap, r.HasDiverged(shard))
	return sum
}

// CountsAsDown reports whether a running node is treated like one that is down, so that its replicas are repaired.
// That is the case if it cannot store or read, and most members can.
func (m Model) CountsAsDown(id ids.Node) bool {
	return m.Reports[id].Disk.HasFailed() && 2*m.count(func(r Report) bool { return !r.Disk.HasFailed() }) > m.members
}

// OutOfService returns why a load balancer should avoid a node, or "". A node stays in service if no other is better.
func (m Model) OutOfService(id ids.Node) string {
	own := m.impedimentOf(id)
	if m.count(func(r Report) bool { return m.impedimentOf(r.Node).severity < own.severity }) == 0 {
		return ""
	}
	return own.reason
}

// impediment says why some requests to a node would fail. It is zero if none would.
type impediment struct {
	severity int
	reason   string
}

func (m Model) impedimentOf(id ids.Node) impediment {
	switch r := m.Reports[id]; {
	case r.Disk.HasFailed():
		return impediment{2, "its disk has failed"}
	case !r.IsIntact(ids.System):
		return impediment{2, "its copy of the users and settings cannot be trusted"}
	}
	for _, other := range m.cuts[id] {
		if m.Reports[other].Leads {
			return impediment{1, "it is cut off from node " + m.Reports[other].Name + ", which leads shards"}
		}
	}
	return impediment{}
}

// Stalled returns the shards in which a running node lags and makes no progress. A replica that waits for its turn
// while others are being copied does not count.
func (m Model) Stalled(id ids.Node) []ids.Shard {
	own := m.Reports[id]
	if own.Sequence == 0 || own.IsCopying {
		return nil
	}
	return slices.DeleteFunc(m.shardsOn(id, func(r Report) []Replica { return r.Stalled }), own.HasDiverged)
}

// WithoutRoom returns the shards that should move to a node, but for which it has no room.
func (m Model) WithoutRoom(id ids.Node) []ids.Shard {
	return m.shardsOn(id, func(r Report) []Replica { return r.WithoutRoom })
}

func (m Model) shardsOn(id ids.Node, replicas func(leader Report) []Replica) (shards []ids.Shard) {
	for _, leader := range m.Reports {
		for _, r := range replicas(leader) {
			if r.Node == id {
				shards = append(shards, r.Shard)
			}
		}
	}
	slices.Sort(shards)
	return slices.Compact(shards)
}
