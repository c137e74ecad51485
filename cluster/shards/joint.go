package shards

import (
	"fmt"
	"slices"

	pb "go.etcd.io/raft/v3/raftpb"

	"dormouse/codec/ids"
)

// A group with an even number of voters tolerates fewer failures than the groups before and after it. Two members
// therefore change their roles in one step, by Raft's joint consensus:
//
//	voters A B C ─ ChangePair ─▶ a majority of A B C, and one of A B D ─ leaveJoint ─▶ voters A B D
//
// The joint configuration tolerates every failure that both the old and the new voters tolerate. A member that loses
// its vote remains a learner, so that it can still vote for a candidate that has missed the end of the change.

// pairChange returns the change that takes the group into a joint configuration.
func (g *group) pairChange(c Change, first, second ids.Node) (pb.ConfChangeV2, error) {
	change := pb.ConfChangeV2{Transition: pb.ConfChangeTransitionJointExplicit}
	var promoted, demoted []ids.Node
	switch {
	case c == Promote:
		promoted = []ids.Node{first, second}
	case c == Replace:
		promoted = []ids.Node{first}
		demoted = []ids.Node{second}
	case c == Demote && len(g.log.conf.Voters) > 2:
		demoted = []ids.Node{first, second}
	default:
		return change, fmt.Errorf("a change of kind %d cannot be made for two members", c)
	}
	for _, n := range promoted {
		if !slices.Contains(g.log.conf.Learners, uint64(n)) || g.lacks(n) > maxBehind {
			return change, fmt.Errorf("node %v is not a learner that has caught up", n)
		}
		change.Changes = append(change.Changes, pb.ConfChangeSingle{Type: pb.ConfChangeAddNode, NodeID: uint64(n)})
	}
	for _, n := range demoted {
		if !slices.Contains(g.log.conf.Voters, uint64(n)) {
			return change, fmt.Errorf("node %v is not a voting member", n)
		}
		change.Changes = append(change.Changes, pb.ConfChangeSingle{Type: pb.ConfChangeAddLearnerNode, NodeID: uint64(n)})
	}
	return change, nil
}

func (g *group) isJoint() bool { return len(g.log.conf.VotersOutgoing) > 0 }

// voters returns all members with a vote, including those that lose it at the end of a joint configuration.
func (g *group) voters() []uint64 {
	all := slices.Concat(g.log.conf.Voters, g.log.conf.LearnersNext)
	slices.Sort(all)
	return all
}

// leaveJoint proposes the end of a joint configuration. A leader that would lose its vote leaves that to the voter to
// which it transfers the group.
func (g *group) leaveJoint() {
	if !g.isJoint() || !g.serving || g.heir != 0 || g.changing() || !slices.Contains(g.log.conf.Voters, uint64(g.engine.o.Self)) {
		return
	}
	err := g.node.ProposeConfChange(pb.ConfChangeV2{})
	if err == nil { // otherwise the next pass tries again
		g.sent = append(g.sent, flight{conf: true})
	}
}

// learnMembership commits a membership change that another replica has applied, as shown by its part in an election.
//
// A leader can fail when only some members know that a change is committed. The member with the longest log may then
// take itself for a learner, or others may need its vote because they count by the old voters. It would neither
// campaign nor vote for them, and the group would stay without a leader although it has a majority.
func (e *Engine) learnMembership(g *group, r *received) error {
	isElection := r.msg.Type == pb.MsgPreVote || r.msg.Type == pb.MsgPreVoteResp
	if !isElection || r.lineage == nil || g.leads || g.fetching || g.appliesUpTo != 0 {
		return nil
	}
	l := g.log
	known := r.lineage.applied
	if known.index <= l.hard.Commit || known.index > l.last() {
		return nil
	}
	news := l.entries[l.hard.Commit-l.head.index : known.index-l.head.index]
	if news[len(news)-1].Term != known.term || !slices.ContainsFunc(news, isMembershipChange) {
		return nil
	}
	// Raft accepts a commit index only from a leader, or when the replica is opened.
	err := e.drain(g)
	if err != nil {
		return err
	}
	l.hard.Commit = known.index
	return g.open()
}
