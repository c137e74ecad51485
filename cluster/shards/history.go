package shards

import (
	"encoding/binary"
	"fmt"
	"math"
	"slices"

	"go.etcd.io/raft/v3"
	pb "go.etcd.io/raft/v3/raftpb"

	"dormouse/codec/format"
	"dormouse/codec/ids"
	"dormouse/codec/wire"
)

// Raft assumes that no member forgets what it has stored. If a disk is reverted, a majority can commit other entries
// at positions that an absent member has already applied, possibly even in the same term. To detect that, each leader
// begins with an entry that starts an epoch, and replicas compare their epochs before they follow or elect each other.

// epoch is the part of a log that one leadership has written.
type epoch struct {
	first uint64 // the index of the empty entry with which Raft began the term
	term  uint64
	run   uint64 // Options.Run of the leader
}

// history lists the latest epochs, oldest first. It is empty if they are not known.
type history []epoch

const maxEpochs = 64

// at returns the epoch of an applied entry, or the zero epoch if it is not known.
func (h history) at(index uint64) epoch {
	for _, e := range slices.Backward(h) {
		if e.first <= index {
			return e
		}
	}
	return epoch{}
}

func (h history) last() epoch { return h.at(math.MaxUint64) }

// awaits reports whether a replica has applied the first entries of an epoch, but not yet the one that records it.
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

func (e *Engine) tracksHistory() bool { return e.o.Run != 0 && e.o.Level() >= format.Seventh }

// proposeEpoch lets a leader begin its epoch. The entry carries the whole history, so the leader repeats it for
// members that copy the state.
func (g *group) proposeEpoch() {
	isProposed := g.epochTerm == g.term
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

// proposeOwn gives Raft an entry for which nobody waits, and reports whether Raft has accepted it.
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

// applyEpoch takes over the history in an entry.
func (g *group) applyEpoch(e *pb.Entry) error {
	h, err := parseHistory(e.Data[1:])
	if err != nil {
		return err
	}
	g.log.history = h
	g.pending().Put(wire.ClassRaft, keyHistory, h.append(nil))
	return nil
}

// lineage accompanies a message, and says what its sender has applied.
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

// conflictsWith reports whether the sender cannot have the entries that a replica has applied.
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

// needsLineage reports whether the receiver of a message may not have compared its history with this replica's yet.
func (g *group) needsLineage(m *pb.Message) bool {
	switch m.Type {
	case pb.MsgPreVote, pb.MsgVote, pb.MsgSnap:
		return true
	case pb.MsgApp, pb.MsgHeartbeat:
		return g.followedIn[ids.Node(m.To)] != m.Term || slices.Contains(g.behind, ids.Node(m.To))
	}
	return false
}

// sendLineage adds this replica's lineage to the frame for a node. It applies to the next message.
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

// forgetHistory adds the writes that match entryLog.restore.
func forgetHistory(b *wire.Batch) {
	b.Delete(wire.ClassRaft, keyHistory)
	b.Delete(wire.ClassRaft, keyDiverged)
}
