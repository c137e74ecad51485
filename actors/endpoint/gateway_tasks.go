package endpoint

import (
	"time"

	"dormouse/actors/agenda"
	"dormouse/actors/gateway"
	"dormouse/actors/gateway/gatewaywork"
	"dormouse/codec/lwm2m"
)

// relayTask is an in-flight request to a device behind a gateway. It is sent over the gateway's connection, and its
// outcome is passed back to the device's endpoint.
type relayTask struct {
	task
	of *gatewaywork.Member
}

func (t *relayTask) answered(e *Endpoint, now time.Time, end agenda.End, fx *Effects) {
	e.gateway().RequestEnded(now, t.of, end, fx)
}

func (t *relayTask) stopped(e *Endpoint, now time.Time, end agenda.End) {
	e.gateway().RequestStopped(now, t.of, end)
}

// relayResponse routes a response or notification from the gateway e to the attached device that owns its CoAP token.
// It returns false if no such device exists.
func relayResponse(e *Endpoint, now time.Time, d *Datagram, fx *Effects) bool {
	deliver := func(m *gatewaywork.Member) { endpointOf(m.Device()).takeResponse(now, d, fx) }
	return e.gateway().RouteResponse(now, &d.Message, fx, deliver)
}

// gatewayRead is an in-flight Read request for a gateway's list of attached devices (LwM2M object 25), or for one entry
// of that list.
type gatewayRead struct {
	ownRead
	done gatewaywork.ReadHandler
}

func (h gatewayHost) Read(now time.Time, r agenda.Read, done gatewaywork.ReadHandler, fx *Effects) bool {
	t := &gatewayRead{done: done}
	hasFormat := t.prepare(h.e, now, r)
	if hasFormat {
		h.e.ask(now, t, fx)
	}
	return hasFormat
}

func (h gatewayHost) StopEndDeviceRequest(now time.Time) {
	_, isRelayed := h.e.task.(*relayTask)
	read, isRead := h.e.task.(*gatewayRead)
	if isRelayed || isRead && read.Path != gateway.Path {
		h.e.stop(now, agenda.Withdrawn)
	}
}

func (t *gatewayRead) answered(e *Endpoint, now time.Time, end agenda.End, fx *Effects) {
	t.done(now, end, gatewayResponse{e, t, end}, fx)
}

// gatewayResponse is the outcome of reading a gateway's list of attached devices. It implements gatewaywork.Response.
type gatewayResponse struct {
	e    *Endpoint
	read *gatewayRead
	end  agenda.End
}

func (r gatewayResponse) Values(now time.Time, fx *Effects) []lwm2m.Node {
	values, _ := r.read.take(r.e, now, r.end, fx)
	return values
}

func (r gatewayResponse) NoteRejectedFormat() bool {
	return r.end.Answered() && r.e.refusedFormat(r.read.request.Accept, r.end.Response.Code)
}
