package devicetype

import (
	"dormouse/codec/lwm2m"
	"dormouse/codec/series"
)

// seriesKey holds the arguments of Set.SeriesName.
type seriesKey struct {
	to    *Measurement
	path  lwm2m.Path
	first bool
}

// names are the series and the measurement type under which a resource's values are stored.
type names struct {
	series series.Series
	type_  string
}

// maxCachedNames is the number of entries at which a nameCache is emptied.
const maxCachedNames = 1024

// nameCache keeps names from one message to the next, because a tenant's devices report the same resources, and
// building a name takes several allocations.
type nameCache struct {
	of      *Set
	entries map[seriesKey]names
}

func (c *nameCache) get(set *Set, key seriesKey) names {
	if c.of != set || len(c.entries) >= maxCachedNames {
		c.of = set
		clear(c.entries)
	}
	n, found := c.entries[key]
	if found {
		return n
	}
	n = names{series.Series{Fragment: key.to.Fragment, Name: key.to.Series}, expand(key.to.Type, key.path)}
	if !key.first || key.to.HasPlaceholder() {
		n.series.Fragment, n.series.Name = set.SeriesName(key.to, key.path, key.first)
	}
	if c.entries == nil {
		c.entries = map[seriesKey]names{}
	}
	c.entries[key] = n
	return n
}
