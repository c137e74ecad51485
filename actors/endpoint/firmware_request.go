package endpoint

import (
	"time"

	"dormouse/actors/agenda"
	"dormouse/actors/command"
	"dormouse/actors/conn"
	"dormouse/actors/firmware"
	"dormouse/actors/firmware/firmwarework"
	"dormouse/codec/coap"
	"dormouse/codec/exchange"
	"dormouse/codec/lwm2m"
)

// firmwareTask is an in-flight CoAP request that was sent to a device as part of a firmware update.
type firmwareTask struct {
	ownRead // its Read is zero unless the request is a Read
	asked   firmwarework.Request
}

func (h firmwareHost) MaxMessage() int { return h.e.conn().MaxMessage() }

func (h firmwareHost) Encode(now time.Time, line command.Line) (exchange.Request, error) {
	return line.Request(h.e.device(now))
}

func (h firmwareHost) Send(now time.Time, r firmwarework.Request, message exchange.Request, fx *Effects) agenda.RequestID {
	if len(message.Token) == 0 {
		message.Token = h.e.newToken()
	}
	t := &firmwareTask{ownRead: ownRead{outgoing: outgoing{request: message, patient: true}}, asked: r}
	if r.Method == coap.GET {
		t.Read = agenda.Read{Path: r.Path, Resources: firmware.StatusResources(r.Path)}
	}
	h.e.ask(now, t, fx)
	return conn.IdentifyRequest(h.e.client, &t.request)
}

func (h firmwareHost) InProgress() (isAny, isOfJob bool) {
	_, isOfJob = h.e.task.(*firmwareTask)
	return h.e.task != nil, isOfJob
}

func (h firmwareHost) StopRequest(now time.Time) {
	if _, isOfJob := h.e.task.(*firmwareTask); isOfJob {
		h.e.stop(now, agenda.Withdrawn)
	}
}

func (h firmwareHost) ReadRejections(now time.Time, p lwm2m.Path) agenda.BackoffCount {
	return h.e.refusalsOf(now, readText(p))
}

func (h firmwareHost) CountReadRejection(now time.Time, p lwm2m.Path) {
	h.e.countRefusals(now, readText(p), 1)
}

func (t *firmwareTask) answered(e *Endpoint, now time.Time, end agenda.End, fx *Effects) {
	storeValues := func() firmware.Answer { return t.storeValues(e, now, end, fx) }
	e.firmware().RequestEnded(now, t.asked, &t.request, end, storeValues, fx)
}

// storeValues decodes the response to a Read and stores its values. A response that cannot be decoded completely counts
// as having no values.
func (t *firmwareTask) storeValues(e *Endpoint, now time.Time, end agenda.End, fx *Effects) firmware.Answer {
	a := firmware.Answer{Code: end.Response.Code, InParts: t.split != nil}
	if a.Code.IsSuccess() {
		var err error
		a.Nodes, err = t.decode(e, end)
		if err != nil {
			a.Nodes = nil
			a.Fault = err.Error()
		}
	}
	from := readOf()
	if firmware.IsSoftware(t.asked.Path) && a.Code.IsSuccess() && a.Fault == "" {
		from = readOf(t.Path)
		from.paths = t.covered() // the instances that are missing below these paths are gone
	}
	from.via = end.Delivery
	e.store(now, a.Nodes, from, fx)
	return a
}

// cutsOffJobRead reports whether the device has registered again instead of answering a Read request of a firmware
// update. That suggests that the Read made the device restart. It must be called while handling the Register, before
// the in-flight request is stopped.
func cutsOffJobRead(e *Endpoint) bool {
	t, isOfJob := e.task.(*firmwareTask)
	return isOfJob && e.firmware().CountsAsCutOff(t.asked, t.prompt)
}

// takeLateJobResponse handles a response to a firmware update's write request that arrives after the server has stopped
// waiting for it. It returns false if d is not such a response.
func takeLateJobResponse(e *Endpoint, now time.Time, d *Datagram, fx *Effects) bool {
	return e.firmware().TakeLateResponse(now, &d.Message, func() { e.acknowledge(d, fx) }, fx)
}
