package devicetype

import (
	"encoding/binary"
	"encoding/json"
	"math"
	"slices"
	"strings"

	"dormouse/codec/jsontext"
	"dormouse/codec/link"
	"dormouse/codec/lwm2m"
)

// builtIn applies the default handling of the Device (3), Connectivity Monitoring (4) and Location (6)
// objects to the value n, which needs no mapping. It returns the name of the predefined action that it
// performed, or "" if it performed none.
func (m *mapper) builtIn(n *lwm2m.Node, when Time) (done string) {
	object := n.Path.Object()
	if object < 3 || object > 6 || n.Path.Instance() != 0 || m.device.BuiltInOff {
		return ""
	}
	switch [2]uint16{object, n.Path.Resource()} {
	case [2]uint16{3, 0}: // do not rename the device: programs look it up by name
		m.change(n, "c8y_Hardware", "manufacturer")
	case [2]uint16{3, 1}:
		done = UpdateModelNumber
	case [2]uint16{3, 2}:
		done = UpdateSerialNumber
	case [2]uint16{3, 3}:
		done = UpdateFirmwareVersion
	case [2]uint16{3, 18}:
		m.change(n, "c8y_Hardware", "hardwareVersion")
	case [2]uint16{4, 2}:
		done = UpdateRssi
	case [2]uint16{4, 8}:
		done = UpdateCellID
	case [2]uint16{4, 9}:
		done = UpdateSmnc
	case [2]uint16{4, 10}:
		done = UpdateSmcc
	case [2]uint16{location, 0}, [2]uint16{location, 1}, [2]uint16{location, 2}:
		m.coordinate(n, when)
	}
	if done != "" {
		m.action(n, when, done)
	}
	return done
}

// action performs the predefined custom action with the given name for the value n. It skips values
// that mean "not known".
func (m *mapper) action(n *lwm2m.Node, when Time, name string) {
	if m.meansUnknown(n, name) {
		return
	}
	switch name {
	case UpdateManufacturer:
		if m.describesDevice(n) {
			name := m.device.Endpoint
			if m.device.Named != nil {
				name = m.device.Named()
			}
			words := strings.Fields("LWM2M " + n.Value.String() + " " + name)
			m.set(MappedChange{Fragment: "name", Raw: jsontext.AppendString(nil, strings.Join(words, " "))})
		}
	case UpdateModelNumber:
		m.change(n, "c8y_Hardware", "model")
	case UpdateSerialNumber:
		m.change(n, "c8y_Hardware", "serialNumber")
	case UpdateFirmwareVersion:
		m.change(n, "c8y_Hardware", "revision")
	case UpdateCellID:
		m.change(n, "c8y_Mobile", "cellId")
	case UpdateSmnc:
		m.change(n, "c8y_Mobile", "mnc")
	case UpdateSmcc:
		m.change(n, "c8y_Mobile", "mcc")
	case UpdateRssi:
		m.signal(n, when)
	}
}

// change sets a field of a managed object fragment to the text of the value n, provided that n
// describes the device (see describesDevice).
func (m *mapper) change(n *lwm2m.Node, fragment, member string) {
	if m.describesDevice(n) {
		m.set(MappedChange{fragment, member, jsontext.AppendString(nil, n.Value.String())})
	}
}

// describesDevice reports whether the value n may update the device's managed object. The managed
// object has only one serial number and one cell ID, for example, so only the newest value of the
// lowest object instance qualifies.
func (m *mapper) describesDevice(n *lwm2m.Node) bool {
	lower := func(o link.Object) bool {
		return o.Path.IsInstance() && o.Path.Object() == n.Path.Object() && o.Path.Instance() < n.Path.Instance()
	}
	return !m.news.old && (n.Path.Instance() == 0 || !slices.ContainsFunc(m.device.Objects, lower))
}

// set records a change to the managed object, replacing any earlier change to the same fragment or
// field.
func (m *mapper) set(c MappedChange) {
	for i := range m.Changes { // a linear search is enough for fewer than a dozen changes
		if m.Changes[i].Fragment == c.Fragment && m.Changes[i].Member == c.Member {
			m.Changes[i] = c
			return
		}
	}
	m.Changes = append(m.Changes, c)
}

var signalSeries = &Measurement{Type: "c8y_SignalStrength", Fragment: "rssi", Series: "rssi", Unit: "dBm"}

// signal creates a c8y_SignalStrength measurement from the value n, or raises a mapping alarm if n is
// not a number.
func (m *mapper) signal(n *lwm2m.Node, when Time) {
	value, ok := number(n.Value)
	if !ok {
		m.raiseProblem(failed, n, when, "is not a number")
		return
	}
	if m.news.recorded {
		return
	}
	x := m.newMeasurement(n.Path, when, signalSeries.Type)
	x.Signal = true
	one := m.seriesName(n.Path, signalSeries, m.isFirst(n.Path, signalSeries))
	one.Unit = signalSeries.Unit
	x.add(one, value, n.Path)
}

// AppendOther appends the additional fields of a signal strength measurement (see Signal) to dst as one
// JSON object. The fields identify the resource and the device. name is the name of the device's
// managed object, and mobile is its c8y_Mobile fragment, or nil if it has none.
func (x *MappedMeasurement) AppendOther(dst []byte, name string, mobile json.RawMessage) []byte {
	path := x.Path.String()
	dst = jsontext.AppendString(jsontext.AppendMember(append(dst, '{'), "resourcePath"), path)
	dst = append(jsontext.AppendMember(dst, "objectResourcePath_"+path), "{}"...)
	dst = jsontext.AppendString(jsontext.AppendMember(dst, "device!Name"), name)
	if mobile != nil {
		dst = append(jsontext.AppendMember(dst, "device!c8y_Mobile"), mobile...)
	}
	return append(dst, '}')
}

// Payload returns the bytes that are sent to a decoder for the value v. Numbers are encoded as 8
// big-endian bytes, times as milliseconds in the same form, and Booleans as one byte.
func Payload(v lwm2m.Value) []byte { return appendBytes(nil, v) }

// appendBytes appends the bytes that are sent to a decoder for the value v to dst. See Payload for the
// encoding.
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
