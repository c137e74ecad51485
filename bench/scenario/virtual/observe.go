package virtual

import (
	"bytes"
	"slices"

	"dormouse/bench/scenario"
	"dormouse/codec/coap"
	"dormouse/codec/lwm2m"
)

// observation is a server's interest in a path. A device keeps one for each path.
type observation struct {
	path     lwm2m.Path
	format   lwm2m.Format
	token    []byte
	sequence uint32
	lastID   uint16 // of the last notification, which a Reset names
}

// observe begins or cancels an observation if a GET asks for it (RFC 7641 section 4.1).
func (f *Fleet) observe(d *device, p lwm2m.Path, request, reply *coap.Message) {
	option, asked := request.Observe()
	if !asked || reply == nil || reply.Code != coap.Content {
		return
	}
	if option != 0 {
		d.cancel(func(o *observation) bool { return request.Is(o.token) })
		return
	}
	state := d.manage()
	i := slices.IndexFunc(state.observations, func(o *observation) bool { return o.path == p })
	if i < 0 {
		i = len(state.observations)
		state.observations = append(state.observations, &observation{path: p})
	}
	o := state.observations[i]
	o.format = reply.ContentFormat()
	o.token = bytes.Clone(request.Token)
	reply.AddUint(coap.OptObserve, o.nextSequence())
	if p.Contains(d.group.sensor()) {
		f.settle(d, scenario.Observe, succeeded)
	}
}

func (o *observation) nextSequence() uint32 {
	o.sequence++
	return o.sequence % (1 << 24)
}

func (d *device) cancel(matches func(*observation) bool) {
	if d.managed != nil {
		d.managed.observations = slices.DeleteFunc(d.managed.observations, matches)
	}
}

// observationOf finds an observation that covers a resource, or returns nil.
func (d *device) observationOf(p lwm2m.Path) *observation {
	for _, o := range d.manage().observations {
		if o.path.Contains(p) {
			return o
		}
	}
	return nil
}

// notification is a Non-confirmable message with the current values.
func (f *Fleet) notification(d *device, o *observation) *coap.Message {
	o.lastID = d.mids.Next()
	m := &coap.Message{Type: coap.NonConfirmable, Code: coap.Content, MessageID: o.lastID, Token: o.token}
	m.AddUint(coap.OptObserve, o.nextSequence())
	m.AddUint(coap.OptContentFormat, uint32(o.format))
	m.Payload = f.read(d, o.path, o.format).Payload
	return m
}

func (f *Fleet) notifyObject(d *device, object uint16) {
	for _, o := range d.managed.observations {
		if o.path.Object() == object {
			f.send(d, encode(f.notification(d, o)))
		}
	}
}
