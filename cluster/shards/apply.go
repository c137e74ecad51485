package shards

import (
	"cmp"
	"fmt"
	"slices"

	pb "go.etcd.io/raft/v3/raftpb"

	"dormouse/codec/wire"
)

// apply queues the writes of committed entries (see stores.go), and carries out changes of the
// group.
func (g *group) apply(entries []pb.Entry) (err error) {
	once := false // the entries must not be applied again after a crash
	hasWrites := false
	for i := range entries {
		e := &entries[i]
		switch {
		case isMembershipChange(*e):
			err = g.applyConf(e)
			once = true
		case len(e.Data) == 0:
		case e.Data[0] == entryEpoch:
			err = g.applyEpoch(e)
			once = true
		case e.Data[0] == entryCompare:
			err = g.applyCompare(e)
			once = true
		case e.Data[0] != entryBatch:
			return fmt.Errorf("%w: log entry %d of shard %d has the unknown kind %d", errRecord, e.Index, g.shard, e.Data[0])
		default:
			writes, err := wire.ParseBatch(e.Data[1:])
			if err != nil {
				return fmt.Errorf("cannot decode Raft log entry %d of shard %d: %w", e.Index, g.shard, err)
			}
			g.pending().Append(writes)
			once = g.journal.Record(e.Index, writes, g.pending()) || once
			hasWrites = true
		}
		if err != nil {
			return err
		}
		g.log.applied = mark{e.Index, e.Term}
		g.markCommitted(e)
	}
	// A conflict with another replica's log can be detected only for entries that are known to be applied.
	if once || hasWrites && !g.single() || g.log.applied.index >= g.kept+keepEvery {
		g.keep()
	}
	return nil
}

// keepEvery entries the applied index is stored. To apply entries again that were
// applied before ends in the same state, so it may be behind.
const keepEvery = 256

// keep queues the applied index behind the writes of the applied entries.
func (g *group) keep() {
	if g.kept != g.log.applied.index {
		g.pending().Put(wire.ClassRaft, keyApplied, g.log.applied.append(nil))
		g.kept = g.log.applied.index
	}
}

func (g *group) applyConf(e *pb.Entry) error {
	var c interface {
		pb.ConfChangeI
		Unmarshal([]byte) error
	} = new(pb.ConfChange)
	if e.Type == pb.EntryConfChangeV2 {
		c = new(pb.ConfChangeV2)
	}
	err := c.Unmarshal(e.Data)
	if err != nil {
		return fmt.Errorf("%w: cannot decode the membership change in Raft log entry %d of shard %d: %w", errRecord, e.Index, g.shard, err)
	}
	g.log.setConf(*g.node.ApplyConfChange(c))
	g.pending().Put(wire.ClassRaft, keyConf, appendConf(nil, g.log.conf))
	g.state.sync = true
	g.updateBehind() // otherwise a new learner would look current until the next tick
	return nil
}

// markCommitted notes which flight, if any, a committed entry carries.
func (g *group) markCommitted(e *pb.Entry) {
	i, found := slices.BinarySearchFunc(g.flights, e.Index, func(f flight, index uint64) int { return cmp.Compare(f.index, index) })
	if found {
		g.flights[i].isCommitted = g.flights[i].term == e.Term
	}
}
