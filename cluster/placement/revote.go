package placement

import (
	"slices"

	"dormouse/cluster/ring"
	"dormouse/codec/ids"
)

// revote is one step from a group's voters towards the wanted ones. It affects one or two members.
type revote struct{ promoted, demoted []ids.Node }

func (r revote) applyTo(voters []ids.Node) []ids.Node {
	return slices.Concat(without(voters, r.demoted...), r.promoted)
}

// moveVotes returns the first change of the voters that is safe and possible now.
func (g group) moveVotes() ring.Move {
	for _, r := range filter(g.revotes(), g.isSafe) {
		if m := g.begin(r); m.Kind != 0 {
			return m
		}
	}
	return ring.Move{}
}

// revotes lists the steps towards the wanted voters, the best first. A step leads to an even number of voters only if
// that number is wanted, because an even number needs a larger majority without tolerating another failure.
func (g group) revotes() (steps []revote) {
	ready := filter(g.want.Voters, func(id ids.Node) bool { return slices.Contains(g.Learners, id) && g.isCurrent(id) })
	surplus := preferring(without(g.Voters, g.want.Voters...),
		func(id ids.Node) bool { return !g.isUp(id) },
		func(id ids.Node) bool { return !g.isCurrent(id) },
		func(id ids.Node) bool { return id != g.Leader },
		func(id ids.Node) bool { return !g.isWanted(id) })
	missing := len(g.want.Voters) - len(g.Voters)
	size := 1 + len(g.Voters)%2
	for _, some := range choose(ready, min(size, missing)) {
		steps = append(steps, revote{promoted: some})
	}
	for _, some := range choose(surplus, min(size, -missing)) {
		steps = append(steps, revote{demoted: some})
	}
	if len(g.Voters) == 1 && missing > 0 || len(g.Voters)%2 == 0 && missing != 0 {
		return steps // such a group must change its size first
	}
	for _, old := range surplus {
		for _, id := range ready {
			steps = append(steps, revote{[]ids.Node{id}, []ids.Node{old}})
		}
	}
	return steps
}

// choose returns all ways to choose n of the nodes, in their order. It returns none unless n is 1 or 2.
func choose(nodes []ids.Node, n int) (choices [][]ids.Node) {
	for i, first := range nodes {
		switch n {
		case 1:
			choices = append(choices, []ids.Node{first})
		case 2:
			for _, second := range nodes[i+1:] {
				choices = append(choices, []ids.Node{first, second})
			}
		}
	}
	return choices
}

// isSafe reports whether the group still tolerates, after a step, the failures that it tolerates now and is meant to
// tolerate in the end. It must keep as many spare votes, and must survive the loss of the same zones.
func (g group) isSafe(r revote) bool {
	next := r.applyTo(g.Voters)
	always := func(ids.Node) bool { return true }
	if spareVotes(next, g.isCurrent) < max(0, min(spareVotes(g.Voters, g.isCurrent), spareVotes(g.want.Voters, always))) {
		return false
	}
	for _, id := range next {
		zone := g.member(id).Zone
		isOutside := func(other ids.Node) bool { return g.member(other).Zone != zone }
		survives := func(other ids.Node) bool { return isOutside(other) && g.isCurrent(other) }
		if isMajority(g.Voters, survives) && isMajority(g.want.Voters, isOutside) && !isMajority(next, survives) {
			return false
		}
	}
	return !g.hasZoneMajority(next) || g.hasZoneMajority(g.Voters) || g.hasZoneMajority(g.want.Voters)
}

// spareVotes returns how many of the available voters can fail before the group loses its majority.
func spareVotes(voters []ids.Node, isAvailable func(ids.Node) bool) int {
	return count(voters, isAvailable) - len(voters)/2 - 1
}

// begin returns the move that carries out a step. It returns no move if the step has to wait
// for a node that can take over from the leader.
func (g group) begin(r revote) ring.Move {
	if slices.Contains(r.demoted, g.Leader) {
		transfer := firstOf(ring.Transfer, filter(g.want.Voters, g.mayLead))
		if transfer.Kind != 0 || !slices.ContainsFunc(r.promoted, g.couldLead) {
			return transfer
		}
	}
	nodes := slices.Concat(r.promoted, r.demoted)
	m := ring.Move{Kind: ring.Replace, Node: nodes[0]}
	switch {
	case len(r.demoted) == 0:
		m.Kind = ring.Promote
	case len(r.promoted) == 0:
		m.Kind = ring.Demote
	}
	if len(nodes) == 2 {
		m.Other = nodes[1]
	}
	return m
}

// couldLead reports whether a learner could take over from the leader once it votes.
func (g group) couldLead(id ids.Node) bool {
	return !g.keepsLeader && g.member(id).Settled && g.handicap(id, g.Shard) <= g.handicap(g.Leader, g.Shard)
}

// finishPair returns the transfer without which a joint configuration cannot end, because the leader loses its vote.
func (g group) finishPair() ring.Move {
	if slices.Contains(g.NewVoters, g.Leader) {
		return ring.Move{}
	}
	return firstOf(ring.Transfer, preferring(filter(g.NewVoters, g.isCurrent), g.isHealthiest))
}

// keepsTwoVotes reports whether both replicas of a group that is planned with two should vote. They do if the group
// has had more, because an acknowledged write would otherwise be on only one disk from then on.
func keepsTwoVotes(replicas int, voters []ids.Node) bool {
	return replicas == 2 && len(voters) > 1
}
