package route

import (
	"math/rand/v2"
	"slices"
	"sync"
	"time"
	"unique"

	"dormouse/actors/endpoint"
	"dormouse/codec/ids"
	"dormouse/codec/wire"
)

const (
	// strangers is the pseudo tenant name under which overload queues hold the requests of unknown devices.
	// No real tenant can have this name.
	strangers = "?"
	// rangeMask selects the low 52 bits of an endpoint ID. The other 12 bits divide the IDs into the 4096
	// ranges that a TenantCache reads and caches as units. IDs are hashes, so with a million endpoints, each
	// range contains about 250.
	rangeMask ids.Endpoint = 1<<52 - 1
	// rangeLife is the minimum time for which a TenantCache keeps a range of endpoint IDs. Each range expires
	// after a random time between rangeLife and twice that, so that the ranges are not all read again at
	// once.
	rangeLife = time.Minute
)

// TenantCache maps endpoints to their tenants, so that overload queues can serve tenants fairly.
//
// When many devices connect at once, one store lookup per Register would be too slow: the queue would
// overflow before it knew which tenant's requests to reject. The cache therefore reads a whole range of
// endpoint IDs at once, from the local store. It does not track changes, because an outdated result only puts
// a request into the wrong tenant's queue.
type TenantCache struct {
	State  wire.Reader
	Shards ids.Shards

	ranges sync.Map // maps idRange to *owners
}

type idRange struct {
	shard ids.Shard
	first ids.Endpoint
}

// owners holds the sorted handles of the endpoints in one ID range, and the tenant of each endpoint. A
// handle is the upper 32 bits of an endpoint ID.
type owners struct {
	read    time.Time
	handles []uint32
	tenants []unique.Handle[string]
}

// Tenant returns the tenant under which an endpoint's requests are queued during overload. For an unknown
// endpoint, it returns a placeholder (the constant strangers). It reads the store if the range of IDs that
// contains the endpoint is not cached.
func (c *TenantCache) Tenant(id ids.Endpoint) string {
	r := c.rangeOf(id.Handle())
	o := c.cached(r)
	if o == nil {
		o = c.read(r)
	}
	return o.tenant(id.Handle())
}

func (c *TenantCache) rangeOf(handle uint32) idRange {
	return idRange{c.Shards.OfHandle(handle), ids.Endpoint(handle) << 32 &^ rangeMask}
}

// cached returns the cached tenants of an ID range, or nil if the range is not cached.
func (c *TenantCache) cached(r idRange) *owners {
	o, _ := c.ranges.Load(r)
	found, _ := o.(*owners)
	return found
}

// read loads the tenants of all endpoints in an ID range from the store. It caches the result only if
// the whole range could be read.
func (c *TenantCache) read(r idRange) *owners {
	o := &owners{read: time.Now()}
	from := wire.EndpointKey(r.first)
	to := wire.PrefixEnd(wire.EndpointKey(r.first | rangeMask))
	if err := c.State.Scan(r.shard, wire.ClassRegistration, from, to, false, o.add); err != nil {
		return o
	}
	if _, renewed := c.ranges.Swap(r, o); !renewed {
		time.AfterFunc(rangeLife+rand.N(rangeLife), func() { c.ranges.Delete(r) })
	}
	return o
}

// add appends the endpoint and tenant of one registration record, as a callback for Scan. It skips a
// damaged record, because the endpoint reports the damage when it is loaded.
func (o *owners) add(key, record []byte) (more bool) {
	var g endpoint.Glimpse
	if id, err := ids.ParseEndpoint(key); err == nil && g.Parse(record) == nil {
		o.handles, o.tenants = append(o.handles, id.Handle()), append(o.tenants, unique.Make(string(g.Tenant)))
	}
	return true
}

// tenant returns the tenant of the endpoint with the given handle (the upper 32 bits of its ID). For an
// unknown endpoint, it returns a placeholder (the constant strangers). In the rare case that endpoints share
// a handle, it uses the first.
func (o *owners) tenant(handle uint32) string {
	if i, found := slices.BinarySearch(o.handles, handle); found {
		return o.tenants[i].Value()
	}
	return strangers
}
