package placement

import (
	"slices"

	"dormouse/cluster/ring"
	"dormouse/cluster/shards"
	"dormouse/codec/ids"
)

// maxCopying limits the shards for which one leader has a new replica under way. The system group does not count.
const maxCopying = 4

// Leader describes the node that asks for Moves.
type Leader struct {
	Groups  []shards.Status             // the groups that the node leads
	Pending map[ids.Shard]ring.MoveKind // the moves that the node has begun, and that are not committed yet
	// KeepsLeaderships prevents transfers of leadership.
	KeepsLeaderships bool
	// ShardBytes returns the size of a shard on the disk. If it is nil, all shards count as empty.
	ShardBytes func(ids.Shard) int64
}

// Moves returns at most one change for each group of a leader. The change brings the group closer to the topology,
// or to SystemWanted. It depends only on the group's present state, so another leader can continue at any point.
func (c Cluster) Moves(t ring.Topology, l Leader) (moves []ring.Move) {
	groups := c.groupsOf(t, l)
	copying := count(groups, func(g group) bool { return g.isCopying() || l.Pending[g.Shard] == ring.AddLearner })
	for _, g := range preferring(groups, group.lacksVoter) {
		m := g.next()
		if m.Kind == 0 || l.Pending[g.Shard] != 0 {
			continue
		}
		if m.Kind == ring.AddLearner && g.Shard != ids.System {
			if copying >= maxCopying {
				continue
			}
			copying++
		}
		m.Shard = g.Shard
		moves = append(moves, m)
	}
	return moves
}

// Handovers returns a transfer of leadership for each group that has a healthier voter than its leader.
func (c Cluster) Handovers(led []shards.Status) (moves []ring.Move) {
	for _, s := range led {
		if c.handicap(s.Leader, s.Shard) == 0 {
			continue
		}
		heirs := filter(s.Voters, group{Cluster: c, Status: s}.isHealthiest)
		if len(heirs) > 0 && !slices.Contains(heirs, s.Leader) {
			moves = append(moves, ring.Move{Shard: s.Shard, Kind: ring.Transfer, Node: heirs[int(s.Shard)%len(heirs)]})
		}
	}
	return moves
}

// MovesWithoutRoom returns the new replicas that Moves holds back because their nodes lack room.
func (c Cluster) MovesWithoutRoom(t ring.Topology, l Leader) (moves []ring.Move) {
	for _, g := range c.groupsOf(t, l) {
		for _, id := range g.missingMembers() {
			if !g.hasRoom(id) && !g.member(id).AwaitsReport {
				moves = append(moves, ring.Move{Shard: g.Shard, Kind: ring.AddLearner, Node: id})
			}
		}
	}
	return moves
}

func (c Cluster) groupsOf(t ring.Topology, l Leader) (groups []group) {
	for _, s := range l.Groups {
		g := group{Cluster: c, Status: s, keepsLeader: l.KeepsLeaderships, shardBytes: l.ShardBytes}
		switch holders := t.Of(s.Shard); {
		case s.Shard == ids.System:
			g.want = c.SystemWanted(s)
		case keepsTwoVotes(len(holders), s.Voters):
			g.want = ring.Wanted{Voters: holders}
		case len(holders) > 0:
			g.want = ring.Wanted{Voters: holders.Voters(), Learners: holders.Learners()}
		}
		if len(g.want.Voters) > 0 {
			groups = append(groups, g)
		}
	}
	return groups
}

// group is a Raft group as its leader sees it, together with the members that it should have.
type group struct {
	Cluster
	shards.Status
	want        ring.Wanted
	keepsLeader bool
	shardBytes  func(ids.Shard) int64
}

// next returns the first step that is both due and safe, or the kind 0. A step that has to wait, for example for a
// node that is down, does not hold up the steps after it.
func (g group) next() ring.Move {
	if len(g.NewVoters) > 0 {
		return g.finishPair()
	}
	for _, step := range []func(group) ring.Move{group.moveVotes, group.removeLearner, group.transferLeadership, group.addLearner} {
		if m := step(g); m.Kind != 0 {
			return m
		}
	}
	return ring.Move{}
}

// isHealthiest reports whether a voter is current, and no other current voter has a lower rank.
func (g group) isHealthiest(id ids.Node) bool {
	own := g.rank(id)
	return g.isCurrent(id) && !slices.ContainsFunc(g.Voters, func(other ids.Node) bool {
		return g.isCurrent(other) && g.rank(other) < own
	})
}

