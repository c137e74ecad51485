package changelog

import (
	"encoding/binary"
	"net/netip"
	"time"

	"dormouse/codec/ids"
	"dormouse/codec/platform"
	"dormouse/codec/wire"
)

// Presence is what the server concludes about an LwM2M device from the clock and its session.
type Presence struct {
	Silent  bool      // for longer than its required interval
	Listens bool      // it is awake
	Session bool      // it has a DTLS session
	Expires time.Time // zero: never, or it is not registered
}

// DeviceState is an LwM2M device as it stands.
type DeviceState struct {
	// Registration and Contact are the records of actors/endpoint, with only what the API shows.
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

// Step is a step in the life of an LwM2M device. The numbers are stored.
type Step uint8

// The steps.
const (
	Registered Step = iota + 1
	RegistrationUpdated
	Deregistered
	Expired
	BootstrapStarted
	BootstrapFinished
	BootstrapFailed
)

// LogStep logs a change of the kind Registrations. text explains it to people. The caller has
// asked Wants.
func (s *Subject) LogStep(b *wire.Batch, step Step, text string, d *DeviceState) {
	action := Updated
	if step == Registered {
		action = Created
	}
	s.Append(b, Registrations, action, d.append(wire.AppendText([]byte{byte(step)}, BlankURLs(text))))
}

// ParseStep reads what LogStep wrote. The state aliases the body.
func ParseStep(body []byte) (step Step, text string, d DeviceState, err error) {
	f := wire.NewFields(body)
	if step, text, d = Step(f.Byte()), f.Text(), readDeviceState(&f); step < Registered || step > BootstrapFailed {
		f.Fail()
	}
	return step, text, d, f.Err()
}

// LogCheckIn logs an Update that came from an address.
func (s *Subject) LogCheckIn(b *wire.Batch, from netip.AddrPort) {
	if s.Wants(CheckIns) {
		body, _ := from.MarshalBinary() // it never fails
		s.Append(b, CheckIns, Created, body)
	}
}

// ParseCheckIn reads what LogCheckIn wrote.
func ParseCheckIn(body []byte) (from netip.AddrPort, err error) {
	err = from.UnmarshalBinary(body)
	return from, err
}

// Form says which fields of an Object count. The numbers are stored.
type Form uint8

// The forms.
const (
	OfDevice        Form = iota + 1 // an LwM2M device: Device, Alarms and Shown.References
	OfObject                        // another managed object: Shown
	RelationAdded                   // the subject has got a parent: Relation and Parent
	RelationRemoved                 // it has lost one
)

// Object is the body of a change of the kind Devices, unless that is a Deletion.
type Object struct {
	Form  Form
	Shown platform.ManagedObject // its references have no names

	Device DeviceState
	Alarms [4]int // that are not cleared, by severity, the worst first

	Relation platform.Relation // as the parent has it, such as platform.ChildAssets
	Parent   ids.Object
}

// LogObject logs a managed object as it is after the action. The caller has asked Wants.
func (s *Subject) LogObject(b *wire.Batch, action Action, o *Object) {
	body, m := []byte{byte(o.Form)}, &o.Shown
	switch o.Form {
	case OfDevice:
		body = o.Device.append(appendReferences(body, &m.References))
		for _, n := range o.Alarms {
			body = binary.AppendUvarint(body, uint64(n))
		}
	case OfObject:
		body = wire.AppendTime(wire.AppendTime(appendReferences(body, &m.References), m.Created), m.Updated)
		body = wire.AppendText(wire.AppendText(wire.AppendText(body, m.Type), m.Name), m.Owner)
		body = append(body, blankURLsOfJSON(m.Fragments.Append(nil))...)
	default:
		body = o.Parent.Append(append(body, byte(o.Relation)))
	}
	s.Append(b, Devices, action, body)
}

// ParseObject reads what LogObject wrote. Device aliases the change.
func ParseObject(c *Change) (o Object, err error) {
	f, m := wire.NewFields(c.Body), &o.Shown
	switch o.Form, m.ID = Form(f.Byte()), c.Device; o.Form {
	case OfDevice:
		m.References, o.Device = readReferences(&f), readDeviceState(&f)
		for i := range o.Alarms {
			o.Alarms[i] = int(f.Uvarint())
		}
	case OfObject:
		m.References, m.Created, m.Updated = readReferences(&f), f.Time(), f.Time()
		m.Type, m.Name, m.Owner = f.Text(), f.Text(), f.Text()
		if m.Fragments, err = platform.ParseFragments(f.Rest()); err != nil {
			return o, err
		}
	case RelationAdded, RelationRemoved:
		if o.Relation, o.Parent = platform.Relation(f.Byte()), ids.Object(f.Uint64()); o.Relation.Parents() {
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
