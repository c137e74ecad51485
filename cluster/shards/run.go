package shards

import (
	"fmt"
	"runtime"
	"slices"
	"time"

	"dormouse/internal/util/stage"
	"dormouse/internal/util/timing"
)

// stop is the end of an engine whose storage cannot go on.
func (e *Engine) stop(err error) {
	e.inbox.kill()
	close(e.fatal)
	if e.o.Events.Fatal != nil {
		e.o.Events.Fatal(err)
	}
}

// run is the engine's goroutine.
func (e *Engine) run() {
	stage.Enter("Raft")
	e.writes.toAppender = e.startWriters(1, "Raft log")
	defer close(e.writes.toAppender)
	e.writes.toWorkers = e.startWriters(e.o.Workers, "apply workers (parallel)")
	defer close(e.writes.toWorkers)
	ticker := time.NewTicker(e.o.Tick)
	defer ticker.Stop()
	timer := time.NewTimer(0)
	defer timer.Stop()
	if !e.Begin() {
		return
	}
	b := batcher{o: &e.o}
	for {
		ticks := 0
		select {
		case <-e.inbox.wake:
		case <-timer.C:
		case <-ticker.C:
			ticks = 1
		}
		if e.o.OnlyRoutineLingers && e.inbox.hasOnlyUrgent() {
			runtime.Gosched() // so that the callers that are ready to run share the commit; a lone caller loses no time
		}
		next, open := e.batchedTurn(&b, time.Now(), ticks)
		switch {
		case !open:
			return
		case next.IsZero():
			timer.Stop()
		default:
			timer.Reset(time.Until(next))
		}
	}
}

// batchedTurn makes a turn within the batcher's rules. It returns when the next one is due, or zero if nothing is held back.
func (e *Engine) batchedTurn(b *batcher, now time.Time, ticks int) (next time.Time, open bool) {
	wasInFlight := e.inFlight()
	admits, _ := b.admission(now, wasInFlight)
	e.inbox.setAdmission(admits)
	e.appends.isHeld = b.holdsSync(now)
	before := e.entries
	open = e.Turn(ticks)
	if e.entries > before {
		b.noteEntries(now, e.entries-before, e.intake, wasInFlight)
	}
	e.isBatching.Store(now.Before(b.busyEnd))
	b.noteUnsynced(now, e.appends.next != nil)
	admits, next = b.admission(now, e.inFlight())
	isDue := e.inbox.setAdmission(admits)
	if isDue {
		timing.Wake(e.inbox.wake)
	}
	if b.syncAt.After(now) && (next.IsZero() || b.syncAt.Before(next)) {
		next = b.syncAt
	}
	return next, open
}

// inFlight reports that an entry of this node waits for its majority.
func (e *Engine) inFlight() bool {
	return slices.ContainsFunc(e.list, func(g *group) bool { return len(g.flights) > 0 })
}

// Begin and Turn are what Start calls on a goroutine of the engine's: who has
// time and order in his own hands (cluster/sim) calls them instead, Begin first.
// false: the engine has ended.
func (e *Engine) Begin() (open bool) {
	e.begun.Store(true)
	return e.well(e.begin)
}

// Turn takes what has come, lets so many ticks pass, and does all that follows.
func (e *Engine) Turn(ticks int) (open bool) {
	well := e.well(func() (err error) {
		open, err = e.turn(ticks)
		return err
	})
	if well && !open {
		close(e.ended)
	}
	return well && open
}

// well runs f, and ends the engine where it does not go well.
func (e *Engine) well(f func() error) bool {
	if err := e.guarded(f); err != nil {
		e.stop(err)
		return false
	}
	return true
}

// guarded turns a panic of raft into an error: its state is not to be trusted
// any more.
func (e *Engine) guarded(f func() error) (err error) {
	defer func() {
		switch r := recover().(type) {
		case nil:
		case error:
			err = fmt.Errorf("fatal Raft error: %w", r)
		default:
			err = fmt.Errorf("fatal Raft error: %v", r)
		}
	}()
	return f()
}

// begin lets the groups that this node is alone in have their leader at once.
func (e *Engine) begin() error {
	e.writes.inPlace = true
	defer func() { e.writes.inPlace = false }()
	for _, g := range e.list {
		if g.alone() {
			if err := g.node.Campaign(); err != nil {
				return fmt.Errorf("cannot become the leader of shard %d: %w", g.shard, err)
			}
		}
		g.touch()
	}
	return e.advance()
}
