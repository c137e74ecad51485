package endpoint

import (
	"iter"
	"slices"

	"dormouse/codec/lwm2m"
	"dormouse/internal/domain/devicetype"
)

// resource records that a value is stored for a path, which is all that is needed to handle most messages. It includes
// the value itself only if that is empty or a sensor unit.
type resource struct {
	path  lwm2m.Path
	given bool        // value holds the last value, which is empty or a unit and thus the same on many devices
	value lwm2m.Value // zero unless given
}

func newResource(p lwm2m.Path, v knownValue) resource {
	if v.value.Kind() == lwm2m.KindNone || p.Resource() == devicetype.SensorUnits && !v.long {
		return resource{p, true, v.value}
	}
	return resource{path: p}
}

func compareResource(r resource, p lwm2m.Path) int { return r.path.Compare(p) }

// These constants limit the size of a listing, the in-memory summary of a device's stored values.
const (
	maxListed = 512 // resources
	maxRecent = 32  // values
)

// listing is an in-memory summary of a device's stored resource values. It knows which resources have a value, and
// holds the values written since the endpoint was loaded. This is enough to handle most messages without reading the
// store.
type listing struct {
	resources []resource    // sorted by path, or nil if unknown; shared with the template until one changes
	recent    []recentValue // written since the endpoint was loaded, and possibly not committed yet
}

type recentValue struct {
	path lwm2m.Path
	LastValue
}

func (l *listing) find(p lwm2m.Path) (int, bool) {
	return slices.BinarySearchFunc(l.resources, p, compareResource)
}

func (l *listing) findRecent(p lwm2m.Path) int {
	return slices.IndexFunc(l.recent, func(r recentValue) bool { return r.path == p })
}

// put records v as the last known value of p. If the list of resources must change, put copies it, because the list may
// be shared with other devices.
func (l *listing) put(p lwm2m.Path, v *LastValue) {
	if i := l.findRecent(p); i >= 0 {
		l.recent[i].LastValue = *v
	} else {
		l.recent = append(l.recent, recentValue{p, *v})
	}
	r := newResource(p, newKnownValue(v))
	i, found := l.find(p)
	if found && l.resources[i] == r {
		return
	}
	rest := l.resources[i:]
	if found {
		rest = rest[1:]
	}
	l.resources = slices.Concat(l.resources[:i], []resource{r}, rest)
}

// lastValue looks up the last known value of p in memory. found reports whether p has a value. If certain is false, the
// listing does not have the answer, and the caller must read the store.
func (l *listing) lastValue(p lwm2m.Path) (v lwm2m.Value, found, certain bool) {
	if i := l.findRecent(p); i >= 0 {
		return l.recent[i].Value, true, true
	}
	if i, found := l.find(p); found {
		return l.resources[i].value, true, l.resources[i].given
	}
	return v, false, l.resources != nil
}

// listingSuffices reports whether a message can be processed without loading the device's previous values from the
// store. This is typically true of a small message without timestamps.
func (e *Endpoint) listingSuffices(nodes []lwm2m.Node, from *origin) bool {
	l := &e.listed
	// A value without a timestamp counts as current, so no stored value can be newer.
	return l.resources != nil && len(l.recent)+len(nodes) <= maxRecent && len(l.resources) <= maxListed &&
		!from.via.Late && !slices.ContainsFunc(nodes, isTimed) && !e.mayEndInstances(nodes, from.paths)
}

func isTimed(n lwm2m.Node) bool { return n.At != 0 || devicetype.IsTimestamp(n.Path) }

// resources iterates over the device's resources that have a stored value. It yields each path and whether its value is
// empty. It does not read the store, so the values or their summary must already be in memory.
func (e *Endpoint) resources() iter.Seq2[lwm2m.Path, bool] {
	return func(yield func(lwm2m.Path, bool) bool) {
		for p, v := range e.values {
			if !yield(p, v.value.Kind() == lwm2m.KindNone) {
				return
			}
		}
		for i := range e.listed.resources {
			if r := &e.listed.resources[i]; !yield(r.path, r.given && r.value.Kind() == lwm2m.KindNone) {
				return
			}
		}
	}
}

// resourceList returns the device's resources that have a stored value, sorted by path. It returns nil if they are not
// in memory, or are too many to cache.
func (e *Endpoint) resourceList() []resource {
	if e.values == nil && e.at.Values > 0 || len(e.values) > maxListed {
		return e.listed.resources
	}
	list := make([]resource, 0, len(e.values))
	for p, v := range e.values {
		list = append(list, newResource(p, v))
	}
	slices.SortFunc(list, func(a, b resource) int { return a.path.Compare(b.path) })
	return list
}
