package shell

import (
	"time"

	"dormouse/actors/endpoint"
	"dormouse/actors/overload"
	"dormouse/codec/ids"
)

// A loop that has fallen behind empties its inbox on every pass, because the inbox cannot tell tenants
// apart and must not fill up. Datagrams go into the overload queue (the waiting room) before their
// endpoint is loaded or their DTLS record is decrypted, which makes queueing cheap. Commands and
// datagrams from unknown senders each have a separate queue.

// MaxWait is the longest time that a datagram may wait in the overload queue before it is dropped.
const MaxWait = overload.MaxWait

const (
	// maxUnknownSenderDatagrams is the maximum number of datagrams from unknown senders that may be queued during
	// overload. Each pass of the event loop serves strangersInTurn of them.
	maxUnknownSenderDatagrams = 2048
	strangersInTurn           = 16
	// expireEvery is the interval between checks for datagrams that have been queued too long.
	expireEvery = 100 * time.Millisecond
	// forwardGap is the average interval between queued datagrams that are forwarded to another node.
	// Forwarding all of a shard's datagrams at once would overflow the UDP link.
	forwardGap = 10 * time.Microsecond
	// forwardBurst limits bursts of forwarded datagrams: forwardBurst/forwardGap of them may be sent at
	// once.
	forwardBurst = 2 * time.Millisecond
)

// lines holds the queues in which messages wait while a loop is overloaded.
type lines struct {
	room      *overload.WaitingRoom
	commands  []message // all messages other than datagrams; never dropped, because the inbox limits them
	strangers []message
	commits   overload.CommitWindow

	// The state of shard handovers; see handover.go.
	holding      bool     // the datagrams of at least one shard are being held back
	leadsChanged bool     // the set of led shards has changed since leaving was computed
	leaving      []uint32 // handles of the devices whose datagrams must go to another leader

	nextExpiry  int64 // on the loop's clock
	nextForward int64
	record      []byte   // buffer that enqueue reuses
	place       []byte   // buffer that servePlace reuses
	waiters     []waiter // buffer that servePlace reuses
}

// waiter is a datagram that has been taken out of the overload queue, together with its destination.
type waiter struct {
	*endpoint.Datagram
	to Destination
}

func (n *lines) len() int { return len(n.commands) + len(n.strangers) + n.room.Datagrams() }

// behind reports whether the event loop must queue incoming messages instead of handling them immediately. This is the
// case while it is overloaded, while earlier messages are still queued, or while a shard is changing leaders.
func (l *loop) behind() bool {
	return l.lines.len() > 0 || l.lines.holding || l.options.Tenant != nil && len(l.rest)+l.inFlight+l.parked >= overload.ShareTurns
}

// handleByTurns runs one iteration of an overloaded event loop. It sorts the new messages into queues and drops expired
// datagrams. It then handles a limited number of messages from each queue, so that no queue starves.
func (l *loop) handleByTurns() {
	for i := range l.rest {
		l.enqueue(&l.rest[i])
	}
	clear(l.rest)
	l.rest = nil
	l.followLeaders()
	n := &l.lines
	if l.clock >= n.nextExpiry {
		dropped, longest := n.room.Expire(time.Duration(l.clock))
		l.stats.expired.Add(uint64(dropped))
		l.stats.dropped.Add(uint64(dropped))
		l.stats.oldestArrival.Store(l.clock - int64(longest))
		n.nextExpiry = l.clock + int64(expireEvery)
	}
	l.serveLine(&n.commands, maxTurn/2)
	l.serveLine(&n.strangers, strangersInTurn)
	for served := 0; served < maxTurn && l.roomReady(); served += l.messageWeight() {
		if len(n.leaving) > 0 {
			l.servePlace(n.room.Take(n.place[:0], n.leaving[0]))
			n.leaving = n.leaving[1:]
		} else {
			l.servePlace(n.room.Next(n.place[:0]))
		}
	}
	l.inbox.sorted(len(n.commands))
	l.publishLines()
}

