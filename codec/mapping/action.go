package mapping

import (
	"encoding/binary"
	"encoding/json"
	"math"
	"slices"
	"strings"

	"dormouse/codec/jsontext"
	"dormouse/codec/link"
	"dormouse/codec/lwm2m"
	"dormouse/codec/protocol"
)

// builtIn does what the objects 3, 4 and 6 do without any mapping, and returns the name of
// the predefined action that it was, "" for none.
func (m *mapper) builtIn(n *lwm2m.Node, when Time) (done string) {
	object := n.Path.Object()
	if object < 3 || object > 6 || n.Path.Instance() != 0 || m.device.BuiltInOff {
		return ""
	}
	switch [2]uint16{object, n.Path.Resource()} {
	case [2]uint16{3, 0}: // the device keeps its name: programs find it by that
		m.change(n, "c8y_Hardware", "manufacturer")
	case [2]uint16{3, 1}:
		done = protocol.UpdateModelNumber
	case [2]uint16{3, 2}:
		done = protocol.UpdateSerialNumber
	case [2]uint16{3, 3}:
		done = protocol.UpdateFirmwareVersion
	case [2]uint16{3, 18}:
		m.change(n, "c8y_Hardware", "hardwareVersion")
	case [2]uint16{4, 2}:
		done = protocol.UpdateRssi
	case [2]uint16{4, 8}:
		done = protocol.UpdateCellID
	case [2]uint16{4, 9}:
		done = protocol.UpdateSmnc
	case [2]uint16{4, 10}:
		done = protocol.UpdateSmcc
	case [2]uint16{location, 0}, [2]uint16{location, 1}, [2]uint16{location, 2}:
		m.coordinate(n, when)
	}
	if done != "" {
		m.action(n, when, done)
	}
	return done
}

// action does a predefined custom action.
func (m *mapper) action(n *lwm2m.Node, when Time, name string) {
	if m.unset(n, name) {
		return
	}
	switch name {
	case protocol.UpdateManufacturer:
		if m.describesDevice(n) {
			name := m.device.Endpoint
			if m.device.Named != nil {
				name = m.device.Named()
			}
			words := strings.Fields("LWM2M " + n.Value.String() + " " + name)
			m.set(Change{Fragment: "name", Raw: jsontext.AppendString(nil, strings.Join(words, " "))})
		}
	case protocol.UpdateModelNumber:
		m.change(n, "c8y_Hardware", "model")
	case protocol.UpdateSerialNumber:
		m.change(n, "c8y_Hardware", "serialNumber")
	case protocol.UpdateFirmwareVersion:
		m.change(n, "c8y_Hardware", "revision")
	case protocol.UpdateCellID:
		m.change(n, "c8y_Mobile", "cellId")
	case protocol.UpdateSmnc:
		m.change(n, "c8y_Mobile", "mnc")
	case protocol.UpdateSmcc:
		m.change(n, "c8y_Mobile", "mcc")
	case protocol.UpdateRssi:
		m.signal(n, when)
	}
}

// change sets a member of a fragment to the text of a value.
func (m *mapper) change(n *lwm2m.Node, fragment, member string) {
	if m.describesDevice(n) {
		m.set(Change{fragment, member, jsontext.AppendString(nil, n.Value.String())})
	}
}

// describesDevice reports whether a value may change the managed object. That has one serial
// number and one cell, so only the newest value of the lowest instance does.
func (m *mapper) describesDevice(n *lwm2m.Node) bool {
	lower := func(o link.Object) bool {
		return o.Path.IsInstance() && o.Path.Object() == n.Path.Object() && o.Path.Instance() < n.Path.Instance()
	}
	return !m.news.old && (n.Path.Instance() == 0 || !slices.ContainsFunc(m.device.Objects, lower))
}

// set keeps the last change of each fragment or member.
func (m *mapper) set(c Change) {
	for i := range m.Changes { // there are less than a dozen
		if m.Changes[i].Fragment == c.Fragment && m.Changes[i].Member == c.Member {
			m.Changes[i] = c
			return
		}
	}
	m.Changes = append(m.Changes, c)
}

var signalSeries = &protocol.Measurement{Type: "c8y_SignalStrength", Fragment: "rssi", Series: "rssi", Unit: "dBm"}

// signal makes the measurement c8y_SignalStrength.
func (m *mapper) signal(n *lwm2m.Node, when Time) {
	value, ok := number(n.Value)
	if !ok {
		m.problem(failed, n, when, "is no number")
		return
	}
	x := m.newMeasurement(n.Path, when, signalSeries.Type)
	x.Signal = true
	one := m.seriesName(n.Path, signalSeries, m.isFirst(n.Path, signalSeries))
	one.Unit = signalSeries.Unit
	x.add(one, value, n.Path)
	m.link(len(m.Measurements) - 1)
}

// AppendOther appends the further members of a measurement with Signal as one JSON object.
// They name the resource and the device; name and mobile are those of its managed object,
// mobile being the fragment c8y_Mobile, nil where it has none.
func (x *Measurement) AppendOther(dst []byte, name string, mobile json.RawMessage) []byte {
	path := x.Path.String()
	dst = jsontext.AppendString(jsontext.AppendMember(append(dst, '{'), "resourcePath"), path)
	dst = append(jsontext.AppendMember(dst, "objectResourcePath_"+path), "{}"...)
	dst = jsontext.AppendString(jsontext.AppendMember(dst, "device!Name"), name)
	if mobile != nil {
		dst = append(jsontext.AppendMember(dst, "device!c8y_Mobile"), mobile...)
	}
	return append(dst, '}')
}

// Payload returns a value as decoders get it.
func Payload(v lwm2m.Value) []byte { return appendBytes(nil, v) }

// appendBytes appends a value as decoders get it.
func appendBytes(dst []byte, v lwm2m.Value) []byte {
	switch v.Kind() {
	case lwm2m.KindNone:
		return dst
	case lwm2m.KindInteger:
		return binary.BigEndian.AppendUint64(dst, uint64(v.Int()))
	case lwm2m.KindUnsigned:
		return binary.BigEndian.AppendUint64(dst, v.Uint())
	case lwm2m.KindFloat:
		return binary.BigEndian.AppendUint64(dst, math.Float64bits(v.Float64()))
	case lwm2m.KindTime:
		return binary.BigEndian.AppendUint64(dst, uint64(v.Int()*1000))
	case lwm2m.KindBoolean:
		if v.Bool() {
			return append(dst, 1)
		}
		return append(dst, 0)
	case lwm2m.KindObjlnk:
		return append(dst, v.String()...)
	}
	return append(dst, v.Text()...)
}
