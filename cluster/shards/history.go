package shards

import (
	"encoding/binary"
	"fmt"
	"math"
	"slices"

	"go.etcd.io/raft/v3"
	pb "go.etcd.io/raft/v3/raftpb"

	"dormouse/codec/ids"
	"dormouse/codec/wire"
)

// Raft assumes that no member forgets what it has stored. If a disk is reverted, a majority can commit other entries
// at positions that an absent member has already applied, possibly even in the same term. To detect that, each leader
// begins with an entry that starts an epoch, and replicas compare their epochs before they follow or elect each other.

// epoch identifies one period of leadership in a Raft group. Unlike a term number, it stays unique even if disks are
// rolled back and the same term is used twice.
type epoch struct {
	first uint64 // the index of the empty entry with which Raft began the term
	term  uint64
	run   uint64 // Options.Run of the leader
}

// history lists the most recent leaderships (epochs) of a Raft group, oldest first. Replicas compare their histories to
// detect conflicting logs. It is empty if the epochs are not known.
type history []epoch

const maxEpochs = 64

// at returns the period of leadership in which the applied Raft log entry with the given index was written. It returns
// the zero value if the history does not reach back that far.
func (h history) at(index uint64) epoch {
	for _, e := range slices.Backward(h) {
		if e.first <= index {
			return e
		}
	}
	return epoch{}
}

func (h history) last() epoch { return h.at(math.MaxUint64) }

// awaits reports whether the leadership period e is too new to appear in this history. That is the case if the replica
// has applied an entry of e's Raft term, but its history still ends in an earlier term.
func (h history) awaits(e epoch, applied mark) bool {
	return applied.term == e.term && h.last().term < e.term
}

func (h history) append(dst []byte) []byte {
	for _, e := range h {
		dst = binary.AppendUvarint(dst, e.first)
		dst = binary.AppendUvarint(dst, e.term)
		dst = binary.BigEndian.AppendUint64(dst, e.run)
	}
	return dst
}

func parseHistory(b []byte) (h history, err error) {
	f := wire.NewFields(b)
	for f.Len() > 0 && !f.CutOff() {
		h = append(h, epoch{f.Uvarint(), f.Uvarint(), f.Uint64()})
	}
	if f.Err() != nil {
		return nil, fmt.Errorf("%w: invalid list of epochs %x", errRecord, b)
	}
	return h, nil
}

func (e *Engine) tracksHistory() bool { return e.o.Run != 0 }

// proposeEpoch proposes a Raft entry that adds the current leader to the group's history of leaders. Replicas compare
// these histories to detect conflicting logs. The entry is normally proposed once per term.
func (g *group) proposeEpoch() {
	isProposed := g.epochTerm == g.term
	// The entry contains the whole history. It is proposed again when a member begins to copy a snapshot, because
	// snapshots do not include the history.
	if isProposed && !g.repeatsEpoch || !g.serving || g.single() || !g.engine.tracksHistory() {
		return
	}
	h := g.log.history
	if isProposed && h.last().term != g.term {
		return // the first entry is not committed yet
	}
	if !isProposed {
		h = append(slices.Clone(h[max(0, len(h)+1-maxEpochs):]), epoch{g.noop.index, g.term, g.engine.o.Run})
	}
	isAccepted := g.proposeOwn(h.append([]byte{entryEpoch}))
	if isAccepted {
		g.epochTerm = g.term
		g.repeatsEpoch = false
	}
}

// proposeOwn proposes an internal log entry, for which no caller awaits a result, and reports whether Raft has accepted
// it. It returns false during a leadership transfer or if the term has changed.
func (g *group) proposeOwn(data []byte) bool {
	if g.heir != 0 || g.node.BasicStatus().Term != g.term {
		return false
	}
	err := g.node.Propose(data)
	if err != nil {
		return false
	}
	g.sent = append(g.sent, flight{})
	return true
}