// longestWait returns how long the oldest datagram in the overload queue has been waiting, or 0 if the
// queue is empty. It is safe to call from any goroutine, and the result keeps growing while the loop is
// starved of CPU time.
func (l *loop) longestWait(now time.Time) time.Duration {
	if l.stats.roomDevices.Load() == 0 {
		return 0
	}
	return time.Duration(l.clockOf(now) - l.stats.oldestArrival.Load())
}

// mayCommit reports whether the loop may start another commit without exceeding its limit on
// uncommitted messages.
func (l *loop) mayCommit() bool {
	return l.inFlight < min(l.options.Inbox, l.lines.commits.Size(time.Duration(l.clock)))
}

// roomReady reports whether datagrams in the overload queue can be served or forwarded immediately.
func (l *loop) roomReady() bool {
	n := &l.lines
	mayPark := l.parked < enoughParked || l.parked < l.options.Inbox && n.room.HasWarm()
	return n.room.Devices() > 0 && n.nextForward <= l.clock+int64(forwardBurst) && (len(n.leaving) > 0 || n.room.HasTurns() && l.mayCommit() && mayPark)
}

// linesReady reports whether any of the overload queues has a message that can be served immediately.
func (l *loop) linesReady() bool {
	return len(l.lines.commands)+len(l.lines.strangers) > 0 && l.mayCommit() || l.roomReady()
}

// next returns the latest time at which the event loop must wake up to forward or expire queued datagrams. The time is
// on the loop's clock. The queue must not be empty.
func (n *lines) next(now int64) int64 {
	if at := n.nextForward - int64(forwardBurst)/2; at > now {
		return min(at, n.nextExpiry)
	}
	return n.nextExpiry
}

func (l *loop) serveLine(line *[]message, most int) {
	for ; most > 0 && len(*line) > 0 && l.mayCommit(); most-- {
		m := (*line)[0]
		(*line)[0] = message{}
		*line = (*line)[1:]
		l.dispatch(&m)
	}
}

// enqueue adds a message to the appropriate overload queue. A datagram for a shard that another event loop or
// node serves is forwarded there immediately, because that receiver decides whether to queue it.
func (l *loop) enqueue(m *message) {
	d, isDatagram := m.event.(*endpoint.Datagram)
	if !isDatagram {
		l.lines.commands = append(l.lines.commands, *m)
		return
	}
	isHere := l.followSends(m)
	if !isHere {
		return
	}
	if m.to.kind == toSign {
		s := l.shardOfSign(m)
		if s == nil {
			return
		}
		l.finishSigns(s)
		if !l.followSign(s, m, l.enqueueStranger) {
			return
		}
	}
	shard := l.shell.shardOf(m.to)
	id := ids.Endpoint(m.to.value) // a token begins with the same handle
	s := l.shards[shard]
	if s == nil {
		l.elsewhere(shard, m)
		return
	}
	c := s.cells.first(id.Handle())
	entry := overload.WaitingEntry{Handle: id.Handle(), Urgent: d.Late || c.awaitsDevice(), Held: s.holdsBack(d, l.clock)}
	if !l.lines.room.Has(entry.Handle) {
		var remembered bool // Options.Tenant takes a second or more to load a large fleet
		entry.Tenant, remembered = s.RememberedTenant(id)
		if !remembered {
			if c == nil && (m.to.hint || !m.to.signposted()) && !l.options.Known(entry.Handle) {
				l.enqueueStranger(s, m)
				return
			}
			entry.Tenant = l.options.Tenant(entry.Handle)
			entry.Cold = c == nil && s.queuesCold()
		}
	}
	for one := d; one != nil; one = one.Next {
		entry.Arrived = one.Arrived.Sub(l.epoch)
		entry.Record = appendWaiting(l.lines.record[:0], m.to, one, entry.Arrived)
		l.lines.record = entry.Record
		if !l.lines.room.Add(entry) {
			l.stats.shed.Add(1)
			l.stats.dropped.Add(1)
		}
	}
	l.shell.release(d)
}

