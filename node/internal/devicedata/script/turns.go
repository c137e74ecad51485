package script

import (
	"slices"
	"time"
)

const (
	// maxCredit is how far an account can be behind those that are served, however long it was idle.
	maxCredit = 100 * time.Millisecond
	// maxCharge bounds the cost of one turn, so that a pause of the machine puts nobody in debt.
	maxCharge = 2 * time.Second
)

// A ticket is a call's claim to one turn at a worker.
type ticket struct {
	tenant, decoder string
	again           bool          // a second run, which goes before the other calls of its decoder
	granted         chan struct{} // for the pool
}

// turns decides who gets the next worker: the tenant that has used the least worker time, and of
// its decoders likewise. One tenant never gets all workers, and neither do all slow ones together. It has no clock and no lock.
type turns struct {
	workers int // at least 2
	all     account
}

// An account is a node of a tree with three levels: everybody, tenants and decoders.
type account struct {
	name             string
	used             time.Duration // on the clock of its parent
	waiting, running int
	slow             bool // its last turn took longer than maxCredit

	clock    time.Duration // the most that a child had used when it got a turn
	children []*account    // oldest first
	queue    []*ticket     // only of a decoder
}

// add lets a ticket wait.
func (s *turns) add(t *ticket) {
	decoder := s.book(t, +1, 0, 0)
	if t.again {
		decoder.queue = slices.Insert(decoder.queue, 0, t)
	} else {
		decoder.queue = append(decoder.queue, t)
	}
}

// next begins a turn, and returns its ticket. It returns nil if nobody may begin now.
func (s *turns) next() *ticket {
	if s.all.running == s.workers {
		return nil
	}
	slow := 0
	for _, c := range s.all.children {
		if c.slow {
			slow += c.running
		}
	}
	tenant := s.all.chooseChild(func(c *account) bool { return c.running < s.workers-1 && (!c.slow || slow < s.workers-1) })
	if tenant == nil {
		return nil
	}
	decoder := tenant.chooseChild(func(*account) bool { return true })
	t := decoder.queue[0]
	decoder.queue = decoder.queue[1:]
	s.book(t, -1, +1, 0)
	return t
}

// remove ends the wait of a ticket, or its turn, which has used so much worker time.
func (s *turns) remove(t *ticket, used time.Duration) {
	decoder := s.all.child(t.tenant).child(t.decoder)
	if i := slices.Index(decoder.queue, t); i >= 0 {
		decoder.queue = slices.Delete(decoder.queue, i, i+1)
		s.book(t, -1, 0, 0)
	} else {
		s.all.child(t.tenant).slow = used > maxCredit
		s.book(t, 0, -1, min(used, maxCharge))
	}
}

// book adds to the three accounts of a ticket, and returns that of its decoder.
func (s *turns) book(t *ticket, waiting, running int, used time.Duration) *account {
	tenant := s.all.child(t.tenant)
	decoder := tenant.child(t.decoder)
	for _, a := range []*account{&s.all, tenant, decoder} {
		a.waiting += waiting
		a.running += running
		a.used += used
		if a.idle() { // debts matter only while somebody competes
			a.children = nil
		}
	}
	return decoder
}

func (a *account) idle() bool { return a.waiting+a.running == 0 }

// child finds or opens an account.
func (a *account) child(name string) *account {
	for _, c := range a.children {
		if c.name == name {
			return c
		}
	}
	c := &account{name: name, used: a.clock - maxCredit}
	a.children = append(a.children, c)
	return c
}

// chooseChild returns the waiting child that has used least, of those that
// may begin, or nil. It forgets idle children that are no worse off than a new one.
func (a *account) chooseChild(mayBegin func(*account) bool) (chosen *account) {
	floor := a.clock - maxCredit
	a.children = slices.DeleteFunc(a.children, func(c *account) bool { return c.idle() && c.used <= floor })
	for _, c := range a.children {
		c.used = max(c.used, floor)
		if c.waiting > 0 && mayBegin(c) && (chosen == nil || c.rank() < chosen.rank()) {
			chosen = c
		}
	}
	if chosen != nil {
		a.clock = max(a.clock, chosen.used)
	}
	return chosen
}

// rank counts running turns too, or a newcomer would get all free workers before its first charge.
func (a *account) rank() time.Duration { return a.used + time.Duration(a.running)*maxCredit }
