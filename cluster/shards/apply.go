package shards

import (
	"fmt"

	"go.etcd.io/raft/v3"
	pb "go.etcd.io/raft/v3/raftpb"

	"dormouse/codec/wire"
)

// write adds what a Ready wants stored.
func (g *group) write(rd *raft.Ready, b *wire.Batch, scratch []byte) []byte {
	scratch = g.log.write(b, rd.Entries, scratch)
	// Term and vote are promises. The commit index is known anew soon.
	if h := rd.HardState; !raft.IsEmptyHardState(h) && (h.Term != g.log.hard.Term || h.Vote != g.log.hard.Vote) {
		scratch = appendHard(scratch[:0], h)
		b.Put(wire.ClassRaft, keyHard, scratch)
	}
	return scratch
}

// apply adds the writes of committed entries, and carries out changes of the
// group. It reports that what is written must be durable at once.
func (g *group) apply(entries []pb.Entry, b *wire.Batch) (sync bool, err error) {
	once := false // the entries must not be applied again after a crash
	for i := range entries {
		e := &entries[i]
		switch {
		case e.Type == pb.EntryConfChange:
			if err := g.applyConf(e, b); err != nil {
				return true, err
			}
			sync = true
		case len(e.Data) == 0:
		case e.Data[0] == entryEpoch:
			err = g.applyEpoch(e, b)
			once = true
		case e.Data[0] == entryCompare:
			err = g.applyCompare(e, b)
			once = true
		case e.Data[0] != entryBatch:
			return true, fmt.Errorf("%w: log entry %d of shard %d has the unknown kind %d", errRecord, e.Index, g.shard, e.Data[0])
		default:
			writes, err := wire.ParseBatch(e.Data[1:])
			if err != nil {
				return true, fmt.Errorf("shards: cannot decode Raft log entry %d of shard %d: %w", e.Index, g.shard, err)
			}
			if g.deferred.Len() == 0 {
				g.deferredAfter = g.log.applied.index
			}
			g.deferred.Append(writes)
			once = g.journal.Record(e.Index, writes, &g.deferred) || once
		}
		if err != nil {
			return true, err
		}
		g.log.applied = mark{e.Index, e.Term}
	}
	if sync || once || g.log.applied.index >= g.kept+keepEvery {
		g.keep(b)
	} else if !g.defers() {
		g.release(b)
	}
	return sync, nil
}

// keepEvery entries the applied index is stored. To apply entries again that were
// applied before ends in the same state, so it may be behind.
const keepEvery = 256

// keep adds the applied index, and all writes up to it that are not stored yet.
func (g *group) keep(b *wire.Batch) {
	g.release(b)
	g.putApplied(b)
}

func (g *group) putApplied(b *wire.Batch) {
	if g.kept != g.log.applied.index {
		b.Put(wire.ClassRaft, keyApplied, g.log.applied.append(nil))
		g.kept = g.log.applied.index
	}
}

func (g *group) applyConf(e *pb.Entry, b *wire.Batch) error {
	var c pb.ConfChange
	if err := c.Unmarshal(e.Data); err != nil {
		return fmt.Errorf("%w: cannot decode the membership change in Raft log entry %d of shard %d: %w", errRecord, e.Index, g.shard, err)
	}
	g.log.setConf(*g.node.ApplyConfChange(c))
	b.Put(wire.ClassRaft, keyConf, appendConf(nil, g.log.conf))
	return nil
}

// settle answers flights up to what is applied.
func (g *group) settle(entries []pb.Entry) {
	for i := range entries {
		e := &entries[i]
		for len(g.flights) > 0 && g.flights[0].index <= e.Index {
			f := g.flights[0]
			g.flights = g.flights[1:]
			if f.index == e.Index && f.term == e.Term {
				g.engine.answer(f.proposals, nil)
			} else {
				g.engine.answer(f.proposals, ErrLeadershipLost)
			}
		}
	}
}
