package shards

import (
	"bytes"
	"encoding/binary"
	"fmt"

	pb "go.etcd.io/raft/v3/raftpb"

	"dormouse/codec/format"
	"dormouse/codec/ids"
	"dormouse/codec/wire"
)

// Compare makes every replica of a shard pass a snapshot of its state to Events.Compare, all at the same position
// in the log. It needs format level 7. The callback gets ErrNotLeader, or nil once the entry has been proposed.
func (e *Engine) Compare(shard ids.Shard, id uint64, done func(error)) {
	err := format.Require(e.o.Level(), format.Seventh, "compare its replicas")
	if err != nil {
		done(err)
		return
	}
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

// applyCompare stores all writes before the entry, and takes the snapshot.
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

// DigestState returns a digest for each class of which a shard's state has records. It reads in short steps, and
// calls step with the bytes of each. That function may pause, or end the work with an error.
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
