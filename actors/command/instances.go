package command

import (
	"strings"

	"dormouse/codec/coap"
	"dormouse/codec/exchange"
	"dormouse/codec/lwm2m"
)

// InstanceChange is what the answer to a line says about the client's object instances. A client
// need not send a new object list to the server that has changed them.
type InstanceChange struct {
	Present []lwm2m.Path // instances that were created or written
	Deleted []lwm2m.Path
	// Unsure is the object or the instance of a Create whose effect only a Discover can tell.
	// It is the root if there is no doubt.
	Unsure lwm2m.Path
}

// InstanceChange reads the answer m to the request sent.
func (l *Line) InstanceChange(d *Device, sent exchange.Request, m *coap.Message) (c InstanceChange) {
	verb, paths := l.Verb, l.Paths
	if verb == Coap {
		verb, paths = l.Raw.meaning(d)
	}
	switch {
	case verb == Create:
		return l.creation(d, paths[0], sent, m)
	case !m.Code.IsSuccess():
	case verb == Delete && paths[0].IsInstance():
		c.Deleted = paths
	case verb == Write, verb == WriteBinary, verb == WriteComposite: // Zephyr creates what is missing
		for _, p := range paths {
			if p.Len() >= 2 {
				c.Present = append(c.Present, p.Prefix(2))
			}
		}
	}
	return c
}

// creation is InstanceChange for a Create. Zephyr answers 4.04 to a resource that it does not
// find, and to an instance without any, but keeps the instance.
func (l *Line) creation(d *Device, object lwm2m.Path, sent exchange.Request, m *coap.Message) (c InstanceChange) {
	instance, known := l.namedInstance(d, sent)
	if p, err := lwm2m.ParsePath(location(d, m)); err == nil && p.IsInstance() && object.Contains(p) {
		instance, known = p, true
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

// namedInstance is the instance in the payload of a Create. The object list may have changed
// since a repeated request was first sent, and so may the free instance.
func (l *Line) namedInstance(d *Device, sent exchange.Request) (instance lwm2m.Path, known bool) {
	switch {
	case l.Verb != Create:
		return instance, false
	case l.Instance.Instance() != anyInstance:
		return l.Instance, true
	}
	return d.free(l.Paths[0]), !sent.UseMessageID && !l.leavesInstanceOpen(l.DialectOf(d, sent), sent.Format)
}

// CreatedAnyway corrects the result of a Create that the client refused, although it has made
// the instance. The line has succeeded if it had no values to write.
func (l *Line) CreatedAnyway(r Result, instance lwm2m.Path) Result {
	r.Values = append(appendString([]byte(`{"location":`), instance.String()), '}')
	r.Text += ", but the device has created " + instance.String()
	if r.OK, r.Error = len(l.Values) == 0, ""; !r.OK {
		r.Text += "; it may lack some of the values"
		r.Error = r.Text
	}
	return r
}

// meaning is the Create, Write or Delete that a raw request amounts to, or else Coap.
func (r *Raw) meaning(d *Device) (Verb, []lwm2m.Path) {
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
