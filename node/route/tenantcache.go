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
	// strangers is the line of devices that nobody has added. No tenant has this name.
	strangers = "?"
	// rangeMask has the bits in which the IDs of a range differ. IDs are hashes, so each of the
	// 4096 ranges has about 250 of a million endpoints.
	rangeMask ids.Endpoint = 1<<52 - 1
	// A range is kept for one to two times rangeLife, so that not all are read again at once.
	rangeLife = time.Minute
)

// TenantCache knows whose the endpoints are. One look-up in the store for each
// Register is too slow for a storm: the queue would overflow before it knows whom to refuse.
// So the cache reads a whole range of IDs at once, from this node's own replica. It does not
// follow changes, because a wrong answer only costs a place in a queue.
type TenantCache struct {
	State  endpoint.State
	Shards ids.Shards

	ranges sync.Map // idRange to *owners
}

type idRange struct {
	shard ids.Shard
	first ids.Endpoint
}

// owners has the handles of a range's endpoints in order, and the tenant of each.
type owners struct {
	read    time.Time
	handles []uint32
	tenants []unique.Handle[string]
}

// Tenant names the line in which an endpoint waits.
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

// cached returns nil for a range that is not in memory.
func (c *TenantCache) cached(r idRange) *owners {
	o, _ := c.ranges.Load(r)
	found, _ := o.(*owners)
	return found
}

// read keeps the range only if the store has returned all of it.
func (c *TenantCache) read(r idRange) *owners {
	o := &owners{read: time.Now()}
	from, to := wire.EndpointKey(r.first), wire.PrefixEnd(wire.EndpointKey(r.first|rangeMask))
	if err := c.State.Scan(r.shard, wire.ClassRegistration, from, to, false, o.add); err != nil {
		return o
	}
	if _, renewed := c.ranges.Swap(r, o); !renewed {
		time.AfterFunc(rangeLife+rand.N(rangeLife), func() { c.ranges.Delete(r) })
	}
	return o
}

// add passes over a damaged record: its endpoint reports that when it is loaded.
func (o *owners) add(key, record []byte) (more bool) {
	var g endpoint.Glimpse
	if id, err := ids.ParseEndpoint(key); err == nil && g.Parse(record) == nil {
		o.handles, o.tenants = append(o.handles, id.Handle()), append(o.tenants, unique.Make(string(g.Tenant)))
	}
	return true
}

// tenant takes the first of the endpoints that share a handle, which few do.
func (o *owners) tenant(handle uint32) string {
	if i, found := slices.BinarySearch(o.handles, handle); found {
		return o.tenants[i].Value()
	}
	return strangers
}
