package command

import (
	"strings"

	"dormouse/codec/coap"
	"dormouse/codec/exchange"
	"dormouse/codec/lwm2m"
)

// InstanceChange describes how a command changed the client's object instances, as inferred from the
// response. The server must track this itself, because a client need not send a new object list to the
// server that made the change.
type InstanceChange struct {
	Present []lwm2m.Path // instances that were created or written
	Deleted []lwm2m.Path
	// Unsure is the object or instance targeted by a Create whose effect can be determined only by a
	// Discover. It is the root path if the effect is known.
	Unsure lwm2m.Path
}

// InstanceChange returns the object instances that a command line created or deleted on the device. It infers
// them from the request and from the device's response m.
func (l *Line) InstanceChange(d *Device, sent exchange.Request, m *coap.Message) (c InstanceChange) {
	verb := l.Verb
	paths := l.Paths
	if verb == Coap {
		verb, paths = l.Raw.equivalentOperation(d)
	}
	switch {
	case verb == Create:
		return l.creation(d, paths[0], sent, m)
	case !m.Code.IsSuccess():
	case verb == Delete && paths[0].IsInstance():
		c.Deleted = paths
	case verb == Write, verb == WriteBinary, verb == WriteComposite: // Zephyr creates missing instances on a write
		for _, p := range paths {
			if p.Len() >= 2 {
				c.Present = append(c.Present, p.Prefix(2))
			}
		}
	}
	return c
}

// creation implements InstanceChange for a Create. A 4.04 response does not prove that nothing was
// created: Zephyr responds with 4.04 if a resource is unknown or the instance has no resources, but
// keeps the instance.
func (l *Line) creation(d *Device, object lwm2m.Path, sent exchange.Request, m *coap.Message) (c InstanceChange) {
	instance, known := l.namedInstance(d, sent)
	if p, err := lwm2m.ParsePath(location(d, m)); err == nil && p.IsInstance() && object.Contains(p) {
		instance = p
		known = true
	}
	switch {
	case m.Code.IsSuccess() && known:
		c.Present = []lwm2m.Path{instance}
	case m.Code.IsSuccess():
		c.Unsure = object
	case m.Code == coap.NotFound && known && !d.lists(instance):
		c.Unsure = instance
	}
	return c
}

// namedInstance returns the object instance that the payload of a Create request asked the device to create.
// The result known is false if the payload let the device choose the instance ID. It is also false if the
// server chose a free ID and the request is a retransmission: the device's object list may have changed
// since, so the original choice cannot be recomputed.
func (l *Line) namedInstance(d *Device, sent exchange.Request) (instance lwm2m.Path, known bool) {
	switch {
	case l.Verb != Create:
		return instance, false
	case l.Instance.Instance() != anyInstance:
		return l.Instance, true
	}
	return d.free(l.Paths[0]), !sent.UseMessageID && !l.leavesInstanceOpen(l.DialectOf(d, sent), sent.Format)
}

// CreatedAnyway corrects the result r of a Create command when the device responded with an error but created
// the instance anyway. The command counts as successful only if it had no values to write.
func (l *Line) CreatedAnyway(r Result, instance lwm2m.Path) Result {
	r.Values = append(appendString([]byte(`{"location":`), instance.String()), '}')
	r.Text += ", but the device has created " + instance.String()
	r.OK = len(l.Values) == 0
	r.Error = ""
	if !r.OK {
		r.Text += "; it may lack some of the values"
		r.Error = r.Text
	}
	return r
}

// equivalentOperation returns the LwM2M operation (Create, Write or Delete) and the path to which a raw CoAP
// request is equivalent. For any other request it returns Coap and nil.
func (r *Raw) equivalentOperation(d *Device) (Verb, []lwm2m.Path) {
	below, inRoot := strings.CutPrefix(strings.TrimPrefix(r.Path, "/"), d.uri(lwm2m.NewPath()))
	p, err := lwm2m.ParsePath(below)
	switch paths := []lwm2m.Path{p}; {
	case !inRoot || err != nil || len(r.Queries) > 0:
	case r.Method == coap.DELETE:
		return Delete, paths
	case r.Method == coap.POST && p.IsObject():
		return Create, paths
	case r.Method == coap.POST, r.Method == coap.PUT:
		return Write, paths
	}
	return Coap, nil
}
