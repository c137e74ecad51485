package shards

import (
	"fmt"
	"slices"
	"sync/atomic"
	"time"

	"dormouse/codec/wire"
	"dormouse/internal/util/stage"
	"dormouse/internal/util/timing"
)

// The engine's goroutine decides what to store, and other goroutines store it:
//
//	Ready ─┬─ entries, term, vote ─▶ one synced write for all groups (appends.go) ─▶ acknowledgements and votes
//	       └─ committed entries ───▶ one write at a time for each group (stores.go) ─▶ callbacks, reads, Led
//
// The two kinds need no order between them. Raft hands out an entry for applying only after it is synced here, and
// never replaces such an entry. Rare changes that touch both, such as the installation of a state, first call drain.

// write is a set of batches that are stored with one call of Storage.Commit, possibly on another goroutine. It also
// holds the result, and the work that the engine must do once the call has returned.
type write struct {
	batches []wire.ShardBatch
	sync    bool

	// Only the engine's goroutine uses these fields.
	responses []responses // if it appends to logs
	stores    []stored    // if it changes states
	tick      int64       // at which it was started
	began     time.Time

	isTaken atomic.Bool   // some goroutine has begun to perform it
	done    chan struct{} // closed when err is set
	err     error
}

// writes tracks the storage writes that the engine has started and whose results it has not yet handled.
type writes struct {
	started []*write // in the order of their starts
	inPlace bool     // the engine is starting or closing, and its goroutine performs all writes itself
	spare   []*wire.Batch

	toAppender, toWorkers chan *write
}

// perform commits the batches of w to the storage, sets w.err and closes w.done. If another goroutine has already begun
// to do so, perform returns at once without waiting for it.
func (e *Engine) perform(w *write) {
	isFirst := w.isTaken.CompareAndSwap(false, true)
	if !isFirst {
		return
	}
	w.err = e.guarded(func() error { return e.o.Storage.Commit(w.batches, w.sync) })
	close(w.done)
}

func (w *write) isDone() bool { return timing.IsClosed(w.done) }

// startWriters starts n goroutines that perform writes until the returned channel is closed. The name appears in
// CPU profiles.
func (e *Engine) startWriters(n int, name string) chan *write {
	queue := make(chan *write, n)
	for range n {
		go func() {
			stage.Enter(name)
			for w := range queue {
				e.perform(w)
				timing.Wake(e.inbox.wake)
			}
		}()
	}
	return queue
}

// start begins the storage write w. If isAsync is true, it normally passes w to a worker goroutine through the queue
// and returns at once. Otherwise it blocks until the write is done. It also blocks if the queue is full, or while the
// engine is starting or closing.
func (e *Engine) start(w *write, isAsync bool, queue chan *write) {
	w.done = make(chan struct{})
	w.tick = e.ticks.Load()
	w.began = time.Now()
	e.writes.started = append(e.writes.started, w)
	switch {
	case !isAsync || e.writes.inPlace:
		e.await(w)
	case e.o.Schedule != nil:
		e.o.Schedule(func() { e.perform(w) })
	default:
		select {
		case queue <- w:
		default: // the queue still holds writes that await has taken over
			e.await(w)
		}
	}
}

// await blocks until the storage write w is done. If no worker has picked up the write yet, await performs it itself.
// It must be called on the engine's goroutine.
func (e *Engine) await(w *write) {
	// The watchdog monitors this wait. The work that depends on w is left to finishWrites.
	e.writing.setStart(w.began)
	e.perform(w)
	<-w.done
	e.writing.setStart(time.Time{})
}

// firstFailure returns the error of the first storage write that has failed, or nil if none has. The engine must stop
// after such an error.
func (e *Engine) firstFailure() error {
	for _, w := range e.writes.started {
		if w.isDone() && w.err != nil {
			return fmt.Errorf("cannot write the changes of %d Raft groups: %w", len(w.batches), w.err)
		}
	}
	return nil
}

// drain blocks until all of a group's queued writes have reached the storage, both its log entries and the changes of
// its applied entries. It delivers no messages, so the group's Raft state does not change.
func (e *Engine) drain(g *group) error {
	if g.lastAppend != nil {
		err := e.awaitAppends()
		if err != nil {
			return err
		}
	}
	return e.catchUp(g)
}

// commit writes b to the local replica only, bypassing Raft, and blocks until it is synced to disk. The group's queued
// writes are stored first.
func (e *Engine) commit(g *group, b *wire.Batch) error {
	err := e.drain(g)
	if err != nil {
		return err
	}
	e.start(&write{batches: []wire.ShardBatch{{Shard: g.shard, Batch: b}}, sync: true}, false, nil)
	return e.firstFailure()
}

// finishWrites handles the storage writes that have completed, and reports whether there were any. It completes the
// proposals and delivers the Raft messages that were waiting for them. It returns an error at the first failed write.
func (e *Engine) finishWrites() (found bool, err error) {
	for {
		i := slices.IndexFunc(e.writes.started, (*write).isDone)
		if i < 0 {
			return found, nil
		}
		w := e.writes.started[i]
		if w.err != nil {
			return true, e.firstFailure()
		}
		found = true
		e.writes.started = slices.Delete(e.writes.started, i, i+1)
		if w.sync {
			e.rounds.Add(1)
		}
		e.finishStores(w)
		err = e.finishAppends(w)
		if err != nil {
			return true, err
		}
		for _, b := range w.batches {
			e.recycle(b.Batch)
		}
	}
}

// maxSpare is the largest capacity, in bytes, of a buffer that is kept for reuse. Larger buffers are left to the
// garbage collector.
const maxSpare = 1 << 20

func (e *Engine) newBatch() *wire.Batch {
	last := len(e.writes.spare) - 1
	if last < 0 {
		return new(wire.Batch)
	}
	b := e.writes.spare[last]
	e.writes.spare = e.writes.spare[:last]
	return b
}

func (e *Engine) recycle(b *wire.Batch) {
	if cap(b.Bytes()) <= maxSpare && len(e.writes.spare) < len(e.list) {
		b.Reset()
		e.writes.spare = append(e.writes.spare, b)
	}
}
