package placement

import (
	"slices"

	"dormouse/cluster/ring"
	"dormouse/cluster/shards"
	"dormouse/codec/ids"
)

// SystemWanted returns who should vote in the system group, whose status is s. All other members are learners.
// The group has five votes if the zones allow it, otherwise three, and one in a cluster of one or two nodes. A cluster
// that has shrunk to two nodes keeps two votes.
func (c Cluster) SystemWanted(s shards.Status) ring.Wanted {
	if len(c.Members) == 0 { // the founder's own record is not stored yet
		return ring.Wanted{Voters: s.Voters, Learners: s.Learners}
	}
	voters := c.chooseVoters(s)
	learners := filter(without(idsOf(c.Members), voters...), func(id ids.Node) bool { return c.isUp(id) || isInGroup(s, id) })
	return ring.Wanted{Voters: voters, Learners: learners}
}

// chooseVoters returns the voters of the system group, beginning with the one that should lead. Current voters are
// preferred. A voter that is lost or is leaving keeps its vote only if the group cannot be formed without it.
func (c Cluster) chooseVoters(s shards.Status) []ids.Node {
	staying := idsOf(c.staying())
	votes := in(s.Voters)
	sizes := []int{5, 3}
	if keepsTwoVotes(len(staying), s.Voters) {
		sizes = []int{2}
	} else if len(staying) < 3 {
		sizes = []int{1}
	}
	isLeader := func(id ids.Node) bool { return id == s.Leader }
	fit := filter(staying, func(id ids.Node) bool { return !c.isLost(id) && (votes(id) || c.isUp(id)) })
	fit = preferring(fit, isLeader, votes, c.isUp, func(id ids.Node) bool { return !slices.Contains(s.Behind, id) && !c.member(id).Full })
	unfit := preferring(filter(without(idsOf(c.Members), fit...), votes), isLeader, c.isUp)
	for _, candidates := range [][]ids.Node{fit, slices.Concat(fit, unfit)} {
		for _, size := range sizes {
			if voters, found := c.spreadOverZones(candidates, size); found {
				return voters
			}
		}
	}
	return preferring(s.Voters, isLeader)
}

// spreadOverZones picks size of the candidates, with as few as possible in any one zone, and otherwise in their order.
func (c Cluster) spreadOverZones(candidates []ids.Node, size int) (picked []ids.Node, found bool) {
	for perZone := 1; perZone <= c.zoneLimit(size); perZone++ {
		picked = nil
		for _, id := range candidates {
			if c.countInZone(picked, c.member(id).Zone) < perZone {
				picked = append(picked, id)
			}
			if len(picked) == size {
				return picked, true
			}
		}
	}
	return nil, false
}

func isInGroup(s shards.Status, id ids.Node) bool {
	return slices.Contains(s.Voters, id) || slices.Contains(s.Learners, id)
}
