package mapping

import (
	"math"

	"dormouse/codec/lwm2m"
	"dormouse/codec/notation"
	"dormouse/codec/protocol"
)

// Resources of Connectivity Monitoring.
const (
	connectivity   = 4
	signalStrength = 2
	countryCode    = 10
)

// unset reports whether a value for one of the connectivity actions means "not known". The
// object has no way to say so. Zephyr starts with 0 for signal, network and country. Modems
// use 99 (3GPP TS 27.007) or 255 for no signal, and all bits for no cell.
func (m *mapper) unset(n *lwm2m.Node, action string) bool {
	f, ok := float(n.Value)
	if !ok { // bytes are no cell; a signal that is no number raises an alarm
		return n.Path.Object() == connectivity && n.Value.Kind() != lwm2m.KindString && action != protocol.UpdateRssi
	}
	switch action {
	case protocol.UpdateRssi:
		return SignalUnset(f)
	case protocol.UpdateCellID: // 36 bits in 5G, 28 before
		return f <= 0 || f >= 1<<36-1 || f == math.MaxUint32 || f == math.MaxInt32
	case protocol.UpdateSmcc:
		return f <= 0 || f > 999
	case protocol.UpdateSmnc: // some networks have the code 0
		return f < 0 || f > 999 || f == 0 && m.countryUnset(n)
	}
	return false
}

// SignalUnset reports whether a signal strength means "not known". A known one is in dBm, or is the
// index of a level: version 1.0 of the object has 0 to 64.
func SignalUnset(f float64) bool { return f == 0 || f >= 99 || f < -160 }

// countryUnset reports whether the country code that goes with a network code is unset.
func (m *mapper) countryUnset(network *lwm2m.Node) bool {
	if network.Path.Object() != connectivity {
		return false
	}
	country := lwm2m.Node{Path: network.Path.Prefix(2).Child(countryCode)}
	country.Value, _ = m.last(country.Path)
	for _, n := range m.nodes[m.index:min(len(m.nodes), m.index+few)] {
		if n.Path == country.Path && n.At == network.At {
			country = n
		}
	}
	return m.unset(&country, protocol.UpdateSmcc)
}

// noSignal reports whether a value is the signal strength of a device that knows none.
func (m *mapper) noSignal(n *lwm2m.Node) bool {
	return n.Path.Object() == connectivity && n.Path.Resource() == signalStrength && m.unset(n, protocol.UpdateRssi)
}

// float is the nearest float of a value that is a number.
func float(v lwm2m.Value) (float64, bool) {
	n, ok := notation.Number(v)
	n, _ = n.As(lwm2m.KindFloat)
	return n.Float64(), ok
}

// Float returns the number that a measurement or a position takes from a value. ok is false if it takes none.
func Float(p lwm2m.Path, v lwm2m.Value) (f float64, ok bool) {
	if p.Object() == location && int(p.Resource()) < len(coordinates) {
		return degrees(v, int(p.Resource()))
	}
	n, ok := number(v)
	f = n.Float64()
	return f, ok && !(p.Object() == connectivity && p.Resource() == signalStrength && SignalUnset(f))
}
