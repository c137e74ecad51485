package devicetype

import (
	"cmp"
	"encoding/binary"
	"math"
	"slices"

	"dormouse/codec/lwm2m"
	"dormouse/codec/series"
)

// Owners keeps a device's measurement series names stable when a resource has several instances. For each
// mapped resource, it records the owner: the lowest instance at the time of the first value. The owner's series
// has the name given in the mapping, such as T, while other instances get a suffix, as in T_1. The zero value
// is an empty set.
//
// A resource that only instance 0 has reported is not stored, so most devices store nothing. An owner that is
// not stored is derived again from the device's last known values and series; see findOwner.
type Owners struct {
	list   []owner // sorted by resource
	stored int
	first  [1]owner // the memory with which list begins
}

// MaxOwners limits the entries of [Owners] that are stored per device. Each entry records which instance of a
// resource gets the series name without a suffix.
const MaxOwners = 1000

type owner struct {
	source
	stored bool
}

// source is a resource path packed in the order object, resource, instance, resource instance, so that
// all instances of a resource sort together. A single-instance resource has resource instance 0.
type source uint64

// noInstance is a placeholder instance for a resource when it is no longer known which instance reported
// first. Every real instance then gets a suffix on its measurement series name.
const noInstance = math.MaxUint32

func sourceOf(p lwm2m.Path) source {
	return source(p.Object())<<48 | source(p.Resource())<<32 | source(p.Instance())<<16 | source(p.ResourceInstance())
}

func (s source) resource() uint32 { return uint32(s >> 32) }
func (s source) instance() uint32 { return uint32(s) }

// path converts the source back to an LwM2M path, truncated to its first n IDs.
func (s source) path(n int) lwm2m.Path {
	return lwm2m.NewPath(uint16(s>>48), uint16(s>>16), uint16(s>>32), uint16(s)).Prefix(n)
}

// Append appends the stored encoding of the owners to dst (docs/formats/protocols.md). It appends
// nothing if o is nil.
func (o *Owners) Append(dst []byte) []byte {
	if o == nil {
		return dst
	}
	for _, one := range o.list {
		if one.stored {
			dst = binary.BigEndian.AppendUint64(dst, uint64(one.source))
		}
	}
	return dst
}

// IsFirst reports whether the measurement series of the instance at p is named without an instance suffix (T
// rather than T_1). This is true of the instance recorded as the resource's owner or, if none is
// recorded, of instance 0.
func (o *Owners) IsFirst(p lwm2m.Path) bool {
	s := sourceOf(p)
	if i := slices.IndexFunc(o.list, func(one owner) bool { return one.resource() == s.resource() }); i >= 0 {
		return o.list[i].source == s
	}
	return s.instance() == 0
}

// Clone returns an independent copy of the owners.
func (o *Owners) Clone() Owners { return Owners{list: slices.Clone(o.list), stored: o.stored} }

// ParseOwners decodes the encoding written by Owners.Append. It returns ErrState for malformed data.
func ParseOwners(b []byte) (*Owners, error) {
	if len(b)%8 != 0 || len(b) > 8*MaxOwners {
		return nil, ErrState
	}
	o := &Owners{list: make([]owner, len(b)/8), stored: len(b) / 8}
	for i := range o.list {
		o.list[i] = owner{source(binary.BigEndian.Uint64(b[8*i:])), true}
		if i > 0 && o.list[i-1].resource() >= o.list[i].resource() {
			return nil, ErrState
		}
	}
	return o, nil
}

// KeepOwners keeps series names stable when the last known values at the removed paths are about to be
// deleted. Those values are needed to work out which instance has the series name without a suffix (the
// owner), so KeepOwners marks the owners for storage instead. It reports whether the stored encoding of
// d.Owners has changed.
func KeepOwners(d *Device, removed []lwm2m.Path) bool {
	m := &mapper{MappingResult: &MappingResult{}, device: d, owners: d.Owners}
	for _, p := range removed {
		if v, _ := m.last(p); v.Kind() == lwm2m.KindNone {
			continue
		}
		if r := m.resource(p); r != nil && r.Mapping != nil && r.Mapping.Measurement != nil {
			m.storeOwner(m.owner(p, r.Mapping.Measurement))
		}
	}
	return m.OwnersChanged
}

// isFirst reports whether p is the owner of its resource, and therefore gets the series
// name without a suffix. Once an instance other than 0 is involved, isFirst also marks the resource's entry
// in [Owners] for storage.
func (m *mapper) isFirst(p lwm2m.Path, to *Measurement) bool {
	o := m.owner(p, to)
	s := sourceOf(p)
	if o.instance() != 0 || s.instance() != 0 {
		m.storeOwner(o)
	}
	return o.source == s
}

func (m *mapper) storeOwner(o *owner) {
	if !o.stored && o.instance() != noInstance && m.owners.stored < MaxOwners {
		o.stored = true
		m.OwnersChanged = true
		m.owners.stored++
	}
}

