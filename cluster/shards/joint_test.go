package shards_test

import (
	"encoding/binary"
	"slices"
	"testing"

	pb "go.etcd.io/raft/v3/raftpb"

	"dormouse/cluster/shards"
	"dormouse/codec/ids"
	"dormouse/codec/wire"
	"dormouse/internal/testkit/disk"
)

// startInChange starts a member of a group with the voters 1, 2 and 3, whose leader 1 has failed while it passed the
// vote of 3 to the learner 4. Entry 11 begins that change, and entry 12 is empty. The member has the entries up to last,
// and knows those up to committed to be committed. docs/formats/raft.md describes the records.
func (w *net) startInChange(id ids.Node, last, committed byte) {
	change, err := (&pb.ConfChangeV2{Transition: pb.ConfChangeTransitionJointExplicit, Changes: []pb.ConfChangeSingle{
		{Type: pb.ConfChangeAddNode, NodeID: 4}, {Type: pb.ConfChangeAddLearnerNode, NodeID: 3},
	}}).Marshal()
	if err != nil {
		w.t.Fatal(err)
	}
	const version, term = 1, 5
	members := []byte{version}
	for _, list := range [][]uint64{{1, 2, 3}, {4}} {
		members = append(members, byte(len(list)))
		for _, member := range list {
			members = binary.BigEndian.AppendUint64(members, member)
		}
	}
	b := new(wire.Batch)
	shards.PutGroup(b, 1)
	b.Put(wire.ClassRaft, []byte("c"), members)
	b.Put(wire.ClassRaft, []byte("h"), []byte{version, term, 1, committed})
	b.Put(wire.ClassLog, binary.BigEndian.AppendUint64(nil, 11), append([]byte{version, byte(pb.EntryConfChangeV2), term}, change...))
	if last == 12 {
		b.Put(wire.ClassLog, binary.BigEndian.AppendUint64(nil, 12), []byte{version, byte(pb.EntryNormal), term})
	}
	d := disk.New()
	err = d.Commit([]wire.ShardBatch{{Shard: 0, Batch: b}}, true)
	if err != nil {
		w.t.Fatal(err)
	}
	w.start(id, d, false, func(o *shards.Options) {
		o.Run = uint64(id)
	})
}

// The others need the vote of node 4, which rejects their shorter logs. It can only campaign itself once it has learned
// from them that it is a voter.
func TestTheLongestLogIsOnAMemberThatTakesItselfForALearner(t *testing.T) {
	in(t, 1, func(w *net) {
		w.startInChange(2, 11, 11)
		w.startInChange(3, 11, 11)
		w.startInChange(4, 12, 10)
		w.until("the change has ended", func() bool {
			s, _ := w.nodes[4].engine.Status(0)
			return s.Leads && slices.Equal(s.Voters, []ids.Node{1, 2, 4}) && slices.Equal(s.Learners, []ids.Node{3})
		})
	})
}

func TestARecoveryDropsAnUnfinishedChange(t *testing.T) {
	in(t, 1, func(w *net) {
		w.startInChange(2, 12, 10)
		m := w.nodes[2]
		_, err := answered(t, func(done func(error)) { m.engine.Recover(0, done) })
		if err != nil {
			t.Fatal(err)
		}
		w.until("the node leads alone", func() bool {
			s, _ := m.engine.Status(0)
			return s.Leads && slices.Equal(s.Voters, []ids.Node{2})
		})
		err = m.propose(0, put("a", "v"))
		if err != nil {
			t.Error(err)
		}
	})
}
