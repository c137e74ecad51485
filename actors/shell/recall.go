package shell

import (
	"sync"

	"dormouse/actors/endpoint"
	"dormouse/codec/ids"
	"dormouse/codec/wire"
)

// recall holds routing hints: responses from other nodes have told this node to which endpoints some Connection IDs
// belong. The next datagram with such a Connection ID goes straight to its endpoint, without a detour to the node that
// has the signpost. A hint may be outdated, so the endpoint verifies it (Cell.Knows).
//
// There are no hints for addresses. An endpoint does not learn that another device has taken over its address, so it
// could not verify them.
type recall struct {
	parts [recallParts]struct {
		sync.Mutex
		hints
	}
}

const (
	recallParts = 64      // so that readers seldom meet, and a table that grows is small
	recallLimit = 1 << 20 // signs, 32 MiB
)

func newRecall() *recall {
	r := new(recall)
	for i := range r.parts {
		r.parts[i].limit = recallLimit / recallParts
	}
	return r
}

// with runs f on the table of the sign. The part is told by other bits than the
// place in its table.
func (r *recall) with(sign wire.Sign, f func(*hints)) {
	part := &r.parts[sign.Slot(recallLimit)*recallParts/recallLimit]
	part.Lock()
	defer part.Unlock()
	f(&part.hints)
}

func (r *recall) find(sign wire.Sign) (id ids.Endpoint, found bool) {
	r.with(sign, func(h *hints) { id, found = h.find(sign) })
	return id, found
}

// Remember takes what an answer told: the sign leads to the endpoint. It ignores all signs but Connection IDs.
func (s *Shell) Remember(sign wire.Sign, id ids.Endpoint) {
	if sign.Class == wire.ClassCID {
		s.recall.with(sign, func(h *hints) { h.learn(hint{sign: sign, id: id}) })
	}
}

// Forget says that what was remembered of the sign is wrong.
func (s *Shell) Forget(sign wire.Sign) {
	s.recall.with(sign, func(h *hints) { h.forget(sign) })
}

// recalled is where a datagram of a device goes instead of the signpost: only one
// that came in here, so that there are links left for the way by the signpost.
func (s *Shell) recalled(to Destination, d *endpoint.Datagram) Destination {
	if to.kind != toSign || to.sign.Class != wire.ClassCID || d.Hops > 0 || s.Leads(s.shardOf(to)) {
		return to
	}
	id, found := s.recall.find(to.sign)
	if !found {
		return to
	}
	d.Endpoint, d.Hinted = id, true
	s.loopOf(s.shardOf(to)).stats.hinted.Add(1)
	return to.Found(id, true)
}

// disown is for a datagram whose endpoint does not know its sign: the hint was
// wrong. It goes by the signpost, and the node that used the hint is told.
func (l *loop) disown(m *message) {
	d := m.event.(*endpoint.Datagram)
	m.to = ToSign(m.to.sign)
	d.Endpoint, d.Hinted = 0, false
	l.stats.disowned.Add(1)
	l.shell.Forget(m.to.sign)
	if d.Hops > 0 {
		l.guard(0, func() { l.options.Disowned(d.Path, m.to.sign) })
	}
	isHere := l.passOn(l.shell.shardOf(m.to), m)
	if isHere {
		l.toSign(m)
	}
}

// knows reports that the datagram may be the cell's: a hint is asked for. An unencrypted datagram has a hint
// because its sender has just announced itself as this endpoint. It stays here even if the announcement has failed,
// because the signpost would lead to the address's previous user.
func (l *loop) knows(c *cell, m *message) (knows bool) {
	if !m.to.hint || m.to.sign.Class == wire.ClassAddress {
		return true
	}
	l.guard(c.id, func() { knows = c.state.Knows(m.to.sign) })
	return knows
}

// News is for the node whose socket a device used: to which endpoint the sign of
// its datagrams leads.
type News struct {
	Sign     wire.Sign
	Endpoint ids.Endpoint
}

// learned is the news of a datagram that crossed a link to its signpost, and
// another one from there; nil: none.
func learned(c *cell, m *message) *news {
	d, ok := m.event.(*endpoint.Datagram)
	if !ok || d.Hops < 2 || m.to.hint || m.to.sign.Class != wire.ClassCID {
		return nil
	}
	return &news{d.Path, News{m.to.sign, c.id}}
}

// news goes with the first datagram to that path.
type news struct {
	path wire.ReturnPath
	News
}

// newsFor takes the news that a datagram to the path may carry.
func (g *group) newsFor(path wire.ReturnPath) *News {
	if g.news == nil || g.news.path != path {
		return nil
	}
	n := &g.news.News
	g.news = nil
	return n
}