// applyEpoch replaces this replica's list of recent Raft leaders with the list in the committed entry e. It also queues
// the new list to be stored.
func (g *group) applyEpoch(e *pb.Entry) error {
	h, err := parseHistory(e.Data[1:])
	if err != nil {
		return err
	}
	g.log.history = h
	g.pending().Put(wire.ClassRaft, keyHistory, h.append(nil))
	return nil
}

// lineage describes which log entries a replica has applied, and which leaders wrote them. It is sent ahead of certain
// Raft messages, so that the receiver can detect that its own log conflicts with the sender's.
type lineage struct {
	applied mark
	leader  epoch // the sender's leadership, from its very first entry; zero if it does not lead
	history history
}

func (l *lineage) append(dst []byte) []byte {
	dst = binary.AppendUvarint(dst, l.applied.index)
	dst = binary.AppendUvarint(dst, l.applied.term)
	return l.history.append(history{l.leader}.append(dst))
}

func parseLineage(b []byte) (*lineage, error) {
	f := wire.NewFields(b)
	applied := mark{f.Uvarint(), f.Uvarint()}
	h, err := parseHistory(f.Rest())
	if err != nil || len(h) == 0 {
		return nil, fmt.Errorf("%w: invalid lineage %x", ErrFrame, b)
	}
	return &lineage{applied, h[0], h[1:]}, nil
}

// conflictsWith reports whether the remote Raft log that l describes contradicts the local log. For example, two logs
// conflict if different leaders wrote the last entry that both replicas have applied. The arguments are the local
// replica's history of leaders and its last applied position.
func (l *lineage) conflictsWith(own history, applied mark) bool {
	common := min(l.applied.index, applied.index)
	theirs := l.history.at(common)
	ours := own.at(common)
	areKnown := theirs != epoch{} && ours != epoch{} && !own.awaits(theirs, applied) && !l.history.awaits(ours, l.applied)
	switch {
	case areKnown && theirs != ours:
		return true
	case l.leader == epoch{}:
		return false
	case own.last().term == l.leader.term: // a term has only one leader
		return own.last().run != l.leader.run
	}
	// A leader begins after everything that earlier terms have committed.
	return applied.term < l.leader.term && applied.index >= l.leader.first
}

// needsLineage reports whether this replica must send its history of leaders ahead of the Raft message m. The receiver
// uses the history to detect conflicting logs.
func (g *group) needsLineage(m *pb.Message) bool {
	switch m.Type {
	case pb.MsgPreVote, pb.MsgVote, pb.MsgSnap:
		return true
	case pb.MsgPreVoteResp: // see learnMembership
		return m.Reject
	case pb.MsgApp, pb.MsgHeartbeat:
		// It is needed until the receiver follows this leader in the current term, and while the receiver lags.
		return g.followedIn[ids.Node(m.To)] != m.Term || slices.Contains(g.behind, ids.Node(m.To))
	}
	return false
}

// sendLineage queues a message for the given node with this replica's applied log position and history of leaders. The
// receiver uses it to check for conflicting logs before it handles the next Raft message.
func (g *group) sendLineage(to ids.Node) {
	e := g.engine
	if !e.tracksHistory() {
		return
	}
	l := lineage{applied: g.log.applied, history: g.log.history}
	if s := g.node.BasicStatus(); s.RaftState == raft.StateLeader && g.noop.term == s.Term {
		l.leader = epoch{g.noop.index, s.Term, e.o.Run}
	}
	body := l.append(nil)
	e.frames[to] = append(frameHead(e.frames[to], kindLineage, g.shard, len(body)), body...)
}

// forgetHistory adds deletions to b for two stored records: the replica's list of past Raft leaders, and the flag that
// marks it as inconsistent with its group. Both become obsolete when a snapshot is installed or the group is recovered.
func forgetHistory(b *wire.Batch) {
	// entryLog.restore makes the same change in memory.
	b.Delete(wire.ClassRaft, keyHistory)
	b.Delete(wire.ClassRaft, keyDiverged)
}
