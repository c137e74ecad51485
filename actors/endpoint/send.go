package endpoint

import (
	"slices"
	"time"

	"dormouse/codec/coap"
	"dormouse/codec/exchange"
	"dormouse/codec/lwm2m"
	"dormouse/codec/nodes"
)

// send handles POST /dp, the Send operation (OMA Core 6.4.4): from the
// registered client at its address, of registered objects, as a SenML pack or
// LwM2M CBOR. A full disk refuses it before it is taken.
func (e *Endpoint) send(now time.Time, d *Datagram, fx *Effects) {
	if !e.known || !e.at.Registered || d.Path.Peer != e.at.Path.Peer {
		e.refuse(now, d, coap.NotFound, SendRefused, "not registered", fx)
		return
	}
	if e.mustWait(&d.Message) {
		return
	}
	body, done := e.uploaded(now, d, fx)
	if !done {
		return
	}
	e.contacted(now) // whatever it says
	m := d.Message
	m.Payload = body
	values, code, reason := e.pushed(&m, fx)
	if reason != "" {
		e.refuse(now, d, code, SendRefused, reason, fx)
		return
	}
	if e.decodersAreBehind() && slices.ContainsFunc(values, func(n lwm2m.Node) bool { return e.hasPayload(n.Path) }) {
		e.reply(now, d, e.unavailable(now), fx)
		fx.notice(SendRefused, e.name(), "too many payloads wait for decoders")
		return
	}
	backlogs := e.shard.backlogs
	e.store(now, values, origin{}, fx)
	if e.shard.backlogs > backlogs {
		e.confirmSendWhenStored(d)
		return
	}
	e.confirmSend(now, d, fx)
}

func (e *Endpoint) confirmSend(now time.Time, d *Datagram, fx *Effects) {
	e.reply(now, d, exchange.Answer{Code: coap.Changed, Format: lwm2m.FormatNone}, fx)
	fx.notice(Sent, e.name(), "")
}

// gatewayObject lists the end devices of an LwM2M gateway.
const gatewayObject = 25

// pushed decodes and checks what a Send carries. Of a gateway it returns only its own values.
func (e *Endpoint) pushed(m *coap.Message, fx *Effects) (values []lwm2m.Node, code coap.Code, reason string) {
	switch m.ContentFormat() {
	case lwm2m.FormatSenMLJSON, lwm2m.FormatSenMLCBOR, lwm2m.FormatLwM2MCBOR, lwm2m.FormatNone:
	default:
		return nil, coap.UnsupportedContentFormat, "a Send is SenML JSON, SenML CBOR or LwM2M CBOR"
	}
	if e.shard.Env.Full() {
		return nil, coap.ServiceUnavailable, "no space for data"
	}
	reader := e.reader(lwm2m.FormatNone)
	if e.lists(gatewayObject) {
		gateway := &nodes.Gateway{Types: reader.Types}
		reader.Types = gateway
		defer func() {
			if gateway.LeftOut > 0 {
				fx.notice(ReportFailed, e.name(), "values of a gateway's end devices are not understood")
			}
		}()
	}
	values, _, err := reader.Decode([]lwm2m.Path{{}}, m)
	switch {
	case err != nil:
		return nil, coap.BadRequest, err.Error()
	case len(values) == 0 || len(values) == 1 && values[0].Path.IsRoot():
		return nil, coap.BadRequest, "nothing in it"
	}
	for _, n := range values {
		if n.Path.IsRoot() || !e.lists(n.Path.Object()) {
			return nil, coap.NotFound, "object of " + n.Path.String() + " is not registered"
		}
	}
	return values, 0, ""
}