// rank orders the voters by their handicaps. Among equals, one that is cut off from a healthier voter comes last, so
// that the leadership reaches that voter in two steps.
func (g group) rank(id ids.Node) int {
	own := g.handicap(id, g.Shard)
	isHealthierVoter := func(other ids.Node) bool { return slices.Contains(g.Voters, other) && g.handicap(other, g.Shard) < own }
	if slices.ContainsFunc(g.member(id).CutOff, isHealthierVoter) {
		return 2*own + 1
	}
	return 2 * own
}

// removeLearner removes an unwanted learner, or gives up a copy whose node has run out of room.
func (g group) removeLearner() ring.Move {
	if !g.hasSpareMember() {
		return ring.Move{}
	}
	return firstOf(ring.Remove, filter(g.Learners, func(id ids.Node) bool {
		room := g.member(id).Room
		isOutOfRoom := g.Shard != ids.System && !g.isCurrent(id) && room != nil && *room == 0
		return (!g.isWanted(id) || isOutOfRoom) && !g.hasDiverged(id)
	}))
}

// transferLeadership hands the group to its preferred leader. A new leader may have to begin a running copy again,
// so the transfer waits for the copy, unless the load of a failed node has to be shared.
func (g group) transferLeadership() ring.Move {
	if g.isCopying() && !slices.ContainsFunc(g.Members, func(m Member) bool { return !m.Up }) {
		return ring.Move{}
	}
	return firstOf(ring.Transfer, filter(g.want.Voters[:1], g.mayLead))
}

// addLearner begins one copy at a time, first in a zone where the group has no running voter.
func (g group) addLearner() ring.Move {
	missing := filter(g.missingMembers(), g.hasRoom)
	if len(missing) == 0 || g.isCopying() {
		return ring.Move{}
	}
	running := filter(g.Voters, g.isUp)
	return firstOf(ring.AddLearner, preferring(missing, func(id ids.Node) bool { return g.countInZone(running, g.member(id).Zone) == 0 }))
}

// missingMembers returns the running nodes that should have a replica, but are not in the group.
func (g group) missingMembers() []ids.Node {
	return filter(slices.Concat(g.want.Voters, g.want.Learners), func(id ids.Node) bool { return !isInGroup(g.Status, id) && g.isUp(id) })
}

// hasRoom reports whether a node may receive a replica. A group that is still growing to its size accepts a disk
// that is low on space, because a cluster with small disks would otherwise never get its redundancy.
func (g group) hasRoom(id ids.Node) bool {
	m := g.member(id)
	isGrowing := len(g.Voters)+len(g.Learners) < len(g.want.Voters)+len(g.want.Learners)
	switch {
	case g.Shard == ids.System:
		return true
	case m.Full || isGrowing:
		return !m.Full
	case m.Room == nil:
		return !m.AwaitsReport
	case g.shardBytes == nil:
		return *m.Room > 0
	}
	return *m.Room > spaceFactor*g.shardBytes(g.Shard)
}

func (g group) hasDiverged(id ids.Node) bool { return slices.Contains(g.member(id).Diverged, g.Shard) }

// isCurrent reports whether a member of the group is running and has caught up with the leader.
func (g group) isCurrent(id ids.Node) bool {
	return id == g.Leader || g.isUp(id) && !slices.Contains(g.Behind, id)
}

func (g group) isWanted(id ids.Node) bool {
	return slices.Contains(g.want.Voters, id) || slices.Contains(g.want.Learners, id)
}

func (g group) mayLead(id ids.Node) bool {
	m := g.member(id)
	return !g.keepsLeader && id != g.Leader && slices.Contains(g.Voters, id) && g.isHealthiest(id) && m.Settled
}

func (g group) hasSpareMember() bool {
	return len(g.Voters)+len(g.Learners) > len(g.want.Voters)+len(g.want.Learners)
}

// isCopying reports whether a running node is still receiving a new replica of a shard of devices.
func (g group) isCopying() bool {
	return g.Shard != ids.System && slices.ContainsFunc(g.Learners, func(id ids.Node) bool {
		return g.isWanted(id) && g.isUp(id) && !g.member(id).Full && !g.isCurrent(id)
	})
}

func (g group) lacksVoter() bool { return count(g.Voters, g.isUp) < len(g.want.Voters) }

func firstOf(kind ring.MoveKind, nodes []ids.Node) ring.Move {
	if len(nodes) == 0 {
		return ring.Move{}
	}
	return ring.Move{Kind: kind, Node: nodes[0]}
}