// owner returns the entry that records which instance of p's resource gets the series name without a suffix.
// A missing entry is created with findOwner.
func (m *mapper) owner(p lwm2m.Path, to *Measurement) *owner {
	if m.owners == nil {
		m.owners = &Owners{}
	}
	if m.owners.list == nil {
		m.owners.list = m.owners.first[:0]
	}
	i, ok := slices.BinarySearchFunc(m.owners.list, sourceOf(p).resource(), func(o owner, r uint32) int { return cmp.Compare(o.resource(), r) })
	if !ok {
		if len(m.owners.list) == 1 {
			m.owners.list = slices.Grow(m.owners.list, 7)
		}
		m.owners.list = slices.Insert(m.owners.list, i, owner{source: m.findOwner(p, to)})
	}
	return &m.owners.list[i]
}

// findOwner determines which instance of p's resource gets the measurement series name without a suffix. It
// chooses the lowest instance that the device has registered, that has a last known value or that is in the message,
// so that the order of the first reports does not matter. If the series exists already, it stays with the lowest
// instance that has a last known value.
//
// An instance that already has a series with a suffix is skipped, because it cannot be the owner. This keeps the
// choice the same for later messages, even if the choice cannot be stored.
func (m *mapper) findOwner(p lwm2m.Path, to *Measurement) source {
	m.listSources()
	known := m.lowestCandidate(m.known, p, to)
	if known.instance() == 0 || known.instance() != noInstance && m.hasSeries(m.seriesName(p, to, true)) {
		return known
	}
	found := min(known, m.lowestCandidate(m.reported, p, to))
	for _, o := range m.device.Objects {
		if o.Path.Len() != 2 || o.Path.Object() != p.Object() {
			continue
		}
		listed := sourceOf(o.Path.Child(p.Resource()))
		if listed>>16 < found>>16 && !m.hasSuffixedSeries(listed.path(p.Len()), to) { // compares the object instances
			return listed
		}
	}
	return found
}

// lowestCandidate returns the lowest instance of p's resource in a sorted list that has no series with a suffix. If
// there is none, the result has the instance noInstance.
func (m *mapper) lowestCandidate(list []source, p lwm2m.Path, to *Measurement) source {
	lowest := sourceOf(p) &^ noInstance
	i, _ := slices.BinarySearch(list, lowest)
	for ; i < len(list) && list[i].resource() == lowest.resource(); i++ {
		if list[i] == lowest && !m.hasOtherInstances(lowest) || !m.hasSuffixedSeries(list[i].path(p.Len()), to) {
			return list[i]
		}
	}
	return lowest | noInstance
}

// hasOtherInstances reports whether an instance other than 0 of a resource has a last known value or occurs
// in the message. The argument lowest identifies the resource by the packed path of its instance 0.
func (m *mapper) hasOtherInstances(lowest source) bool {
	for _, list := range [][]source{m.known, m.reported} {
		if i, _ := slices.BinarySearch(list, lowest+1); i < len(list) && list[i].resource() == lowest.resource() {
			return true
		}
	}
	return false
}

// listSources collects the resource paths that are needed to decide which instance gets the series name
// without a suffix. It fills m.known with the paths that have a last known value, and m.reported with the
// paths in the current message. It does this only once per message.
func (m *mapper) listSources() {
	if m.listed {
		return
	}
	m.listed = true
	if m.device.Past != nil {
		m.paths = m.device.Past.AppendPaths(m.paths[:0])
		for _, p := range m.paths {
			m.known = append(m.known, sourceOf(p))
		}
	}
	for i := range m.nodes {
		if n := &m.nodes[i]; n.Path.Len() >= 3 && n.Value.Kind() != lwm2m.KindNone {
			m.reported = append(m.reported, sourceOf(n.Path))
		}
	}
	for p := range m.device.Whole {
		if p.Len() >= 3 {
			m.reported = append(m.reported, sourceOf(p))
		}
	}
	slices.Sort(m.known)
	slices.Sort(m.reported)
	m.reported = slices.Compact(m.reported)
}

// hasSuffixedSeries reports whether the device already has measurements for p under a series name with an
// instance suffix, such as T_1 rather than T.
func (m *mapper) hasSuffixedSeries(p lwm2m.Path, to *Measurement) bool {
	suffixed := m.seriesName(p, to, false)
	return m.hasSeries(suffixed) && suffixed != m.seriesName(p, to, true)
}

// hasSeries reports whether the device has measurements of the series, which must not have a unit.
func (m *mapper) hasSeries(one series.Series) bool {
	if m.device.Past == nil {
		return false
	}
	if m.existing == nil {
		m.existing = map[series.Series]bool{}
		for _, shape := range m.device.Past.Shapes() {
			for _, s := range shape.Series {
				m.existing[series.Series{Fragment: s.Fragment, Name: s.Name}] = true
			}
		}
	}
	return m.existing[one]
}

// seriesName returns the measurement series for the value at p, as computed by Set.SeriesName.
// The argument first is true for the instance whose series name has no suffix.
func (m *mapper) seriesName(p lwm2m.Path, to *Measurement, first bool) series.Series {
	return m.names.get(m.device.Protocols, seriesKey{to, p, first}).series
}
