package history

import (
	"cmp"
	"fmt"
	"slices"

	"dormouse/codec/ids"
	"dormouse/codec/series"
	"dormouse/codec/wire"
)

// Sources returns one page of the IDs of devices and other objects that have records of the given classes in time
// bucket b. The page starts after the given ID and holds up to limit IDs in ascending order. Each ID costs one seek per
// class.
func (a *Everyone) Sources(b series.Bucket, after ids.Object, limit int, classes ...wire.Class) (sources []ids.Object, err error) {
	end := wire.PrefixEnd(b.Append(nil, a.Tenant))
	for _, class := range classes {
		last := Place{Tenant: a.Tenant, Device: after}
		for range limit {
			key, err := firstKey(a.State, a.Shard, class, last.end(b.End()), end)
			if err == nil && key == nil {
				break
			}
			k, _, bad := series.ParseKey(key)
			if err = cmp.Or(err, bad); err != nil {
				return nil, fmt.Errorf("cannot list the devices that have data in shard %d: %w", a.Shard, err)
			}
			sources = append(sources, k.Device)
			last.Device = k.Device
		}
	}
	slices.Sort(sources)
	sources = slices.Compact(sources)
	return sources[:min(limit, len(sources))], nil
}
