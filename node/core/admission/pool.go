// Package admission shares a node's capacity for one kind of request among tenants, so that no tenant can lock the
// others out.
//
// A tenant gets a further slot only while it holds fewer slots than are free. One tenant can therefore use half of a
// pool, a second one half of the rest, and so on. A running request is never interrupted.
package admission

import (
	"context"
	"net/http"
	"slices"
	"sync"
	"time"

	"dormouse/node/api"
)

// Limits describe a Pool.
type Limits struct {
	Noun  string // names the requests in a rejection, such as "exports"
	Share int    // the most slots that one tenant can hold; the pool has twice as many
	// Queue is the number of each tenant's requests that may wait for a slot, and Patience is how long they wait.
	// Without a queue, a request that finds no slot gets api.ErrBusy. With a queue, a rejection is an api.ErrLimit.
	Queue    int
	Patience time.Duration
}

// Pool holds the slots for one kind of request. It is safe for concurrent use.
type Pool struct {
	limits Limits

	mu      sync.Mutex
	free    int
	held    map[string]int // by tenant
	waiting []*waiter      // in the order of arrival
}

type waiter struct {
	tenant   string
	admitted chan struct{}
}

// New returns a pool whose slots are all free.
func New(l Limits) *Pool { return &Pool{limits: l, free: 2 * l.Share, held: map[string]int{}} }

// NewExports returns the pool that all streamed files of a node share. An export can need about 50 MiB.
func NewExports() *Pool {
	return New(Limits{Noun: "exports", Share: 8, Queue: 64, Patience: 5 * time.Minute})
}

// Take gives a tenant a slot, for which it may wait. Unless it fails, the caller must call release exactly once.
func (p *Pool) Take(ctx context.Context, tenant string) (release func(), err error) {
	w, err := p.takeOrEnqueue(tenant)
	if w != nil {
		err = p.await(ctx, w)
	}
	if err != nil {
		return nil, err
	}
	return func() { p.release(tenant) }, nil
}

// Admit is Take for an HTTP request. It extends the connection's deadlines, so that they do not end the wait.
func (p *Pool) Admit(w http.ResponseWriter, r *http.Request, tenant string) (release func(), err error) {
	if p.limits.Queue > 0 {
		control := http.NewResponseController(w)
		deadline := time.Now().Add(p.limits.Patience + time.Minute)
		_ = control.SetWriteDeadline(deadline) // a request within the process has no deadlines
		if r.ContentLength != 0 {              // without a body, an expired read deadline would cancel the request
			_ = control.SetReadDeadline(deadline)
		}
	}
	return p.Take(r.Context(), tenant)
}

// takeOrEnqueue takes a slot and returns nil, or returns the request's place in the queue.
func (p *Pool) takeOrEnqueue(tenant string) (*waiter, error) {
	p.mu.Lock()
	defer p.mu.Unlock()
	if p.held[tenant] < p.free {
		p.occupy(tenant)
		return nil, nil
	}
	queued := 0
	for _, w := range p.waiting {
		if w.tenant == tenant {
			queued++
		}
	}
	if queued == p.limits.Queue {
		return nil, p.refusal(tenant)
	}
	w := &waiter{tenant, make(chan struct{})}
	p.waiting = append(p.waiting, w)
	return w, nil
}

// await returns nil if w has got a slot, and otherwise removes it from the queue.
func (p *Pool) await(ctx context.Context, w *waiter) error {
	select {
	case <-w.admitted:
	case <-ctx.Done():
	case <-time.After(p.limits.Patience):
	}
	p.mu.Lock()
	defer p.mu.Unlock()
	at := slices.Index(p.waiting, w)
	if at < 0 {
		return nil
	}
	p.waiting = slices.Delete(p.waiting, at, at+1)
	if ctx.Err() != nil {
		return ctx.Err()
	}
	return p.refusal(w.tenant)
}

func (p *Pool) occupy(tenant string) {
	p.held[tenant]++
	p.free--
}

// release frees a slot, and admits the waiting requests that now fit.
func (p *Pool) release(tenant string) {
	p.mu.Lock()
	defer p.mu.Unlock()
	p.free++
	p.held[tenant]--
	if p.held[tenant] == 0 {
		delete(p.held, tenant)
	}
	for at := p.nextInTurn(); at >= 0; at = p.nextInTurn() {
		p.occupy(p.waiting[at].tenant)
		close(p.waiting[at].admitted)
		p.waiting = slices.Delete(p.waiting, at, at+1)
	}
}

// nextInTurn returns the index of the oldest request of the tenant that holds the fewest slots, or -1 if none fits.
func (p *Pool) nextInTurn() int {
	next := -1
	fewest := p.free
	for i, w := range p.waiting {
		if p.held[w.tenant] < fewest {
			next = i
			fewest = p.held[w.tenant]
		}
	}
	return next
}

func (p *Pool) refusal(tenant string) error {
	kind := api.ErrBusy
	if p.limits.Queue > 0 {
		kind = api.ErrLimit
	}
	if p.held[tenant] == 0 {
		return api.Refuse(kind, "The node has reached its limit of %d concurrent %s. Try again later.", 2*p.limits.Share, p.limits.Noun)
	}
	return api.Refuse(kind, "The tenant has reached its limit of concurrent %s on this node, which is currently %d. Try again when some have ended.",
		p.limits.Noun, p.held[tenant])
}
