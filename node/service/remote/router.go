package remote

import (
	"context"
	"sync"
	"sync/atomic"
	"time"

	"dormouse/actors/endpoint"
	"dormouse/codec/ids"
	"dormouse/codec/wire"
	"dormouse/node/core/owner"
	"dormouse/node/service/fleet"
)

// Shell is what actors/shell is asked for.
type Shell interface {
	Post(id ids.Endpoint, ev endpoint.Event) error
	SetSign(sign wire.Sign, id ids.Endpoint, done func(error)) error
	ClaimSign(sign wire.Sign, id ids.Endpoint, arrived time.Time, done func(error)) error
	ClearSign(sign wire.Sign, id ids.Endpoint) error
}

// parts are what requests are carried out by.
type parts struct {
	shell Shell
	fleet *fleet.Fleet
}

// maxErrands bounds the sessions and signposts that are on their way to other
// nodes; beyond it the answer is endpoint.ErrBusy.
const maxErrands = 4096

// Router takes reads, sessions and signposts to their owners. Its methods may be called
// concurrently.
type Router struct {
	*owner.Door
	parts atomic.Pointer[parts]
	signs signBatches

	life    context.Context // ends with Close
	end     context.CancelFunc
	mu      sync.Mutex // guards what follows
	closed  bool
	errands int // under way
	most    int // maxErrands
	running sync.WaitGroup
}

// New makes a router that reads, and answers others who do. All else needs Join.
func New(d *owner.Door) *Router {
	r := &Router{Door: d, most: maxErrands, signs: signBatches{open: map[ids.Node]*[]signChange{}}}
	r.life, r.end = context.WithCancel(context.Background())
	for kind, serve := range map[byte]owner.Server{
		owner.KindGet: r.serveGet, owner.KindFind: r.serveFind, owner.KindScan: r.serveScan, owner.KindReads: r.serveReads,
		owner.KindEstablish: r.serveEstablish, owner.KindSign: r.serveSign, owner.KindSigns: r.serveSigns, owner.KindSelect: r.serveSelect,
	} {
		d.Handle(kind, serve)
	}
	return r
}

// Join gives the router what it carries requests out by. It is called before the door is
// opened, and nothing else but State may be used before.
func (r *Router) Join(s Shell, f *fleet.Fleet) { r.parts.Store(&parts{s, f}) }

// Close ends what is on its way to other nodes, and waits for that.
func (r *Router) Close() {
	r.mu.Lock()
	r.closed = true
	r.mu.Unlock()
	r.end()
	r.running.Wait()
}

// errand runs f in a goroutine of its own.
func (r *Router) errand(f func(ctx context.Context)) error {
	r.mu.Lock()
	defer r.mu.Unlock()
	switch {
	case r.closed:
		return endpoint.ErrClosed
	case r.errands >= r.most:
		return endpoint.ErrBusy
	}
	r.errands++
	r.running.Go(func() {
		defer func() {
			r.mu.Lock()
			defer r.mu.Unlock()
			r.errands--
		}()
		ctx, cancel := context.WithTimeout(r.life, owner.Patience)
		defer cancel()
		f(ctx)
	})
	return nil
}
