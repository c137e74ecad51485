package shards

import (
	"bytes"
	"fmt"
	"slices"

	pb "go.etcd.io/raft/v3/raftpb"

	"dormouse/codec/ids"
	"dormouse/codec/wire"
)

// Recover makes this node the only voter of a shard whose majority is lost for
// good. What other members had and this one has not is lost with them: also what
// was acknowledged. They must never come back with the data that they have. done
// is called with ErrMove where the group has a leader, or this replica nothing to
// go on with, and with nil when that is durable.
func (e *Engine) Recover(shard ids.Shard, done func(error)) {
	if !e.inbox.call(func() {
		g := e.groups[shard]
		if g == nil || g.blank() {
			done(ErrNoReplica)
			return
		}
		if err := e.recover(g); err != nil {
			done(err)
			return
		}
		done(nil)
	}) {
		done(ErrClosed)
	}
}

func (e *Engine) recover(g *group) error {
	switch {
	case g.away || g.fetching:
		return fmt.Errorf("%w: shard %d: this node is still receiving a snapshot of the shard", ErrMove, g.shard)
	case g.leader != 0 && !g.isFrozen():
		return fmt.Errorf("%w: shard %d: node %v is its leader, so the shard still has a majority", ErrMove, g.shard, g.leader)
	}
	g.lose()
	if err := e.drain(g); err != nil {
		panic(err) // run ends the engine by it
	}
	// A term that the lost members cannot have: what they still send is old.
	hard := g.node.BasicStatus().HardState
	applied, unapplied := g.log.renumbered(recoverEntries)
	hard = pb.HardState{Term: hard.Term + recoverTerms, Commit: applied.index}
	conf := pb.ConfState{Voters: []uint64{uint64(e.o.Self)}}
	b := new(wire.Batch)
	b.Put(wire.ClassRaft, keyHard, appendHard(nil, hard))
	b.Put(wire.ClassRaft, keyConf, appendConf(nil, conf))
	g.log.restore(applied, conf)
	forgetHistory(b)
	g.resetState()
	b.Put(wire.ClassRaft, keyApplied, applied.append(nil))
	b.Put(wire.ClassRaft, keyCut, applied.append(nil))
	b.DeleteRange(wire.ClassLog, nil, logKey(applied.index))
	g.log.write(b, unapplied, nil)
	if err := e.commit(g, b); err != nil {
		panic(err) // run ends the engine by it
	}
	g.log.hard = hard
	g.log.append(unapplied)
	if err := g.open(); err != nil {
		return err
	}
	g.touch()
	return g.node.Campaign()
}

// recoverTerms is how much the term grows.
const recoverTerms = 1000

// recoverEntries is how far the log's indexes jump. Another replica may have applied entries that this one never
// had, and would keep their effects if it continued from the log. After the jump, it has to compare its state instead.
const recoverEntries = 1 << 40

// renumbered returns the last applied position and the entries after it, with their indexes raised by offset.
func (l *entryLog) renumbered(offset uint64) (applied mark, unapplied []pb.Entry) {
	unapplied = slices.Clone(l.entries[l.applied.index-l.head.index:])
	for i := range unapplied {
		unapplied[i].Index += offset
		// An epoch has the old indexes, and a membership change refers to the old members.
		if e := &unapplied[i]; isMembershipChange(*e) || bytes.HasPrefix(e.Data, []byte{entryEpoch}) {
			e.Type = pb.EntryNormal
			e.Data = nil
		}
	}
	return mark{l.applied.index + offset, l.applied.term}, unapplied
}
