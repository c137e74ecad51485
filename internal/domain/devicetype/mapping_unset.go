package devicetype

import (
	"math"

	"dormouse/codec/lwm2m"
	"dormouse/internal/domain/notation"
)

// The ID of the Connectivity Monitoring object, and the IDs of two of its resources.
const (
	connectivity   = 4
	signalStrength = 2
	countryCode    = 10
)

// meansUnknown reports whether the Connectivity Monitoring value n, which the given mapping action would store,
// really means "not known".
//
// The object defines no value for "not known", so devices improvise. Zephyr starts with 0 for the signal,
// network and country. Modems use 99 (3GPP TS 27.007) or 255 for no signal, and set all bits for no cell.
func (m *mapper) meansUnknown(n *lwm2m.Node, action string) bool {
	f, ok := float(n.Value)
	if !ok { // ignore opaque bytes, but let a non-numeric signal strength raise an alarm
		return n.Path.Object() == connectivity && n.Value.Kind() != lwm2m.KindString && action != UpdateRssi
	}
	switch action {
	case UpdateRssi:
		return SignalUnset(f)
	case UpdateCellID: // cell IDs have 36 bits in 5G, and 28 bits in earlier networks
		return f <= 0 || f >= 1<<36-1 || f == math.MaxUint32 || f == math.MaxInt32
	case UpdateSmcc:
		return f <= 0 || f > 999
	case UpdateSmnc: // 0 is a valid code for some networks
		return f < 0 || f > 999 || f == 0 && m.countryUnset(n)
	}
	return false
}

// SignalUnset reports whether the signal strength f means "not known". A known value is either in dBm
// or a level index, which ranges from 0 to 64 in version 1.0 of the Connectivity Monitoring object.
func SignalUnset(f float64) bool { return f == 0 || f >= 99 || f < -160 }

// countryUnset reports whether the mobile country code that accompanies the given mobile network code
// means "not known".
func (m *mapper) countryUnset(network *lwm2m.Node) bool {
	if network.Path.Object() != connectivity {
		return false
	}
	country := lwm2m.Node{Path: network.Path.Prefix(2).Child(countryCode)}
	country.Value, _ = m.last(country.Path)
	for _, n := range m.nodes[m.index:min(len(m.nodes), m.index+maxLinearSearch)] {
		if n.Path == country.Path && n.At == network.At {
			country = n
		}
	}
	return m.meansUnknown(&country, UpdateSmcc)
}

// noSignal reports whether n is a Connectivity Monitoring signal strength whose value means "not
// known".
func (m *mapper) noSignal(n *lwm2m.Node) bool {
	return n.Path.Object() == connectivity && n.Path.Resource() == signalStrength && m.meansUnknown(n, UpdateRssi)
}

// float converts v to the nearest float64. It returns false if v is not numeric.
func float(v lwm2m.Value) (float64, bool) {
	n, ok := notation.Number(v)
	n, _ = n.As(lwm2m.KindFloat)
	return n.Float64(), ok
}

// Float returns the number that a measurement or a position would use for the value v at p. ok is false
// if v is not numeric, is an invalid coordinate, or means that the signal strength is unknown.
func Float(p lwm2m.Path, v lwm2m.Value) (f float64, ok bool) {
	if p.Object() == location && int(p.Resource()) < len(coordinates) {
		return degrees(v, int(p.Resource()))
	}
	n, ok := number(v)
	f = n.Float64()
	return f, ok && !(p.Object() == connectivity && p.Resource() == signalStrength && SignalUnset(f))
}
