package devicetype

import (
	"slices"

	"dormouse/codec/lwm2m"
	"dormouse/codec/wire"
	"dormouse/internal/domain/rule"
)

// Stated is the unit that a device has stated for the last known value of a resource.
type Stated struct {
	Path lwm2m.Path
	Unit lwm2m.Unit
	// Lasts is true if the unit came in a value's own record, and resource 5701 has not named another unit since. The
	// unit then also applies to later values that come without a unit.
	Lasts bool
}

// Units lists the stated units of a device's resources, sorted by path. A list is never modified in place.
type Units []Stated

// MaxUnits is the maximum number of resources of a device whose stated unit is remembered.
const MaxUnits = 256

func (u Units) find(p lwm2m.Path) (int, bool) {
	return slices.BinarySearchFunc(u, p, func(s Stated, p lwm2m.Path) int { return s.Path.Compare(p) })
}

// Of returns the entry for the resource p. Its Unit is 0 if there is none.
func (u Units) Of(p lwm2m.Path) Stated {
	i, found := u.find(p)
	if !found {
		return Stated{Path: p}
	}
	return u[i]
}

// With returns a list in which s replaces the entry for its path. If s has no unit, the entry is removed.
func (u Units) With(s Stated) Units {
	i, found := u.find(s.Path)
	switch {
	case found && u[i] == s, !found && (s.Unit == 0 || len(u) == MaxUnits):
		return u
	case !found:
		return slices.Concat(u[:i], Units{s}, u[i:])
	case s.Unit == 0:
		return slices.Concat(u[:i], u[i+1:])
	}
	return slices.Concat(u[:i], Units{s}, u[i+1:])
}

// Append appends the encoded list to dst (docs/formats/protocols.md). An empty list appends nothing.
func (u Units) Append(dst []byte) []byte {
	for _, s := range u {
		lasts := byte(0)
		if s.Lasts {
			lasts = 1
		}
		dst = append(wire.AppendText(lwm2m.AppendPath(dst, s.Path), s.Unit.String()), lasts)
	}
	return dst
}

// ParseUnits decodes a list that Units.Append encoded, reading up to the end of f.
func ParseUnits(f *wire.Fields) (u Units) {
	for f.Len() > 0 && !f.CutOff() && len(u) < MaxUnits {
		u = append(u, Stated{f.Path(), lwm2m.ParseUnit(f.Text()), f.Byte() == 1})
	}
	return u
}

// resolveUnit returns the unit in which the device has stated the value n, or 0. That is the unit in the value's own
// record, otherwise the one in an earlier record of the resource, and otherwise the one in resource 5701. Unless the
// value is old, the unit is recorded in MappingResult.Units.
func (m *mapper) resolveUnit(n *lwm2m.Node) lwm2m.Unit {
	s := m.Units.Of(n.Path)
	switch {
	case n.Unit != 0:
		s.Unit, s.Lasts = n.Unit, true
	case s.Lasts:
	case m.followsSensorUnits(n.Path):
		s.Unit = lwm2m.ParseUnit(m.sensorUnit(n))
	default:
		s.Unit = 0
	}
	if !m.news.old {
		m.Units = m.Units.With(s)
	}
	if s.Unit != n.Unit && m.device.Judged != nil && m.device.Judged(n.Path.Object()) {
		if len(m.WithUnits) == 0 {
			m.WithUnits = append(m.WithUnits, m.nodes...)
		}
		m.WithUnits[m.index].Unit = s.Unit
	}
	return s.Unit
}

// followsSensorUnits reports whether resource 5701 states the unit of the resource p.
func (m *mapper) followsSensorUnits(p lwm2m.Path) bool {
	if IsInSensorUnits(p.Resource()) {
		return true
	}
	r := m.resource(p)
	return r != nil && r.Mapping != nil && r.Mapping.UnitFromDevice
}

// supersedeUnits ends the units of earlier records that a new value of resource 5701 contradicts. It looks at those of
// the leading nodes that have the same time, and must run before they are mapped.
func (m *mapper) supersedeUnits(nodes []lwm2m.Node) {
	for i := 0; len(m.Units) > 0 && i < len(nodes) && nodes[i].At == nodes[0].At; i++ {
		n := &nodes[i]
		if n.Path.Len() != 3 || n.Path.Resource() != SensorUnits {
			continue
		}
		reported := lwm2m.ParseUnit(UnitText(n.Value))
		for _, s := range m.Units {
			isContradicted := s.Lasts && n.Path.Prefix(2).Contains(s.Path) && reported.Contradicts(s.Unit)
			if isContradicted && m.followsSensorUnits(s.Path) && !m.outdated(n.Path, n.At) {
				s.Lasts = false
				m.Units = m.Units.With(s)
			}
		}
	}
}

// limitUnit returns the unit for which the limit in the alarm condition of the resource r was written: the unit of its
// measurement, or otherwise that of its definition. It returns 0 if the resource has no numeric condition.
func limitUnit(r *Resource) lwm2m.Unit {
	if r == nil || r.Mapping == nil || r.Mapping.Alarm == nil {
		return 0
	}
	to := r.Mapping
	switch {
	case to.Alarm.When == nil || to.Alarm.When.Type != rule.Number:
		return 0
	case to.Measurement != nil && to.Measurement.Unit != "":
		return lwm2m.ParseUnit(to.Measurement.Unit)
	}
	return lwm2m.ParseUnit(r.Units)
}

// InLimitUnit converts the value v, which a device has stated in the given unit, to the unit of the limit in the alarm
// condition of the resource r, which may be nil. It returns false if there is no such conversion.
func InLimitUnit(r *Resource, v lwm2m.Value, stated lwm2m.Unit) (lwm2m.Value, bool) {
	if stated == 0 {
		return v, true
	}
	wanted := limitUnit(r)
	x, isNumber := number(v)
	if !isNumber || !stated.Contradicts(wanted) {
		return v, true
	}
	converted, ok := stated.Convert(x.Float64(), wanted)
	return lwm2m.Float(converted), ok
}
