package shell

import (
	"sync"
	"sync/atomic"
	"time"

	"dormouse/actors/endpoint"
	"dormouse/internal/util/timing"
)

// message is what was admitted for a loop: an event or an errand.
type message struct {
	to    Destination
	event endpoint.Event
	do    *errand
	timer *shard // whose durable timer this is, nil: it is none

	isSignRead, isDeviceRead bool // it has been parked for that; see parking.go
	followsSends             bool // see sameaddress.go
}

func (m *message) isDatagram() bool {
	_, is := m.event.(*endpoint.Datagram)
	return is
}

// order is a change of what the loop owns. One of its functions is called: ended
// where the loop has ended before.
type order struct{ run, ended func() }

// inbox is how other goroutines reach a loop. What comes from outside is
// bounded, and refused beyond; what the shell tells itself (commits, signposts)
// is bounded by what is in flight, which is bounded by the loop.
type inbox struct {
	limit   int
	burst   int           // datagrams are admitted so far beyond limit
	wake    chan struct{} // one token: the loop sleeps and has work
	waiting atomic.Int64  // len(outside) + held, for those without the lock

	takenSince time.Time // the field since of the messages that were taken last; only the loop uses it

	mu       sync.Mutex // never held while a function of others runs
	outside  []message
	since    time.Time // when the first datagram in outside came; zero if there is none
	held     int       // messages that the loop took and has not handled yet
	commands int       // in outside
	lined    int       // commands that the loop took, and that may still wait
	inside   []func()
	orders   []order
	asleep   bool
	closed   bool // nothing is taken from outside any more
	ended    bool // nor from inside: the loop has ended
}

func newInbox(limit int) *inbox {
	return &inbox{limit: limit, wake: make(chan struct{}, 1)}
}

// put admits a message: endpoint.ErrBusy when full, endpoint.ErrClosed.
func (in *inbox) put(m message) error {
	datagram := m.isDatagram()
	in.mu.Lock()
	if in.closed {
		in.mu.Unlock()
		return endpoint.ErrClosed
	}
	if in.full(datagram) {
		in.mu.Unlock()
		return endpoint.ErrBusy
	}
	if !datagram {
		in.commands++
	} else if in.since.IsZero() {
		in.since = time.Now()
	}
	in.outside = append(in.outside, m)
	in.hold(in.held)
	in.unlock()
	return nil
}

// full reports that there is no room for a datagram, or for a command. Where a loop has lines,
// neither takes the room of the other. mu is held.
func (in *inbox) full(datagram bool) bool {
	if in.burst > 0 && !datagram {
		return in.commands+in.lined >= in.limit
	}
	return len(in.outside)+in.held >= in.limit+in.burst
}

// hold sets how many messages the loop holds. mu is held.
func (in *inbox) hold(n int) {
	in.held = n
	in.waiting.Store(int64(len(in.outside) + n))
}

// sorted says that the loop has put all that it took into its lines, where so many commands
// still wait.
func (in *inbox) sorted(commands int) {
	in.mu.Lock()
	in.lined = commands
	in.hold(0)
	in.mu.Unlock()
}

// post hands f to the loop. After its end f is forgotten.
func (in *inbox) post(f func()) {
	in.mu.Lock()
	if in.ended {
		in.mu.Unlock()
		return
	}
	in.inside = append(in.inside, f)
	in.unlock()
}

// order hands an order to the loop. There is no bound: those who lead are few,
// and wait for the answer.
func (in *inbox) order(o order) {
	in.mu.Lock()
	if in.ended {
		in.mu.Unlock()
		o.ended()
		return
	}
	in.orders = append(in.orders, o)
	in.unlock()
}

// end refuses all there is, and returns the orders that were not carried out.
func (in *inbox) end() []order {
	in.mu.Lock()
	defer in.mu.Unlock()
	in.closed, in.ended = true, true
	left := in.orders
	in.orders, in.inside = nil, nil
	return left
}

// unlock releases mu and wakes the loop if it sleeps.
func (in *inbox) unlock() {
	wake := in.asleep
	in.asleep = false
	in.mu.Unlock()
	if wake {
		timing.Wake(in.wake)
	}
}

// take swaps what is inside for the empty slices given, and what came from
// outside too if the loop holds nothing anymore. lined commands wait in their line.
func (in *inbox) take(orders []order, inside []func(), outside []message, held, lined int) ([]order, []func(), []message, bool) {
	in.mu.Lock()
	defer in.mu.Unlock()
	in.asleep = false
	orders, in.orders = in.orders, orders
	inside, in.inside = in.inside, inside
	in.lined = min(in.lined, held+lined)
	fresh := held == 0 && len(in.outside) > 0
	if fresh {
		outside, in.outside = in.outside, outside
		held = len(outside)
		in.takenSince, in.since = in.since, time.Time{}
		in.lined, in.commands = in.lined+in.commands, 0
	}
	in.hold(held)
	return orders, inside, outside, fresh
}

// sleep reports that nothing came; the next put or post will fill wake. held
// is what the loop still holds: then it takes nothing from outside for now.
func (in *inbox) sleep(held int) bool {
	in.mu.Lock()
	defer in.mu.Unlock()
	in.hold(held)
	in.asleep = len(in.inside)+len(in.orders) == 0 && (held > 0 || len(in.outside) == 0)
	return in.asleep
}

// close refuses what comes from outside from now on.
func (in *inbox) close() {
	in.mu.Lock()
	in.closed = true
	in.mu.Unlock()
}
