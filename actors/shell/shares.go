package shell

import (
	"time"

	"dormouse/actors/endpoint"
	"dormouse/actors/overload"
	"dormouse/codec/ids"
)

// A loop that is behind empties its inbox into lines in each turn, and serves the lines by
// turns. A datagram beyond its line's share is dropped before its endpoint is loaded or its
// record opened, which costs little. So the inbox, which cannot tell tenants apart,
// does not fill up.

// line is where a message waits while its loop is behind.
type line struct {
	kind   lineKind
	tenant string
}

// commands has all that is no datagram, in order. None of it is dropped: the inbox bounds it.
var commands line

type lineKind uint8

const (
	// unasked are Updates, notifications and Sends.
	unasked lineKind = iota + 1
	// awaited are the datagrams of devices with which an exchange is under way. Our requests
	// would time out if their answers were dropped with a loud tenant's Updates.
	awaited
)

// prepareLines gives a tenant alone as many places as Options.Inbox. The inbox gets room for
// more than a socket's buffer, which a reader can empty while the loop waits for a processor.
func (l *loop) prepareLines() {
	if l.options.Tenant != nil {
		l.lines.Room, l.inbox.burst = 2*l.options.Inbox, 3*l.options.Inbox
	}
}

// behind reports that messages go through the lines.
func (l *loop) behind() bool {
	return l.lines.Len() > 0 || len(l.rest)+l.inFlight >= overload.ShareTurns && l.lines.Room > 0
}

// handleByTurns is handleRest for a loop that is behind.
func (l *loop) handleByTurns() {
	for i := range l.rest {
		l.enqueue(&l.rest[i])
	}
	clear(l.rest)
	l.rest = nil
	for n := 0; n < maxTurn && l.linesReady(); n++ {
		m, _ := l.lines.Pop()
		l.dispatch(&m)
	}
	l.stats.inLines.Store(int64(l.lines.Len()))
	l.inbox.sorted(l.lines.LenOf(commands))
}

// linesReady reports that a message waits in a line, and that there is room for its commit.
func (l *loop) linesReady() bool {
	return l.lines.Len() > 0 && l.inFlight < min(l.options.Inbox, l.commits.Size(time.Duration(l.clock)))
}

// enqueue puts a message into its line. A datagram for another loop or node goes on at once,
// because its owner decides on it.
func (l *loop) enqueue(m *message) {
	if !m.isDatagram() {
		l.lines.Push(commands, *m)
		return
	}
	if m.to.kind == toSign && !l.followSign(m) {
		return
	}
	shard := l.shell.shardOf(m.to)
	s := l.shards[shard]
	if s == nil {
		l.elsewhere(shard, m)
		return
	}
	if !l.lines.Offer(l.lineOf(s, ids.Endpoint(m.to.value)), *m) {
		l.stats.shed.Add(1)
		l.discard(m, endpoint.ErrBusy)
	}
}

// lineOf takes an endpoint, or a token, which begins with the same handle. Options.Tenant needs a second
// or more to learn a large fleet, so what the shard remembers comes first.
func (l *loop) lineOf(s *shard, id ids.Endpoint) line {
	tenant, found := s.RememberedTenant(id)
	if !found {
		tenant = l.options.Tenant(id.Handle())
	}
	in := line{unasked, tenant}
	if c := s.cells.first(id.Handle()); c != nil && c.state != nil && c.state.Busy() {
		in.kind = awaited
	}
	return in
}

// discardLines answers what still waits when the loop ends.
func (l *loop) discardLines() {
	for m, found := l.lines.Pop(); found; m, found = l.lines.Pop() {
		l.discard(&m, endpoint.ErrClosed)
	}
}
