package shards

import (
	"sync"
	"time"

	"go.etcd.io/raft/v3"
	pb "go.etcd.io/raft/v3/raftpb"

	"dormouse/internal/util/timing"
)

// If a storage write hangs, the engine's goroutine waits for it after hungTicks. No heartbeats are sent then, so the
// other members elect new leaders, while this node would still consider itself the leader and accept
// proposals that it cannot commit. To prevent that, a watchdog makes the node stand down, changing only
// its in-memory state:
//
//	engine's goroutine   ── await ────────────────── hangs ─────────────── returns ─▶ resign
//	watch                        └─ Stuck later ─▶ standDown, then reject new proposals
//
// The watchdog accesses the groups only while it holds writing.mu. The engine's goroutine needs that
// lock to return from its write, so the two never access the groups concurrently.

// writing describes the storage write for which the engine's goroutine is waiting.
type writing struct {
	mu    sync.Mutex
	since time.Time // when the write began; zero if there is no write
	stood bool      // the watchdog made this node stand down during the write
}

func (w *writing) setStart(since time.Time) {
	w.mu.Lock()
	defer w.mu.Unlock()
	w.since = since
}

// hungTicks is the number of ticks after which the engine stops running its Raft groups and blocks on an unfinished
// storage write. Without this limit, a node with a dead disk would keep sending heartbeats and remain the leader.
const hungTicks = 15

// awaitHungWrites blocks for as long as a storage write hangs. A write stops counting as hung if the disk turns out to
// be merely slow.
func (e *Engine) awaitHungWrites() {
	for _, w := range e.writes.started {
		for !w.isDone() && e.ticks.Load()-w.tick >= hungTicks+int64(e.writeAllowance()/e.o.Tick) {
			e.writing.setStart(w.began)
			e.perform(w)
			select {
			case <-w.done:
			case <-time.After(e.o.Tick):
			}
		}
	}
	e.writing.setStart(time.Time{})
}

// stuckChecksPerPeriod is how many times the watchdog checks for a hanging storage write within the write timeout
// (Options.Stuck).
const stuckChecksPerPeriod = 10

// watch is the watchdog goroutine for hanging storage writes. It runs until the engine stops.
func (e *Engine) watch() {
	for range timing.Ticks(e.ctx.Done(), max(e.o.Stuck/stuckChecksPerPeriod, time.Millisecond)) {
		e.look(time.Now())
	}
}

// look checks whether the engine is blocked on a storage write that has exceeded its timeout (Options.Stuck). If so,
// this node stops acting as a Raft leader, and the waiting proposals fail with ErrNotLeader.
func (e *Engine) look(now time.Time) {
	w := &e.writing
	w.mu.Lock()
	defer w.mu.Unlock()
	if w.since.IsZero() || now.Sub(w.since) < e.o.Stuck+e.writeAllowance() {
		return
	}
	if !w.stood {
		w.stood = true
		e.standDown()
	}
	proposals, asks := e.inbox.takeAsked()
	e.answer(proposals, ErrNotLeader)
	for _, f := range asks {
		f()
	}
}

// standDown makes this node stop acting as the leader of any shard. Proposals that are already in
// flight may still be committed by the next leader.
func (e *Engine) standDown() {
	for _, g := range e.list {
		if g.away || !g.leads {
			continue
		}
		g.resigns = true
		g.yield()
		g.lose()
		s := g.node.BasicStatus()
		s.Lead = raft.None
		e.publish(g, s)
	}
	e.tellAll()
}

// resign gives up the Raft leaderships that this node suspended while a storage write was hanging. It is called after
// the write has returned. The node can then be elected again in a new term.
func (e *Engine) resign() error {
	if e.o.Stuck == 0 {
		return nil
	}
	e.writing.mu.Lock()
	stood := e.writing.stood
	e.writing.stood = false
	e.writing.mu.Unlock()
	if !stood {
		return nil
	}
	// While the write hung, standDown only stopped this node from acting as the leader, without telling Raft. The new
	// term makes the node apply everything that it had written before it leads again.
	for _, g := range e.list {
		if !g.resigns || g.away {
			continue
		}
		g.resigns = false
		s := g.node.BasicStatus()
		if s.RaftState != raft.StateLeader || s.Term != g.term {
			continue
		}
		// Raft has no call that makes a leader step down, but a leader becomes a follower when it sees
		// a message with a higher term.
		if err := g.node.Step(pb.Message{Type: pb.MsgAppResp, From: s.ID, To: s.ID, Term: s.Term + 1}); err != nil {
			return err
		}
		g.observe()
		if g.alone() {
			if err := g.node.Campaign(); err != nil {
				return err
			}
		}
		g.touch()
	}
	return nil
}
