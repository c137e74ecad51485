package endpoint

import (
	"slices"
	"time"

	"dormouse/actors/gateway"
	"dormouse/actors/gateway/gatewaywork"
	"dormouse/codec/coap"
	"dormouse/codec/exchange"
	"dormouse/codec/lwm2m"
)

// send handles POST /dp, the Send operation (OMA Core 6.4.4): from the
// registered client at its address, of registered objects, as a SenML pack or
// LwM2M CBOR. A full disk refuses it before it is taken.
func (e *Endpoint) send(now time.Time, d *Datagram, fx *Effects) {
	if !e.known || !e.at.Registered || !d.Path.SamePeer(e.at.Path) {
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
	values, relayed, code, reason := e.pushed(now, &m, fx)
	switch {
	case code == coap.ServiceUnavailable && !e.shard.Env.Full():
		e.reply(now, d, e.unavailable(now), fx)
		fx.AddNotice(SendRefused, e.name(), reason)
		return
	case reason != "":
		e.refuse(now, d, code, SendRefused, reason, fx)
		reportRejectedSend(e, now, code, reason, fx)
		return
	case relayed != nil:
		relayed.Store(now, &m, d.delivery(), fx)
	}
	backlogs := e.shard.backlogs
	if len(values) > 0 {
		e.store(now, values, origin{via: d.delivery()}, fx)
	}
	if e.shard.backlogs > backlogs {
		e.confirmSendWhenStored(d)
		return
	}
	e.confirmSend(now, d, fx)
}

func (e *Endpoint) confirmSend(now time.Time, d *Datagram, fx *Effects) {
	e.reply(now, d, exchange.Answer{Code: coap.Changed, Format: lwm2m.FormatNone}, fx)
	e.conn().ProtectLastResponse()
	fx.AddNotice(Sent, e.name(), "")
}

// pushed decodes and checks what a Send carries. relayed are the values of a gateway's end devices, nil for another device.
func (e *Endpoint) pushed(now time.Time, m *coap.Message, fx *Effects) (values []lwm2m.Node, relayed *gatewaywork.Send, code coap.Code, reason string) {
	switch m.ContentFormat() {
	case lwm2m.FormatSenMLJSON, lwm2m.FormatSenMLCBOR, lwm2m.FormatLwM2MCBOR, lwm2m.FormatNone:
	default:
		return nil, nil, coap.UnsupportedContentFormat, "a Send must use SenML JSON, SenML CBOR or LwM2M CBOR"
	}
	if e.shard.Env.Full() {
		return nil, nil, coap.ServiceUnavailable, "the server's disk is full"
	}
	if !e.isGateway() && e.lists(gateway.Object) {
		e.gateway().Adopt(now, fx)
	}
	reader := e.reader(lwm2m.FormatNone)
	if e.isGateway() {
		relayed = e.gateway().NewSend(reader.Types)
		reader.Types = &relayed.Gateway
	}
	values, _, err := reader.Decode([]lwm2m.Path{{}}, m)
	if len(values) == 1 && values[0].Path.IsRoot() {
		values = nil
	}
	leftOut := relayed != nil && relayed.LeftOut > 0
	if leftOut {
		relayed.RetryRejected(now)
	}
	switch isEmpty := len(values) == 0 && !relayed.HasValues(); {
	case err != nil:
		return nil, nil, coap.BadRequest, err.Error()
	case isEmpty && leftOut:
		return nil, nil, coap.Forbidden, "the server has rejected this end device"
	case isEmpty:
		return nil, nil, coap.BadRequest, "the Send contains no values"
	}
	code, reason = e.admitValues(values)
	if reason == "" && e.isGateway() {
		code, reason = relayed.Admit(now, values, len(m.Payload))
	}
	return values, relayed, code, reason
}

// admitValues says why the values of a Send cannot be taken. A gateway need not list the objects of its end devices.
func (e *Endpoint) admitValues(values []lwm2m.Node) (code coap.Code, reason string) {
	if e.at.Gateway == 0 || len(e.common().Objects.Objects) > 0 {
		for i, n := range values {
			if n.Path.IsRoot() || (i == 0 || n.Path != values[i-1].Path) && !e.lists(n.Path.Object()) {
				return coap.NotFound, "the object of " + n.Path.String() + " is not in the device's registration"
			}
		}
	}
	if e.decodersAreBehind() && slices.ContainsFunc(values, func(n lwm2m.Node) bool { return e.needsFullQueue(n.Path) }) {
		return coap.ServiceUnavailable, "too many payloads are waiting to be decoded"
	}
	return 0, ""
}
