// Package streams serves changes to clients that pull them from any node. It has what all three
// protocols share, and the simplest of them, server-sent events. The other two are the packages
// realtime and notification2.
//
//	feed.Log ─▶ recent pages, shared ─▶ Follower, one for each client ─▶ protocol
//
// A Follower returns every change behind its position, those of one shard in order. It holds one
// page at a time, so a slow client lags in the log and not in memory. A Hub bounds the clients, ends
// them with their login, and holds the leases that make the shards log what live clients want.
package streams

import (
	"context"
	"log/slog"
	"sync"
	"time"

	"dormouse/actors/access"
	"dormouse/node/backend"
	"dormouse/node/internal/dataout/feed"
)

const (
	// MaxOfNode bounds the open streams, sockets and long polls of a node.
	MaxOfNode = 1024
	// MaxOfTenant bounds those of one tenant at a node.
	MaxOfTenant = 256
	// WriteTimeout is how long a client may take to accept one write. Then it is closed.
	WriteTimeout = 30 * time.Second
	// checkInterval is how often the login of an open stream is checked.
	checkInterval = 10 * time.Second
)

// ErrStopping ends the streams of a node that stops.
var ErrStopping = backend.Refuse(backend.ErrBusy, "The node is stopping: connect again.")

// Options are all mandatory.
type Options struct {
	Log    *feed.Log
	Users  Users
	Logger *slog.Logger
}

// Hub is the streams of one node. Its methods may be called concurrently.
type Hub struct {
	o       Options
	running context.Context // ends when Run does
	stop    context.CancelFunc
	pages   pageCache
	working sync.WaitGroup // see Enter

	mu      sync.Mutex // guards what follows; the log is never read or written under it
	tenants map[tenantKey]*tenantLog
	open    map[string]int // streams by tenant
	total   int
}

// New makes a hub. Run must run while it has clients.
func New(o Options) *Hub {
	h := &Hub{o: o, tenants: map[tenantKey]*tenantLog{}, open: map[string]int{}}
	h.running, h.stop = context.WithCancel(context.Background())
	return h
}

// Run renews leases until ctx is done, and then ends all streams and waits for them.
func (h *Hub) Run(ctx context.Context) {
	defer h.working.Wait()
	defer func() {
		h.mu.Lock()
		defer h.mu.Unlock()
		h.stop()
	}()
	tick := time.NewTicker(upkeepInterval)
	defer tick.Stop()
	for {
		select {
		case <-ctx.Done():
			return
		case <-tick.C:
			h.pages.dropOld()
			h.tendTenants(ctx)
		}
	}
}

// Running ends when the node stops.
func (h *Hub) Running() context.Context { return h.running }

// Enter makes Run wait until leave is called. The HTTP server does not wait for sockets, and the
// node closes its store after Run. Admit includes it.
func (h *Hub) Enter() (leave func(), err error) {
	h.mu.Lock()
	defer h.mu.Unlock()
	if h.running.Err() != nil {
		return nil, ErrStopping
	}
	h.working.Add(1)
	return h.working.Done, nil
}

// Admit takes one of the places for streams. The context that it returns ends, with the cause, when
// the node stops, the login ends, or the user loses one of the permissions. release frees the place.
func (h *Hub) Admit(ctx context.Context, g Grant, needs access.Permissions) (_ context.Context, release func(), err error) {
	check := func() error {
		by, err := h.Check(&g)
		if err != nil {
			return err
		}
		return by.Must(needs)
	}
	if err := check(); err != nil {
		return nil, nil, err
	}
	if err := h.takePlace(g.Tenant); err != nil {
		return nil, nil, err
	}
	ctx, cancel := context.WithCancelCause(ctx)
	h.working.Go(func() {
		for ctx.Err() == nil {
			select {
			case <-ctx.Done():
			case <-h.running.Done():
				cancel(ErrStopping)
			case <-time.After(checkInterval):
				if err := check(); err != nil {
					cancel(err)
				}
			}
		}
	})
	return ctx, sync.OnceFunc(func() {
		cancel(nil)
		h.freePlace(g.Tenant)
	}), nil
}

// Open returns how many places are taken.
func (h *Hub) Open() int {
	h.mu.Lock()
	defer h.mu.Unlock()
	return h.total
}

func (h *Hub) takePlace(tenant string) error {
	h.mu.Lock()
	defer h.mu.Unlock()
	switch {
	case h.running.Err() != nil:
		return ErrStopping
	case h.open[tenant] >= MaxOfTenant:
		return backend.Refuse(backend.ErrLimit, "The tenant has %d streams at this node, which is the most.", MaxOfTenant)
	case h.total >= MaxOfNode:
		return backend.Refuse(backend.ErrBusy, "The node has %d streams, which is the most.", MaxOfNode)
	}
	h.open[tenant]++
	h.total++
	h.working.Add(1)
	return nil
}

func (h *Hub) freePlace(tenant string) {
	h.mu.Lock()
	defer h.mu.Unlock()
	h.total--
	h.working.Done()
	if h.open[tenant]--; h.open[tenant] == 0 {
		delete(h.open, tenant)
	}
}
