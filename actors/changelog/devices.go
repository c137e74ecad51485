package changelog

import (
	"encoding/binary"
	"net/netip"
	"time"

	"dormouse/codec/ids"
	"dormouse/codec/platform"
	"dormouse/codec/wire"
)

// Presence is the connection status of an LwM2M device, which the server derives from the current time
// and the device's session.
type Presence struct {
	Silent  bool      // the device has been silent for longer than its required interval
	Listens bool      // the device is awake
	Session bool      // the device has a DTLS session
	Expires time.Time // when the registration expires; zero if it never does, or there is none
}

// DeviceState is a snapshot of an LwM2M device at the time of a change.
type DeviceState struct {
	// Registration and Contact are the encoded records of package actors/endpoint, reduced to the
	// fields that the API shows.
	Registration, Contact []byte
	Presence
}

func (d *DeviceState) append(dst []byte) []byte {
	var flags byte
	for i, set := range []bool{d.Silent, d.Listens, d.Session} {
		if set {
			flags |= 1 << i
		}
	}
	dst = wire.AppendTime(append(dst, flags), d.Expires)
	return appendBytes(appendBytes(dst, d.Registration), d.Contact)
}

func readDeviceState(f *wire.Fields) DeviceState {
	flags := f.Byte()
	p := Presence{flags&1 != 0, flags&2 != 0, flags&4 != 0, f.Time()}
	return DeviceState{f.Bytes(), f.Bytes(), p}
}

func appendBytes(dst, b []byte) []byte {
	return append(binary.AppendUvarint(dst, uint64(len(b))), b...)
}

// Step is a lifecycle event of an LwM2M device, such as a registration or a bootstrap. The numeric
// values are stored, so they must not change.
type Step uint8

// The lifecycle events of a device.
const (
	Registered Step = iota + 1
	RegistrationUpdated
	Deregistered
	Expired
	BootstrapStarted
	BootstrapFinished
	BootstrapFailed
)

// LogStep logs a lifecycle event of the device as a change of the kind Registrations. The argument text
// describes the event for users. The caller must first check with [Subject.Wants] that the tenant has a
// reader for that kind.
func (s *Subject) LogStep(b *wire.Batch, step Step, text string, d *DeviceState) {
	action := Updated
	if step == Registered {
		action = Created
	}
	s.Append(b, Registrations, action, d.append(wire.AppendText([]byte{byte(step)}, BlankURLs(text))))
}

// ParseStep decodes the body of a change that LogStep logged. The returned DeviceState aliases body.
func ParseStep(body []byte) (step Step, text string, d DeviceState, err error) {
	f := wire.NewFields(body)
	step = Step(f.Byte())
	text = f.Text()
	d = readDeviceState(&f)
	if step < Registered || step > BootstrapFailed {
		f.Fail()
	}
	return step, text, d, f.Err()
}

// LogCheckIn logs that the device sent an LwM2M Update from the given address.
func (s *Subject) LogCheckIn(b *wire.Batch, from netip.AddrPort) {
	if s.Wants(CheckIns) {
		body, _ := from.MarshalBinary() // never fails
		s.Append(b, CheckIns, Created, body)
	}
}

// ParseCheckIn decodes the body of a change that LogCheckIn logged, and returns the device's address.
func ParseCheckIn(body []byte) (from netip.AddrPort, err error) {
	err = from.UnmarshalBinary(body)
	return from, err
}

// Form identifies which variant of a managed object a change log entry describes, and so determines which
// fields of [Object] are valid. The numeric values are stored, so they must not change.
type Form uint8

// The variants of a managed object in the change log, with the fields of [Object] that each variant uses.
const (
	OfDevice        Form = iota + 1 // an LwM2M device: Device, Alarms and Shown.References
	OfObject                        // any other managed object: Shown
	RelationAdded                   // the object has gained a parent: Relation and Parent
	RelationRemoved                 // the object has lost a parent: Relation and Parent
)

// Object is the content of a change log entry for a created or updated managed object (the kind Devices). The
// entry for a deleted managed object contains a [Deletion] instead.
type Object struct {
	Form  Form
	Shown platform.ManagedObject // its references contain IDs, but no names

	Device DeviceState
	Alarms [4]int // the number of uncleared alarms of each severity, most severe first

	Relation platform.Relation // from the parent's point of view, such as platform.ChildAssets
	Parent   ids.Object
}

// LogObject adds the state of a managed object after the given action to the change log. The caller must
// first check with [Subject.Wants] that the tenant has a reader for such changes.
func (s *Subject) LogObject(b *wire.Batch, action Action, o *Object) {
	body := []byte{byte(o.Form)}
	m := &o.Shown
	switch o.Form {
	case OfDevice:
		body = o.Device.append(appendReferences(body, &m.References))
		for _, n := range o.Alarms {
			body = binary.AppendUvarint(body, uint64(n))
		}
	case OfObject:
		body = wire.AppendTime(wire.AppendTime(appendReferences(body, &m.References), m.Created), m.Updated)
		body = wire.AppendText(wire.AppendText(wire.AppendText(body, m.Type), m.Name), m.Owner)
		body = append(body, BlankURLsOfJSON(m.Fragments.Append(nil))...)
	default:
		body = o.Parent.Append(append(body, byte(o.Relation)))
	}
	s.Append(b, Devices, action, body)
}

// ParseObject decodes the body of a change that LogObject logged. The Device field of the result
// aliases c.Body.
func ParseObject(c *Change) (o Object, err error) {
	f := wire.NewFields(c.Body)
	m := &o.Shown
	o.Form = Form(f.Byte())
	m.ID = c.Device
	switch o.Form {
	case OfDevice:
		m.References = readReferences(&f)
		o.Device = readDeviceState(&f)
		for i := range o.Alarms {
			o.Alarms[i] = int(f.Uvarint())
		}
	case OfObject:
		m.References = readReferences(&f)
		m.Created = f.Time()
		m.Updated = f.Time()
		m.Type = f.Text()
		m.Name = f.Text()
		m.Owner = f.Text()
		if m.Fragments, err = platform.ParseFragments(f.Rest()); err != nil {
			return o, err
		}
	case RelationAdded, RelationRemoved:
		o.Relation = platform.Relation(f.Byte())
		o.Parent = ids.Object(f.Uint64())
		if o.Relation.Parents() {
			f.Fail()
		}
	default:
		f.Fail()
	}
	return o, f.Err()
}

func appendReferences(dst []byte, all *platform.References) []byte {
	for _, list := range all {
		dst = binary.AppendUvarint(dst, uint64(len(list)))
		for _, r := range list {
			dst = r.ID.Append(dst)
		}
	}
	return dst
}

func readReferences(f *wire.Fields) (all platform.References) {
	for i := range all {
		for n := f.Uvarint(); n > 0 && !f.CutOff(); n-- {
			all[i] = append(all[i], platform.Reference{ID: ids.Object(f.Uint64())})
		}
	}
	return all
}
