package shards

import (
	"bytes"
	"encoding/binary"
	"fmt"

	pb "go.etcd.io/raft/v3/raftpb"

	"dormouse/codec/ids"
	"dormouse/codec/wire"
)

// Compare starts a check that all replicas of a shard hold the same data. Each replica takes a snapshot at the same
// Raft log position, and passes it with id to the callback Events.Compare.
//
// Compare calls done with nil once the check has been proposed to Raft. It fails if this node is not the shard's
// leader.
func (e *Engine) Compare(shard ids.Shard, id uint64, done func(error)) {
	e.withReplica(shard, done, func(g *group) {
		if !g.serving {
			done(ErrNotLeader)
			return
		}
		isAccepted := g.proposeOwn(binary.BigEndian.AppendUint64([]byte{entryCompare}, id))
		if !isAccepted {
			done(ErrNotLeader)
			return
		}
		g.touch()
		done(nil)
	})
}

// applyCompare handles a Raft log entry that requests a consistency check of the replicas. It waits until all earlier
// entries are stored, and then passes a storage snapshot to the callback Events.Compare.
func (g *group) applyCompare(entry *pb.Entry) error {
	e := g.engine
	if e.o.Events.Compare == nil {
		return nil
	}
	g.keep()
	err := e.catchUp(g)
	if err != nil {
		return err
	}
	m, err := e.o.Storage.Moment()
	if err != nil {
		return err
	}
	f := wire.NewFields(entry.Data[1:])
	e.o.Events.Compare(g.shard, f.Uint64(), m)
	return nil
}

// DigestState hashes a shard's replicated records in the snapshot m, so that replicas can be compared. It returns one
// hexadecimal hash for each non-empty class of records.
//
// The callback step is called periodically with the number of bytes just read. It may sleep to limit the rate, or
// return an error to abort.
func DigestState(m Moment, shard ids.Shard, step func(bytes int) error) (map[wire.Class]string, error) {
	digests := map[wire.Class]string{}
	sum := newSummer()
	for _, class := range wire.StateClasses {
		for next := []byte{}; next != nil; {
			from := next
			before := sum.read
			next = nil
			err := m.Scan(shard, class, from, nil, false, func(key, value []byte) bool {
				if sum.read-before >= scanStep {
					next = bytes.Clone(key)
					return false
				}
				sum.add(key, value)
				return true
			})
			if err != nil {
				return nil, err
			}
			err = step(sum.read - before)
			if err != nil {
				return nil, err
			}
		}
		if sum.size > 0 {
			digests[class] = fmt.Sprintf("%x", sum.sum())
		}
	}
	return digests, nil
}
