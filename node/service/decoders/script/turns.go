package script

import (
	"slices"
	"time"
)

const (
	// maxCredit limits the head start that an idle tenant or decoder gets in the fair scheduling of scripts.
	// However long it was idle, it is treated as having used at most this much less worker time than the
	// active ones.
	maxCredit = 100 * time.Millisecond
	// maxCharge is the most worker time that the fair scheduler charges a tenant for one script run. Without
	// this limit, a pause of the whole machine would penalize the tenant whose script happened to be running.
	maxCharge = 2 * time.Second
)

// A ticket is a call's entry in the scheduler. It represents one run on a worker, from queueing until
// the run has finished.
type ticket struct {
	tenant, decoder string
	again           bool          // the run is a retry, which goes ahead of its decoder's other calls
	granted         chan struct{} // closed by the pool when the run may begin
}

// fairScheduler is the fair scheduler that decides which script call gets the next free worker process. It picks the
// tenant that has used the least worker time, and then that tenant's decoder that has used the least.
//
// One tenant can never occupy all workers. The same limit applies to all tenants with slow scripts taken
// together. The scheduler reads no clock and is not safe for concurrent use.
type fairScheduler struct {
	workers int // at least 2
	all     account
}

// An account tracks the worker time that a tenant or a decoder has used. Accounts form a tree with
// three levels: the root, the tenants and their decoders.
type account struct {
	name             string
	used             time.Duration // the worker time used, measured on the parent's clock
	waiting, running int
	slow             bool // its last run took longer than maxCredit

	clock    time.Duration // the highest value of used that a child had when it was scheduled
	children []*account    // oldest first
	queue    []*ticket     // the waiting tickets; used only in a decoder's account
}

// add queues a script call (ticket) for its tenant and decoder. A retry goes to the front of the decoder's
// queue.
func (s *fairScheduler) add(t *ticket) {
	decoder := s.updateAccounts(t, +1, 0, 0)
	if t.again {
		decoder.queue = slices.Insert(decoder.queue, 0, t)
	} else {
		decoder.queue = append(decoder.queue, t)
	}
}

// next picks the waiting script call that should get the next free worker, marks it as running and returns
// it. It returns nil if no waiting call may run now.
func (s *fairScheduler) next() *ticket {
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
	s.updateAccounts(t, -1, +1, 0)
	return t
}

// remove takes a waiting or running script call out of the scheduler. For a running call, it charges the
// worker time in the argument used to the call's tenant and decoder.
func (s *fairScheduler) remove(t *ticket, used time.Duration) {
	decoder := s.all.child(t.tenant).child(t.decoder)
	if i := slices.Index(decoder.queue, t); i >= 0 {
		decoder.queue = slices.Delete(decoder.queue, i, i+1)
		s.updateAccounts(t, -1, 0, 0)
	} else {
		s.all.child(t.tenant).slow = used > maxCredit
		s.updateAccounts(t, 0, -1, min(used, maxCharge))
	}
}

// updateAccounts updates the scheduler's accounts for a script call: those of its decoder, its tenant and the root. It
// adds the arguments to each account's number of waiting calls, number of running calls and used worker time.
// It returns the decoder's account.
func (s *fairScheduler) updateAccounts(t *ticket, waiting, running int, used time.Duration) *account {
	tenant := s.all.child(t.tenant)
	decoder := tenant.child(t.decoder)
	for _, a := range []*account{&s.all, tenant, decoder} {
		a.waiting += waiting
		a.running += running
		a.used += used
		if a.idle() { // past usage matters only while calls compete for workers
			a.children = nil
		}
	}
	return decoder
}

func (a *account) idle() bool { return a.waiting+a.running == 0 }

// child returns the account of the named tenant or decoder below a, and creates it if necessary. A new
// account starts with maxCredit less used time than the active accounts, so that it is scheduled soon.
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

// chooseChild returns the child account (a tenant or a decoder) whose call should run next, or nil if there
// is none. It considers the children that have waiting calls and for which mayBegin returns true, and picks
// the one that has used the least worker time. It also deletes idle children whose usage is no higher than
// that of a new account.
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

// rank returns the account's used worker time plus an estimate for its unfinished runs. The account with the
// lowest rank is scheduled first. Without the estimate, a new account would get all free workers before its
// first run had finished.
func (a *account) rank() time.Duration { return a.used + time.Duration(a.running)*maxCredit }
