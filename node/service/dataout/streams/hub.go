package streams

import (
	"context"
	"log/slog"
	"sync"
	"time"

	"dormouse/internal/util/timing"
	"dormouse/node/api"
	"dormouse/node/api/access"
	"dormouse/node/service/dataout/feed"
	"dormouse/node/service/selections"
)

const (
	// MaxOfNode is the maximum number of open event streams, WebSockets and long polls on one node.
	MaxOfNode = 1024
	// MaxOfTenant is the maximum number of open event streams, WebSockets and long polls of one tenant
	// on one node.
	MaxOfTenant = 256
	// WriteTimeout is how long a streaming client may take to accept one write before its connection is
	// closed.
	WriteTimeout = 30 * time.Second
	// checkInterval is how often the login of an open stream is revalidated.
	checkInterval = 10 * time.Second
)

// ErrStopping is the error with which streams are closed or rejected while their node shuts down.
var ErrStopping = api.Refuse(api.ErrBusy, "The node is shutting down. Reconnect to continue.")

// Options holds the dependencies of a Hub.
type Options struct {
	Log    *feed.Log
	Users  Users
	Logger *slog.Logger

	Selections *selections.Registry // needed only for a Request with a Choice
}

// Hub manages the streaming clients of one node: their admission, their logins and their shared access
// to the change log. Its methods may be called concurrently.
type Hub struct {
	o       Options
	running context.Context // cancelled when Run stops
	stop    context.CancelFunc
	pages   pageCache
	working sync.WaitGroup // the work that Run waits for before it returns; see Enter

	mu      sync.Mutex // guards the following fields; never held while reading or writing the log
	tenants map[tenantKey]*tenantLog
	open    map[string]int // number of open streams per tenant
	total   int
}

// New returns a Hub. The caller must keep Run running for as long as the Hub has clients.
func New(o Options) *Hub {
	h := &Hub{o: o, tenants: map[tenantKey]*tenantLog{}, open: map[string]int{}}
	h.running, h.stop = context.WithCancel(context.Background())
	return h
}

// Run renews the change log leases and expires cached pages until ctx is done. It then closes all
// streams and waits for them to finish.
func (h *Hub) Run(ctx context.Context) {
	defer h.working.Wait()
	defer func() {
		h.mu.Lock()
		defer h.mu.Unlock()
		h.stop()
	}()
	for range timing.Ticks(ctx.Done(), upkeepInterval) {
		h.pages.dropOld()
		h.maintainTenants(ctx)
	}
}

// Running returns a context that is cancelled when the node shuts down.
func (h *Hub) Running() context.Context { return h.running }

// Enter registers work that must finish before Run returns. The caller must call the returned function leave
// when the work is done. During shutdown, Enter returns ErrStopping. A caller of Admit does not need to call
// Enter.
//
// Enter keeps WebSocket handlers from using a closed store: the HTTP server's shutdown does not wait for
// them, but the node closes its store only after Run has returned.
func (h *Hub) Enter() (leave func(), err error) {
	h.mu.Lock()
	defer h.mu.Unlock()
	if h.running.Err() != nil {
		return nil, ErrStopping
	}
	h.working.Add(1)
	return h.working.Done, nil
}

// Admit checks that a client's login has the permissions in needs, and reserves one of the node's
// limited stream slots for the client. The returned context is cancelled, with a cause, when the node
// stops, the login ends or the user loses one of these permissions. The caller must call release to
// free the slot.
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
	if err := h.reserveSlot(g.Tenant); err != nil {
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

// Open returns the number of streams that are currently open on this node.
func (h *Hub) Open() int {
	h.mu.Lock()
	defer h.mu.Unlock()
	return h.total
}

// reserveSlot reserves a stream slot for a tenant. It returns an error if the node is stopping, or if the
// tenant or the node has reached its limit.
func (h *Hub) reserveSlot(tenant string) error {
	h.mu.Lock()
	defer h.mu.Unlock()
	switch {
	case h.running.Err() != nil:
		return ErrStopping
	case h.open[tenant] >= MaxOfTenant:
		return api.Refuse(api.ErrLimit, "The tenant has reached its limit of %d open streams on this node.", MaxOfTenant)
	case h.total >= MaxOfNode:
		return api.Refuse(api.ErrBusy, "This node has reached its limit of %d open streams.", MaxOfNode)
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
	h.open[tenant]--
	if h.open[tenant] == 0 {
		delete(h.open, tenant)
	}
}
