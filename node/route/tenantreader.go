package route

import (
	"context"
	"sync"
	"time"
)

const (
	// unread is the line of devices whose range is not read yet. No tenant has this name.
	unread = "??"
	// maxWanted ranges may wait to be read. Further ones are asked for again by their next datagram.
	maxWanted = 4096
	// A range that lacks a device is read again after rereadAfter, and rereadPerEndpoint for each
	// endpoint in it. So new devices soon find their line, and strangers cause few reads.
	rereadAfter       = time.Second
	rereadPerEndpoint = 20 * time.Millisecond
)

// TenantReader tells the shell's loops whose the endpoints are. A loop must not wait for the
// store, so the reader answers from a TenantCache, and fills that in the background.
type TenantReader struct {
	cache   *TenantCache
	wanted  chan idRange
	pending sync.Map // has the ranges of wanted, and the one that is being read
}

// NewTenantReader makes a reader that needs Run.
func NewTenantReader(cache *TenantCache) *TenantReader {
	return &TenantReader{cache: cache, wanted: make(chan idRange, maxWanted)}
}

// Tenant names the line of the endpoint with a handle. It does not block.
func (r *TenantReader) Tenant(handle uint32) string {
	in := r.cache.rangeOf(handle)
	o := r.cache.cached(in)
	if o == nil {
		r.request(in)
		return unread
	}
	tenant := o.tenant(handle)
	if tenant == strangers && time.Since(o.read) >= rereadAfter+time.Duration(len(o.handles))*rereadPerEndpoint {
		r.request(in)
	}
	return tenant
}

// Knows reports that an endpoint with the handle is stored, or that this is not known yet. It does not block.
func (r *TenantReader) Knows(handle uint32) bool { return r.Tenant(handle) != strangers }

func (r *TenantReader) request(in idRange) {
	if _, pending := r.pending.LoadOrStore(in, nil); pending {
		return
	}
	select {
	case r.wanted <- in:
	default:
		r.pending.Delete(in)
	}
}

// Run reads the ranges that Tenant has missed, until ctx ends.
func (r *TenantReader) Run(ctx context.Context) {
	for {
		select {
		case <-ctx.Done():
			return
		case in := <-r.wanted:
			r.cache.read(in)
			r.pending.Delete(in)
		}
	}
}
