package fleet

import (
	"dormouse/codec/ids"
	"dormouse/codec/wire"
	"dormouse/node/core/listing"
)

// whose says what a view shows: what belongs to a tenant, by the name that records
// have for it ("" is management), or all there is.
type whose struct {
	tenant string
	all    bool
}

// has reports that the view shows what a tenant has.
func (w whose) has(tenant string) bool { return w.all || w.tenant == tenant }

// scattered reports that the tenant's records are few among those of others, and are found by
// their index (wire.ClassOwned).
func (w whose) scattered() bool { return !w.all && w.tenant != "" }

// counts reports that each key of a list is one of the view's: what is not shown need not
// be read. Whether there is a tenant but management this node may learn a moment late,
// and a total be wrong for as long; nothing is shown by it.
func (v view) counts() bool { return v.whose.all || v.whose.scattered() || v.single() }

// maxOwners bounds the devices of which one request remembers whose they are.
const maxOwners = 4096

// hasOperationsOf reports that the view shows what is asked of a device.
func (v view) hasOperationsOf(e ids.Endpoint) (has bool, err error) {
	if v.whose.all || v.isConnector(e.Object()) {
		return true, nil
	}
	has, known := v.owners[e]
	if known {
		return has, nil
	}
	if _, has, err = v.records(e); err == nil && !has {
		_, has, err = v.other(e.Object()) // whose operations are its agent's
	}
	if err == nil && v.owners != nil {
		if len(v.owners) == maxOwners {
			clear(v.owners)
		}
		v.owners[e] = has
	}
	return has, err
}

// everybodys is the same view of what all tenants have.
func (v view) everybodys() view {
	v.whose = whose{all: true}
	return v
}

// stream is the IDs of a class in a shard: all there are or, where the tenant's are
// indexed, those.
func stream[ID ~uint64](v view, shard ids.Shard, class wire.Class, from ID) *listing.Stream[ID] {
	s := &listing.Stream[ID]{State: v.state, Shard: shard, Class: class, From: from}
	if v.whose.scattered() {
		s.Class, s.Prefix = wire.ClassOwned, wire.OwnedPrefix(v.whose.tenant, class)
	}
	return s
}

// streamsFrom returns the result of stream for each shard that can have managed objects from the given ID on.
func (v view) streamsFrom(class wire.Class, from ids.Object) (all []*objectStream) {
	for shard := v.env.Shards.OfObject(from); shard < ids.Shard(v.env.Shards); shard++ {
		all = append(all, stream(v, shard, class, from))
	}
	return all
}

// TenantOfLocal returns the stored name of the tenant that owns a managed object, whichever tenant f acts for. This node
// must lead the object's shard.
func (f *Fleet) TenantOfLocal(id ids.Object) (tenant string, found bool, err error) {
	v := f.everybodys()
	v.state = f.env.State
	return v.tenantOf(id)
}
