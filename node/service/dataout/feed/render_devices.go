package feed

import (
	"cmp"

	"dormouse/actors/changelog"
	"dormouse/actors/endpoint"
	"dormouse/actors/operations"
	"dormouse/codec/platform"
	"dormouse/node/core/present"
)

func (m *Message) appendOperation(dst []byte, c *changelog.Change, base string) ([]byte, error) {
	op, name, err := operations.ParseLogged(c.Body)
	if err != nil {
		return nil, err
	}
	p, err := present.Operation(op)
	p.DeviceName = name
	m.ItemTime = p.Created
	return platform.AppendOperation(dst, &p, base), err
}

var stepTypes = [...]string{
	changelog.Registered:          "dormouse.registration.registered",
	changelog.RegistrationUpdated: "dormouse.registration.updated",
	changelog.Deregistered:        "dormouse.registration.deregistered",
	changelog.Expired:             "dormouse.registration.expired",
	changelog.BootstrapStarted:    "dormouse.bootstrap.started",
	changelog.BootstrapFinished:   "dormouse.bootstrap.finished",
	changelog.BootstrapFailed:     "dormouse.bootstrap.failed",
}

// renderStep returns the CloudEvent type and the JSON data for a change that records a step in a
// device's registration or bootstrap.
func renderStep(dst []byte, c *changelog.Change) (typ string, data []byte, err error) {
	step, text, state, err := changelog.ParseStep(c.Body)
	if err != nil {
		return "", nil, err
	}
	d, err := parseDevice(c, &state)
	if err != nil {
		return "", nil, err
	}
	o := deviceMembers(dst, c).optional("text", text)
	return stepTypes[step], append(o.member(present.RegistrationFragment), d.Registration()...).close(), nil
}

func appendCheckIn(dst []byte, c *changelog.Change) ([]byte, error) {
	from, err := changelog.ParseCheckIn(c.Body)
	return deviceMembers(dst, c).text("address", from.String()).close(), err
}

// deviceMembers starts the JSON data of a registration or check-in message with the device's ID, its
// endpoint name and the time of the change.
func deviceMembers(dst []byte, c *changelog.Change) object {
	return object(dst).text("deviceId", c.Device.String()).text("lwm2mEndpoint", c.Endpoint).time("time", c.Time)
}

func parseDevice(c *changelog.Change, state *changelog.DeviceState) (*present.Device, error) {
	registration, err := endpoint.ParseRegistration(state.Registration)
	d := &present.Device{ID: c.Device.Endpoint(), Record: registration, Presence: state.Presence}
	parseErr := d.Contact.Parse(state.Contact)
	return d, cmp.Or(err, parseErr)
}

// renderObject returns the CloudEvent type and the JSON data for an inventory change (changelog.Devices)
// other than a deletion. If a managed object was created or updated, the returned type is the argument typ.
// If a relation between objects was added or removed, it is the type for that relation change.
func renderObject(dst []byte, c *changelog.Change, typ, base string) (_ string, data []byte, err error) {
	o, err := changelog.ParseObject(c)
	switch {
	case err != nil:
		return "", nil, err
	case o.Form == changelog.OfObject:
		return typ, platform.AppendManagedObject(dst, &o.Shown, base), nil
	case o.Form == changelog.OfDevice:
		d, err := parseDevice(c, &o.Device)
		if err != nil {
			return "", nil, err
		}
		m := d.ManagedObject()
		m.References = o.Shown.References
		present.SetAlarmCounts(&m, o.Alarms)
		return typ, platform.AppendManagedObject(dst, &m, base), nil
	case o.Form == changelog.RelationAdded:
		typ = typeRelationAdded
	default:
		typ = typeRelationRemoved
	}
	relation := object(nil).text("parentId", o.Parent.String()).text("as", o.Relation.String()).close()
	return typ, append(object(dst).text("id", c.Device.String()).member("dormouse_Relation"), relation...).close(), nil
}
