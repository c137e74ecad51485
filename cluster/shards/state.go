package shards

import (
	"bytes"
	"fmt"

	"go.etcd.io/raft/v3"

	"dormouse/codec/ids"
	"dormouse/codec/wire"
	"dormouse/internal/util/journal"
)

// install replaces the state of a group by what is staged. It takes its time, so
// it is done beside the engine; meanwhile the group hears nothing.
func (e *Engine) install(g *group, rd raft.Ready) {
	e.replaceState(g, rd, func() error { return nil }, func() error { return e.route(g, rd.Messages, false) })
}

// replaceState does the work of install. It then calls written beside the engine, and resume on the engine's goroutine.
func (e *Engine) replaceState(g *group, rd raft.Ready, written, resume func() error) {
	if err := e.drain(g); err != nil {
		panic(err) // run ends the engine by it
	}
	g.away = true
	shard, partial := g.shard, g.partial
	e.o.Go(func() {
		err := beginInstall(e.o.Storage, shard, rd, partial)
		if err == nil {
			err = finishInstall(e.o.Storage, shard, partial, func(n int) {
				e.pace(&e.local, n/installFaster, nil)
				e.awaitStorage(nil)
				e.advances.Add(1)
			})
		}
		if err == nil {
			err = written()
		}
		e.inbox.call(func() { e.installedState(g, rd, resume, err) })
	})
}

// installedState lets the group go on with its new state.
func (e *Engine) installedState(g *group, rd raft.Ready, resume func() error, err error) {
	if err == nil {
		g.journal, err = journal.NewRecorder(e.o.Storage, g.shard)
	}
	if err != nil {
		panic(err) // run ends the engine by it: the state is neither the old nor the new
	}
	meta := rd.Snapshot.Metadata
	as := mark{meta.Index, meta.Term}
	g.away = false
	g.log.restore(as, meta.ConfState)
	g.resetState()
	g.log.append(rd.Entries)
	if !raft.IsEmptyHardState(rd.HardState) {
		g.log.hard = rd.HardState
	}
	e.installed.Add(1)
	e.furthest.Delete(g.shard)
	err = resume()
	if err != nil {
		panic(err)
	}
	g.touch()
}

// beginInstall makes durable that the state is to be replaced, and the replica's
// log behind it empty. Of a partial state that is staged what differs from the old one.
func beginInstall(s Storage, shard ids.Shard, rd raft.Ready, partial bool) error {
	h, meta := rd.HardState, rd.Snapshot.Metadata
	as := mark{meta.Index, meta.Term}
	b := new(wire.Batch)
	if !raft.IsEmptyHardState(h) {
		b.Put(wire.ClassRaft, keyHard, appendHard(nil, h))
	}
	b.DeleteRange(wire.ClassLog, nil, nil)
	b.Put(wire.ClassRaft, keyCut, as.append(nil))
	b.Put(wire.ClassRaft, keyApplied, as.append(nil))
	b.Put(wire.ClassRaft, keyConf, appendConf(nil, meta.ConfState))
	forgetHistory(b)
	b.Put(wire.ClassRaft, keyInstall, appendInstall(as, partial))
	for i := range rd.Entries {
		b.Put(wire.ClassLog, logKey(rd.Entries[i].Index), appendEntry(nil, &rd.Entries[i]))
	}
	if err := s.Commit([]wire.ShardBatch{{Shard: shard, Batch: b}}, true); err != nil {
		return fmt.Errorf("cannot start installing a snapshot of shard %d: %w", shard, err)
	}
	return nil
}

// finishInstall puts what is staged in the place of the state. It may be done
// again from the beginning. It calls pause with the size of each part.
func finishInstall(s Storage, shard ids.Shard, partial bool, pause func(bytes int)) error {
	commit := func(b *wire.Batch, sync bool) error {
		return s.Commit([]wire.ShardBatch{{Shard: shard, Batch: b}}, sync)
	}
	var err error
	if !partial {
		err = commit(wipe(new(wire.Batch)), false)
	}
	// Each part has a scan of its own, because an open scan keeps the storage from freeing memory and files.
	for next, found := []byte(nil), true; found && err == nil; {
		var part []byte
		found = false
		err = s.Scan(shard, wire.ClassStaged, next, nil, false, func(key, value []byte) bool {
			next, part, found = append(bytes.Clone(key), 0), bytes.Clone(value), true
			return false
		})
		if err == nil && len(part) > 0 {
			var b *wire.Batch
			if b, err = wire.ParseBatch(part); err == nil {
				err = commit(b, false)
				pause(len(part))
			}
		}
	}
	if err == nil {
		b := new(wire.Batch)
		b.DeleteRange(wire.ClassStaged, nil, nil)
		b.Delete(wire.ClassRaft, keyInstall)
		err = commit(b, true)
	}
	if err != nil {
		return fmt.Errorf("cannot install a snapshot of shard %d: %w", shard, err)
	}
	return nil
}

// resumeInstalls finishes what a crash interrupted, and removes parts of states
// that did not come whole.
func (e *Engine) resumeInstalls() error {
	for _, shard := range e.o.Shards.All() {
		err := resumeInstall(e.o.Storage, shard)
		if err != nil {
			return err
		}
	}
	return nil
}

func resumeInstall(s Storage, shard ids.Shard) error {
	value, found, err := s.Get(shard, wire.ClassRaft, keyInstall, nil)
	if err != nil {
		return wrapShard(shard, err)
	}
	if found {
		partial, err := parseInstall(value)
		if err != nil {
			return wrapShard(shard, err)
		}
		return finishInstall(s, shard, partial, func(int) {})
	}
	staged, inPlace := false, false
	err = s.Scan(shard, wire.ClassStaged, nil, nil, false, func(_, part []byte) bool {
		staged, inPlace = true, len(part) == 0
		return false
	})
	if err == nil && staged {
		err = s.Commit([]wire.ShardBatch{{Shard: shard, Batch: discardFetched(s, shard, inPlace)}}, false)
	}
	return wrapShard(shard, err)
}
