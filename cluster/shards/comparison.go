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

// Compare starts a consistency check of a shard's replicas. It proposes a special Raft entry, and each replica that
// applies the entry passes id and a snapshot of its state to Events.Compare. All snapshots are thus taken at the same
// log position. done is called with nil once the entry has been proposed, or with an error such as ErrNotLeader.
// Compare requires format level 7.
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

// applyCompare applies a log entry that Engine.Compare has proposed. It waits until the writes of all earlier entries
// are stored, takes a snapshot of the storage, and passes it to Events.Compare.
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

// DigestState hashes a shard's replicated records in the snapshot m, so that replicas can be compared. It returns a
// hexadecimal digest for each record class that is not empty. After each portion of about scanStep bytes, it calls step
// with the number of bytes read. step may sleep to limit the rate, or return an error to abort.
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
