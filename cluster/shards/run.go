package shards

import (
	"cmp"
	"fmt"
	"slices"
	"time"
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
	ticker := time.NewTicker(e.o.Tick)
	defer ticker.Stop()
	if !e.Begin() {
		return
	}
	var lingered <-chan time.Time
	var grace time.Duration // how much longer proposals wait then, while the entries before are in flight
	inGrace := false
	for {
		ticks := 0
		select {
		case <-e.inbox.wake:
		case <-lingered:
			if inGrace = grace > 0 && e.inFlight(); inGrace {
				lingered, grace = time.After(grace), 0
				continue
			}
			e.inbox.linger(false)
		case <-ticker.C:
			ticks = 1
		}
		began, before := time.Now(), e.entries
		if !e.Turn(ticks) {
			return
		}
		linger := e.o.lingerAfter(e.entries - before)
		switch wait := linger - time.Since(began); {
		case wait > 0, linger > 0 && e.inFlight():
			e.inbox.linger(true)
			lingered, grace, inGrace = time.After(wait), graceLingers*linger, false
		case inGrace && !e.inFlight():
			lingered, inGrace = time.After(0), false
		}
	}
}

// graceLingers bounds the wait for entries in flight, in lingers. Where a round takes longer than
// the linger, the nodes are busy as a rule, and more rounds would only add to their work.
const graceLingers = 2

// inFlight reports that an entry of this node waits for its majority.
func (e *Engine) inFlight() bool {
	return slices.ContainsFunc(e.list, func(g *group) bool { return len(g.flights) > 0 })
}

// lingerAfter is the time from the start of a turn that made so many entries to the next entries.
func (o *Options) lingerAfter(entries int) time.Duration {
	return min(o.Linger, time.Duration(entries)*cmp.Or(o.LingerPerEntry, o.Linger))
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
			err = fmt.Errorf("shards: fatal Raft error: %w", r)
		default:
			err = fmt.Errorf("shards: fatal Raft error: %v", r)
		}
	}()
	return f()
}

// begin lets the groups that this node is alone in have their leader at once.
func (e *Engine) begin() error {
	for _, g := range e.list {
		if g.alone() {
			if err := g.node.Campaign(); err != nil {
				return fmt.Errorf("shards: cannot become the leader of shard %d: %w", g.shard, err)
			}
		}
		g.touch()
	}
	return e.advance()
}
