package endpoint

import (
	"slices"
	"time"

	"dormouse/actors/agenda"
	"dormouse/actors/gateway"
	"dormouse/actors/gateway/gatewaywork"
	"dormouse/actors/observe"
	"dormouse/actors/operations"
	"dormouse/codec/coap"
	"dormouse/codec/lwm2m"
)

// endDeviceHost lets a gateway read and update the state of one device behind it. It implements gatewaywork.EndDevice.
type endDeviceHost struct{ e *Endpoint }

// endpointOf returns the Endpoint that d wraps. d must have been returned by gatewayHost.LoadEndDevice.
func endpointOf(d gatewaywork.EndDevice) *Endpoint { return d.(endDeviceHost).e }

func (h endDeviceHost) Status() gatewaywork.Status {
	c := &h.e.at
	return gatewaywork.Status{
		Known: h.e.known, Gateway: c.Gateway, Registered: c.Registered, Asleep: c.Asleep, Overdue: c.Overdue,
		HasRequest: h.e.task != nil, LastContact: c.LastContact,
	}
}

func (h endDeviceHost) EndEvent(now, lastContact time.Time, fx *Effects) gatewaywork.Outcome {
	e := h.e
	if fx.Failed == nil {
		for e.backlog != nil { // all parts are stored at once, because a message of a gateway is one batch
			e.backlog.committing = false
			e.storeNextPart(now, fx)
		}
		e.conclude(now, lastContact, fx)
	}
	e.objectChange = 0
	e.noAlarms = false
	if !e.known {
		return gatewaywork.Outcome{Deleted: true}
	}
	e.wrote = true
	return gatewaywork.Outcome{Due: h.due(now), Recorder: e.recording}
}

// due returns the urgency of the device's most urgent pending work. The device's gateway uses it to decide whether the
// device needs the shared connection.
func (h endDeviceHost) due(now time.Time) (due agenda.Due) {
	if h.e.at.Registered {
		for _, w := range h.e.agenda() {
			due = max(due, w.Due(now))
		}
	}
	return max(due, agenda.WhenAwake.If(h.e.at.Overdue || h.e.task != nil))
}

func (h endDeviceHost) Unload() {
	if note := h.e.shard.NoteTemplate; note != nil {
		note(h.e.id, h.e.Template())
	}
}

func (h endDeviceHost) Types() lwm2m.Types                      { return h.e.types() }
func (h endDeviceHost) CheckSilence(now time.Time, fx *Effects) { h.e.raiseUnavailability(now, fx) }

func (h endDeviceHost) AdmitValues(values []lwm2m.Node) (code coap.Code, reason string) {
	return h.e.admitValues(values)
}

func (h endDeviceHost) StoreSend(now, heldSince time.Time, values []lwm2m.Node, via agenda.Delivery, fx *Effects) {
	values = slices.DeleteFunc(values, func(n lwm2m.Node) bool { return n.Path.IsRoot() })
	values = h.e.reader(lwm2m.FormatNone).Tidy(values)
	h.e.store(now, values, origin{via: via, heldSince: heldSince, unreadable: unreadablePaths(values)}, fx)
}

func (h endDeviceHost) StoreNotification(
	now time.Time, waited *gateway.Message, m *coap.Message, via agenda.Delivery, fx *Effects,
) {
	o := &observe.Observation{Paths: []lwm2m.Path{waited.Path}, Format: waited.Accept}
	from := originOf(o)
	from.unprompted = true
	from.via = via
	from.heldSince = waited.Arrival
	h.e.decodeNotification(now, o, m, from, fx)
}

func (h endDeviceHost) OwnsToken(token []byte) bool { return h.e.Owns(token) }
func (h endDeviceHost) SetAsleep(asleep bool) {
	h.e.at.Asleep = asleep
	h.e.saveContact = true
}
func (h endDeviceHost) WakeUp()                                       { h.e.askAgain() }
func (h endDeviceHost) PostponeOperations(now time.Time, fx *Effects) { h.e.shelve(now, fx) }

func (h endDeviceHost) TokenUse(token []byte) gatewaywork.TokenUse {
	op := h.e.attempted(token)
	observations := h.e.reg().Observations
	i := observations.ByToken(token)
	return gatewaywork.TokenUse{
		Observation: i >= 0 && !observations[i].Pending,
		Query:       op != nil && !h.e.changesDevice(op),
	}
}

func (h endDeviceHost) EndRequest(now time.Time, end agenda.End, fx *Effects) {
	h.e.endRequest(now, end, fx)
}

func (h endDeviceHost) AbandonRequest(now time.Time, end agenda.End) {
	h.e.endRequest(now, end, nil)
}

func (h endDeviceHost) FailUnconfirmed(now time.Time, op *operations.Operation, why string, fx *Effects) {
	e := h.e
	if e.active(op.ID) != op || !e.changesDevice(op) {
		return
	}
	text := "not sent, because the end device's Device ID could not be verified: " + why
	line := e.lines(op)[op.Line]
	result := line.Failed(text)
	if !op.Attempt.Sent.IsZero() {
		result = e.unknownResult(&line, "; "+text)
	}
	e.answerLine(now, &lineTask{op: op, line: line}, result, fx)
}
