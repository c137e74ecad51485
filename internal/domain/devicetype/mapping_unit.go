package devicetype

import (
	"cmp"
	"slices"
	"strings"
	"unicode"
	"unicode/utf8"

	"dormouse/codec/lwm2m"
)

// MaxUnit is the maximum length in bytes of a unit reported by a device.
const MaxUnit = 64

// unit returns the measurement unit for the value n. If the mapping has unitFromDevice set, this is the unit from
// resource 5701. Otherwise, or if the device has reported no unit, it is the mapping's unit. A unit that the device
// contradicts is replaced (see resolveUnit).
func (m *mapper) unit(n *lwm2m.Node, to *Mapping) string {
	label := to.Measurement.Unit
	if to.UnitFromDevice {
		label = cmp.Or(m.sensorUnit(n), label)
	}
	return m.stated.Correct(label)
}

// sensorUnit returns the unit that resource 5701 of the same instance had at the time of the value n, or "".
func (m *mapper) sensorUnit(n *lwm2m.Node) string {
	p := n.Path.Prefix(2).Child(SensorUnits)
	last, inMessage := m.device.Units[p]
	if !inMessage && m.device.Last != nil {
		last, _ = m.device.Last(p)
	}
	before, after := m.unitsAround(p, n.At)
	switch {
	case before != nil && (m.news.old || !m.outdated(p, before.At)):
		last = before.Value
	case after != nil && (after.At == 0 || last.Kind() == lwm2m.KindNone):
		last = after.Value
	}
	return UnitText(last)
}

// unitsAround finds the units that the current message reports in the resource p around the given time. It
// returns the last value at or before that time, and the first value after it. Either result is nil if there
// is no such value.
func (m *mapper) unitsAround(p lwm2m.Path, at lwm2m.Stamp) (before, after *lwm2m.Node) {
	if !m.unitsListed {
		m.unitsListed = true
		for i := range m.nodes {
			if m.nodes[i].Path.Len() == 3 && m.nodes[i].Path.Resource() == SensorUnits {
				m.units = append(m.units, i)
			}
		}
		slices.SortStableFunc(m.units, func(a, b int) int { return m.nodes[a].Path.Compare(m.nodes[b].Path) })
	}
	i, _ := slices.BinarySearchFunc(m.units, p, func(k int, p lwm2m.Path) int {
		return cmp.Or(m.nodes[k].Path.Compare(p), cmp.Compare(m.nodes[k].At.Order(m.now), at.Order(m.now)), -1)
	})
	if i > 0 && m.nodes[m.units[i-1]].Path == p {
		before = &m.nodes[m.units[i-1]]
	}
	if i < len(m.units) && m.nodes[m.units[i]].Path == p {
		after = &m.nodes[m.units[i]]
	}
	return before, after
}

// UnitText returns the unit contained in v, or "" if v is too long or not printable text. It removes
// surrounding spaces and trailing NUL characters, because some devices send the terminator of a C
// string.
func UnitText(v lwm2m.Value) string {
	text := strings.TrimSpace(strings.TrimRight(v.Text(), "\x00"))
	if len(text) > MaxUnit || !utf8.ValidString(text) || strings.ContainsFunc(text, func(r rune) bool { return !unicode.IsPrint(r) }) {
		return ""
	}
	return text
}
