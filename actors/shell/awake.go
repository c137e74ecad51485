package shell

import (
	"fmt"
	"time"

	"dormouse/actors/agenda"
	"dormouse/actors/endpoint"
	"dormouse/codec/ids"
	"dormouse/codec/wire"
)

// load brings an endpoint into memory: a state, a place and, unless it is a visitor, an actor.
func (l *loop) load(s *shard, id ids.Endpoint) (*cell, error) {
	if !l.makeRoom() {
		l.stats.refused.Add(1)
		return nil, errMemory
	}
	c := l.newCell()
	*c = cell{mailbox: mailbox{loop: l}, id: id, shard: s, index: -1}
	err := error(ErrPanic)
	l.guard(id, func() { c.state, err = l.options.Load(s.Shard, id) })
	if err == nil {
		c.ages = l.agesOf(c)
	}
	if err == nil && c.ages != &l.visitors {
		err = l.spawn(c)
	}
	if err != nil {
		err = fmt.Errorf("cannot load endpoint %016x: %w", uint64(id), err)
		l.loadFailed(id, err)
		return nil, err
	}
	s.cells.add(c)
	c.ages.enlist(c, l.clock)
	l.stats.awake.Add(1)
	l.stats.loaded.Add(1)
	return c, nil
}

// handle runs the cell's actor and sends its effects on their way.
func (l *loop) handle(c *cell, m *message) {
	g := l.newGroup(c.shard, c)
	switch ev := m.event.(type) {
	case endpoint.Tick:
	case endpoint.Deadline:
		if m.timer != nil {
			g.timer, g.timerOf = ev.At, ids.Endpoint(m.to.value)
		}
	case *endpoint.DownloadProgress: // comes every few seconds, and would keep the cell awake for hours
		c.leaving = true
	default:
		c.ages.touch(c, l.clock)
	}
	if _, is := m.event.(*endpoint.Establish); is || m.isDatagram() {
		c.greeted = is
	}
	g.news = learned(c, m)
	d, _ := m.event.(*endpoint.Datagram)
	c.hadOtherEvents = c.hadOtherEvents || d == nil
	var path wire.ReturnPath
	if d != nil {
		path = d.Path
		c.leaving = c.leaving || l.beginsVisit(c)
	}
	l.call = call{l.now, m.event, &g.fx}
	if id := ids.Endpoint(m.to.value); d == nil && id != c.id {
		l.call.event = &endpoint.ForEndDevice{ID: id, Event: m.event}
	}
	c.run(&l.call)
	l.call = call{}
	if l.failure != nil {
		l.crashed(c, g, m)
		return
	}
	if d != nil {
		g.keep(d, path)
	}
	if wake := g.fx.Wake; wake.IsZero() {
		l.wakes.set(c, 0)
	} else {
		l.wakes.set(c, max(1, l.clockOf(wake)))
	}
	failed := g.fx.Failed != nil
	if agenda.IsAborted(&g.fx) { // a damaged record does not heal, so the operator must learn of it as of a panic
		l.panicked(Panic{Endpoint: c.id, Reason: g.fx.Failed.Error()})
	}
	l.commit(g)
	if failed {
		l.drop(c)
	}
	l.leave(c)
}

// leave passivates a cell that is leaving, once it has nothing in flight. One that is busy stays.
func (l *loop) leave(c *cell) {
	if c.leaving && c.state != nil && c.lane.empty() {
		c.leaving = false
		l.passivate(c, false)
	}
}

// crashed drops a cell whose Handle panicked, with all that it has in flight.
func (l *loop) crashed(c *cell, g *group, m *message) {
	p := l.failure
	l.failure, p.Endpoint = nil, c.id
	l.panicked(*p)
	c.shard.ForgetLost(ErrPanic) // the replies of the event, which would do that, are not called
	g.timer = 0                  // discard sees to it
	l.recycle(g)
	if c.lane.empty() {
		l.drop(c)
	} else {
		l.fail(c.lane.head, ErrPanic)
	}
	l.discard(m, ErrPanic)
}

// drop takes a cell out of memory. If it has groups in flight its place is
// kept: it cannot be loaded before the store has what they wrote.
func (l *loop) drop(c *cell) {
	if c.state == nil {
		return
	}
	c.state.Left()
	c.state = nil
	l.wakes.remove(c)
	c.ages.delist(c)
	l.stats.awake.Add(-1)
	c.stopActor()
	if c.lane.empty() {
		c.shard.cells.remove(c)
	}
}

// revive gives up the place of a dropped cell that has nothing in flight any
// more: what waited is handled next, by the cell loaded again.
func (l *loop) revive(c *cell) {
	c.shard.cells.remove(c)
	l.admitWaiting(c)
}

// admitWaiting has what waited for a cell handled next.
func (l *loop) admitWaiting(c *cell) {
	l.again = append(l.again, c.waiting...)
	c.waiting, c.held = nil, false
}

// heldPause puts off the Tick of a cell that is held.
const heldPause = 2 * time.Millisecond

// tick wakes cells whose time has come; it reports that it left some.
func (l *loop) tick() (more bool) {
	for range maxFired {
		c := l.wakes.due(l.clock)
		if c == nil {
			return false
		}
		if c.held {
			l.wakes.set(c, l.clock+int64(heldPause))
			continue
		}
		l.handle(c, &message{to: ToEndpoint(c.id), event: endpoint.Tick{}})
	}
	return true
}
