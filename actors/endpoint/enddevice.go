package endpoint

import (
	"encoding/binary"
	"slices"
	"time"

	"dormouse/actors/internal/agenda"
	"dormouse/actors/lifecycle"
	"dormouse/codec/ids"
	"dormouse/codec/jsontext"
	"dormouse/codec/link"
	"dormouse/codec/lwm2m"
	"dormouse/codec/platform"
	"dormouse/codec/query"
	"dormouse/codec/wire"
	"dormouse/internal/domain/changelog"
	"dormouse/internal/domain/gateway"
	"dormouse/internal/util/timing"
)

// This file has what differs for an endpoint that is the end device of a gateway. It is registered while
// its gateway lists it, and it is heard when a value of it comes.

// EndDeviceFragment is that of the managed object which names the gateway of an end device.
const EndDeviceFragment = "dormouse_EndDevice"

// EndDevice is what a gateway says of a device behind it. It is zero for all other devices.
type EndDevice struct {
	DeviceID string
	Prefix   string // the last one, if it has left
	place    uint16 // in the gateway's directory
}

// EndDevice returns that part of the registration.
func (r *Registration) EndDevice() (d EndDevice) {
	if r.learned != nil {
		d = r.learned.endDevice
	}
	return d
}

func (d *EndDevice) append(b []byte) []byte {
	if d.DeviceID == "" {
		return b
	}
	return binary.BigEndian.AppendUint16(wire.AppendText(wire.AppendText(b, d.DeviceID), d.Prefix), d.place)
}

// root is the path below which the device has its objects.
func (r *Registration) root() string {
	if prefix := r.EndDevice().Prefix; prefix != "" {
		return r.Objects.Root + "/" + prefix
	}
	return r.Objects.Root
}

// carrier is the endpoint that has the connection: the gateway of an end device, and otherwise e.
func (e *Endpoint) carrier() *Endpoint {
	if e.at.Gateway != 0 {
		return e.shard.handling.gateway
	}
	return e
}

// joinGateway follows the device's instance in a reading of /25. restarted says that the gateway has registered since the last one.
func (m *member) joinGateway(now time.Time, x *gateway.Instance, place uint16, restarted bool, fx *Effects) {
	g := m.shard.handling.gateway
	if !m.known {
		m.create(now, g.reg().Name+"/"+x.DeviceID, g.reg().Tenant, fx)
		m.at.Gateway, m.at.Traced = g.id, 0
		m.reg().Settings.Fragments = string(platform.Fragments{{Name: "name", Raw: jsontext.AppendString(nil, x.DeviceID)}}.Append(nil))
		g.gateway().relate(m.id, g.gateway().relationStamp(now), fx)
	}
	r, of := m.reg(), g.reg()
	terms := query.Registration{
		Version: of.Version, Lifetime: of.Lifetime, HasLifetime: true, Binding: of.Binding, HasBinding: true, Queue: of.Queue,
		AwakeTime: g.at.Window, HasAwakeTime: g.at.HasWindow,
	}
	list := link.ObjectList{Root: of.Objects.Root, Formats: of.Objects.Formats, Objects: x.Objects}
	joins := !r.Registered || r.EndDevice().Prefix != x.Prefix
	if !joins && !restarted {
		m.merge(&terms)
		m.setObjects(now, list, fx)
		return
	}
	if r.Registered && joins {
		m.leaveGateway(now, "the gateway assigned the end device a different prefix", fx)
	}
	if m.at.LastContact.IsZero() { // it is silent from here on
		m.noteContact(now)
	}
	m.interrupt(now, fx)
	r.learn().endDevice, r.Released = EndDevice{x.DeviceID, x.Prefix, place}, false
	m.begin(now, &terms, list, fx)
	if m.askAgain(); joins {
		text := "behind " + of.Name + ", with the prefix " + x.Prefix
		m.tell(now, lifecycle.Registration, text, fx)
		m.objectChanged()
		m.logStep(now, changelog.Registered, text, fx)
	}
}

// leaveGateway ends the registration. The observations get other tokens, because the next notification
// under an old one may have the values of another end device.
func (m *member) leaveGateway(now time.Time, why string, fx *Effects) {
	if !m.reg().Registered {
		return
	}
	m.unregister(now, changelog.Deregistered, why, fx)
	m.tell(now, lifecycle.DeRegistration, why, fx)
	for i := range m.reg().Observations {
		o := &m.reg().Observations[i]
		o.Token, o.Pending = m.randomToken(), true
	}
}

// randomToken leads to the endpoint that has the connection, and there to the end device.
func (e *Endpoint) randomToken() ids.Token {
	random := e.shard.Env.Random()
	if e.at.Gateway != 0 {
		random = e.carrier().gateway().state().TokenFor(e.reg().EndDevice().place, random)
	}
	return ids.NewToken(e.carrier().id, random)
}

// askAgain begins a new wake-up of an end device that has left a request unanswered.
func (e *Endpoint) askAgain() {
	e.wakesUp()
	e.at.Asleep, e.silent, e.saveContact = false, false, true
}

// dueAtGateway is how much the device wants a turn.
func (m *member) dueAtGateway() (due agenda.Due) {
	if m.at.Registered {
		for _, w := range m.agenda() {
			due = max(due, w.Due())
		}
	}
	return max(due, agenda.WhenAwake.If(m.at.Overdue || m.task != nil))
}

// storeSent stores the device's part of a gateway's Send.
func (m *member) storeSent(arrival time.Time, values []lwm2m.Node, fx *Effects) {
	values = m.reader(lwm2m.FormatNone).Tidy(slices.DeleteFunc(values, func(n lwm2m.Node) bool { return n.Path.IsRoot() }))
	m.store(arrival, values, origin{unreadable: unreadablePaths(values)}, fx)
}

// storeBacklogs stores all parts at once: a message of a gateway is one batch.
func (m *member) storeBacklogs(now time.Time, fx *Effects) {
	for m.backlog != nil {
		m.backlog.committing = false
		m.storeNextPart(now, fx)
	}
}

// silenceCounts returns when the silence of an end device reaches a deadline. It counts anew when its gateway
// is back from a silence of its own. proven is false until the gateway has been heard after that time.
func (e *Endpoint) silenceCounts(from, deadline time.Time) (at time.Time, proven bool) {
	g := e.carrier()
	at = deadline.Add(timing.Max(g.gateway().state().Back, from).Sub(from))
	return at, !g.at.LastContact.Before(at)
}