func (l *loop) enqueueStranger(_ *shard, m *message) {
	if len(l.lines.strangers) < maxUnknownSenderDatagrams {
		l.lines.strangers = append(l.lines.strangers, *m)
		return
	}
	l.stats.strangersShed.Add(1)
	l.discard(m, endpoint.ErrBusy)
}

// awaitsDevice reports whether the server is in the middle of an exchange with the device. Under overload, such a
// device's datagrams get priority so that the exchange does not time out. It returns false if c is nil.
func (c *cell) awaitsDevice() bool {
	return c != nil && c.state != nil && (c.greeted || c.state.Busy() || c.state.Waiting())
}

// serveWaiting immediately handles all queued datagrams of a device. It is called before any other event for that
// device, so that events stay in order.
func (l *loop) serveWaiting(id ids.Endpoint) {
	// Without this, a timer could expire a registration whose Update is still queued, or a new DTLS session could make
	// the queued records undecryptable.
	if n := &l.lines; n.room.Has(id.Handle()) {
		l.servePlace(n.room.Take(n.place[:0], id.Handle()))
	}
}

// servePlace decodes the datagrams that were queued for one device during overload, and dispatches them in order of
// arrival.
func (l *loop) servePlace(records []byte) {
	l.lines.place = records
	waiters := l.lines.waiters[:0]
	for len(records) > 0 {
		w := waiter{Datagram: l.shell.Take()}
		w.to, records = parseWaiting(records, w.Datagram, l.epoch)
		waiters = insertByArrival(waiters, w)
	}
	l.lines.waiters = waiters
	var m message
	var last *endpoint.Datagram
	for _, w := range waiters {
		d := w.Datagram
		to := w.to
		if l.shards[l.shell.shardOf(to)] == nil {
			l.lines.nextForward = max(l.lines.nextForward, l.clock) + int64(forwardGap)
		}
		// Consecutive datagrams with the same destination and return path can be combined into one event.
		if last != nil && l.options.Chains && to == m.to && d.Path == last.Path && !d.Path.Bootstrap() {
			last.Next = d
			last = d
			continue
		}
		if last != nil {
			l.dispatch(&m)
		}
		m = message{to: to, event: d}
		last = d
	}
	if last != nil {
		l.dispatch(&m)
	}
}

// discardLines discards all queued messages when the loop stops, and notifies the callers that are
// waiting for them.
func (l *loop) discardLines() {
	l.discardAll(l.lines.commands)
	l.discardAll(l.lines.strangers)
	l.stats.dropped.Add(uint64(l.lines.room.Datagrams()))
}

// Waiting holds statistics about the datagrams that are queued because the node is overloaded.
type Waiting struct {
	Devices, Datagrams int
	Bytes, MaxBytes    int
	Longest            time.Duration // how long the oldest datagram has been waiting
}

// Waiting returns the current statistics of the overload queues. It takes no lock and may be called at
// any time.
func (s *Shell) Waiting() Waiting {
	sum := Waiting{MaxBytes: s.options.RoomBytes}
	for _, l := range s.loops {
		if devices := int(l.stats.roomDevices.Load()); devices > 0 {
			sum.Devices += devices
			sum.Datagrams += int(l.stats.roomDatagrams.Load())
			sum.Bytes += int(l.stats.roomBytes.Load())
			sum.Longest = max(sum.Longest, l.longestWait(time.Now()))
		}
	}
	return sum
}

// publishLines copies the sizes of the overload queues to atomic counters that other goroutines can
// read.
func (l *loop) publishLines() {
	n := &l.lines
	c := &l.stats
	if waiting := int64(n.len()); waiting > 0 || c.inLines.Load() > 0 {
		c.inLines.Store(waiting)
		c.roomDevices.Store(int64(n.room.Devices()))
		c.roomDatagrams.Store(int64(n.room.Datagrams()))
		c.roomBytes.Store(int64(n.room.Bytes()))
	}
}
