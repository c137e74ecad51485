package route

import (
	"context"
	"sync"
	"time"
)

const (
	// unread is the pseudo tenant name under which overload queues hold a device's requests until the
	// device's tenant has been read from the store. No real tenant can have this name.
	unread = "??"
	// maxWanted is the maximum number of endpoint ID ranges that wait to be loaded into the TenantCache. A
	// request beyond this limit is dropped, and is repeated when the next datagram for that range arrives.
	maxWanted = 4096
	// rereadAfter is the minimum age at which a cached range of endpoint IDs is read again because a device
	// is missing from it. Each endpoint in the range adds rereadPerEndpoint to this age. Newly added devices
	// are thus soon assigned to their tenant, while unknown devices cause few reads.
	rereadAfter       = time.Second
	rereadPerEndpoint = 20 * time.Millisecond
)

// TenantReader looks up the tenants of endpoints for the shards' event loops, which must never wait for the
// store. It responds from a TenantCache, and loads missing entries into the cache in the background.
type TenantReader struct {
	cache   *TenantCache
	wanted  chan idRange
	pending sync.Map // contains the ranges in wanted, and the range that is being read
}

// NewTenantReader returns a TenantReader that uses the given cache. The caller must call Run to fill
// the cache.
func NewTenantReader(cache *TenantCache) *TenantReader {
	return &TenantReader{cache: cache, wanted: make(chan idRange, maxWanted)}
}

// Tenant returns the tenant under which an endpoint's requests are queued during overload. The handle is the
// upper 32 bits of the endpoint's ID. The result is a placeholder if the endpoint is unknown or has not been
// read from the store yet. Tenant does not block.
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

// Knows reports whether the store may contain an endpoint with the given handle (the upper 32 bits of its
// ID). It returns false only if the cache has been loaded for that handle and has no such endpoint. Knows
// does not block.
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

// Run reads the ID ranges that Tenant did not find in the cache, until ctx is done.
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
