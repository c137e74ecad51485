package devicetype

import (
	"slices"

	"dormouse/codec/lwm2m"
	"dormouse/codec/series"
	"dormouse/internal/domain/notation"
)

// number converts a resource value to the number that a measurement stores. It returns false if v is
// not numeric.
func number(v lwm2m.Value) (series.Number, bool) {
	n, ok := notation.Number(v)
	if !ok {
		return series.Number{}, false
	}
	switch n.Kind() {
	case lwm2m.KindInteger:
		return series.Int(n.Int()), true
	case lwm2m.KindUnsigned:
		return series.Uint(n.Uint()), true
	}
	f, err := series.Float(n.Float64())
	return f, err == nil
}

// measurement adds the value n to a measurement with the mapped type and the same time, creating the
// measurement if needed. It raises a mapping alarm if n is not a number.
func (m *mapper) measurement(n *lwm2m.Node, when Time, mapping *Mapping) {
	value, ok := number(n.Value)
	if !ok {
		m.raiseProblem(failed, n, when, "is not a number")
		return
	}
	if m.news.recorded {
		return
	}
	one, type_ := m.seriesOf(n.Path, mapping.Measurement)
	one.Unit = m.unit(n, mapping)
	x := m.findJoinableMeasurement(when, type_, &one, n.Path)
	if x == nil {
		x = m.newMeasurement(n.Path, when, type_)
	}
	x.Unproven = x.Unproven || when.Unproven
	x.add(one, value, n.Path)
}

// seriesOf returns the series, without its unit, and the measurement type for a value of the resource p.
func (m *mapper) seriesOf(p lwm2m.Path, to *Measurement) (series.Series, string) {
	if p != m.named.path {
		m.named.path, m.named.names = p, m.names.get(m.device.Protocols, seriesKey{to, p, m.isFirst(p, to)})
	}
	return m.named.series, m.named.type_
}

func (x *MappedMeasurement) add(s series.Series, v series.Number, from lwm2m.Path) {
	x.Shape.Series = append(x.Shape.Series, s)
	x.Values = append(x.Values, v)
	x.from = append(x.from, from)
}

// newMeasurement appends an empty measurement to the result and returns it. It reuses the slices left
// over from the previous message.
func (m *mapper) newMeasurement(p lwm2m.Path, when Time, type_ string) *MappedMeasurement {
	n := len(m.Measurements)
	if n > 0 && when.At.After(m.Measurements[m.latest].At) {
		m.latest = n
	}
	m.Measurements = slices.Grow(m.Measurements, 1)[:n+1]
	x := &m.Measurements[n]
	names := x.Shape.Series[:0]
	values := x.Values[:0]
	from := x.from[:0]
	*x = MappedMeasurement{}
	x.Time = when
	x.Path = p
	x.before = -1
	x.Shape.Type = type_
	x.Shape.Series = names
	x.Values = values
	x.from = from
	return x
}

// maxLinearSearch is the maximum number of entries that are searched linearly, for example when looking for an existing
// measurement to add a value to.
const maxLinearSearch = 16

// measurementKind holds the type and times that all values of one measurement have in common.
type measurementKind struct {
	type_      string
	at, device int64
}

func (x *MappedMeasurement) kind() measurementKind {
	return measurementKind{x.Shape.Type, x.At.UnixNano(), x.Device.UnixNano()}
}

// findJoinableMeasurement finds an existing measurement in the result to which a resource value can be added. The value
// belongs to the series s and comes from the given path. It returns the newest suitable measurement with the
// given type and time, or nil if a new measurement is needed.
func (m *mapper) findJoinableMeasurement(when Time, type_ string, s *series.Series, from lwm2m.Path) *MappedMeasurement {
	first := 0
	if len(m.Measurements) > maxLinearSearch && !when.At.Before(m.Measurements[m.latest].At) {
		first = m.latest // a history is mapped in the order of time, and needs no index
	}
	if len(m.Measurements)-first <= maxLinearSearch {
		for i := len(m.Measurements) - 1; i >= first; i-- {
			if x := &m.Measurements[i]; x.Shape.Type == type_ && x.At.Equal(when.At) && x.Device.Equal(when.Device) && x.takes(s, from) {
				return x
			}
		}
		return nil
	}
	m.link()
	kind := (&MappedMeasurement{Time: when, Shape: series.Shape{Type: type_}}).kind()
	i, ok := m.kinds[kind]
	for steps := 0; ok && i >= 0 && steps < maxLinearSearch; steps++ {
		if x := &m.Measurements[i]; x.takes(s, from) {
			return x
		}
		i = m.Measurements[i].before
	}
	return nil
}

// link brings the m.kinds index up to date. The index is built only when a search needs it.
func (m *mapper) link() {
	if m.kinds == nil {
		m.kinds = make(map[measurementKind]int)
	}
	for ; m.linked < len(m.Measurements); m.linked++ {
		kind := m.Measurements[m.linked].kind()
		if before, ok := m.kinds[kind]; ok {
			m.Measurements[m.linked].before = before
		}
		m.kinds[kind] = m.linked
	}
}

// takes reports whether a value of the series s, from the resource at the given path, can be added to the
// measurement. A measurement holds at most one value per series. It takes values from only one instance of
// each object, so that related values stay together. Each instance of a multiple-instance resource needs its
// own measurement.
func (x *MappedMeasurement) takes(s *series.Series, from lwm2m.Path) bool {
	if x.Signal || len(x.Values) == series.MaxSeries {
		return false
	}
	for i := range x.from {
		t := &x.Shape.Series[i]
		other := x.from[i]
		if t.Fragment == s.Fragment && t.Name == s.Name || other.Object() == from.Object() && (other.Instance() != from.Instance() || other.Resource() == from.Resource()) {
			return false
		}
	}
	return true
}
