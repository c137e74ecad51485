package observework

import (
	"slices"
	"time"

	"dormouse/actors/agenda"
	"dormouse/actors/command"
	"dormouse/actors/observe"
	"dormouse/codec/coap"
	"dormouse/codec/exchange"
	"dormouse/codec/ids"
	"dormouse/codec/lwm2m"
)

// Request builds the Observe or Observe-Composite request that makes the observation o in the content format f. The
// request has no token yet.
func Request(o *observe.Observation, f lwm2m.Format, d *command.Device) (exchange.Request, error) {
	if f == lwm2m.FormatNone && o.Auto && o.Paths[0].IsResource() {
		f = formatWithTimes(d)
	}
	line := &command.Line{Verb: command.Observe, Paths: o.Paths, Attributes: parseQuery(o.Query), Format: f, Depth: -1}
	if o.Composite {
		line.Verb = command.ObserveComposite
	}
	return line.Request(d)
}

// formatWithTimes returns the SenML format that replaces LwM2M CBOR, which cannot carry the times of stored
// notifications. It returns lwm2m.FormatNone if the usual choice stands.
func formatWithTimes(d *command.Device) lwm2m.Format {
	if d.Preferred != lwm2m.FormatNone || !slices.Contains(d.Formats, lwm2m.FormatLwM2MCBOR) {
		return lwm2m.FormatNone
	}
	for _, f := range []lwm2m.Format{lwm2m.FormatSenMLCBOR, lwm2m.FormatSenMLJSON} {
		if slices.Contains(d.Formats, f) {
			return f
		}
	}
	return lwm2m.FormatNone
}

// observeTask is the request for a Pending observation.
type observeTask struct {
	token  ids.Token    // the token of the observation
	format lwm2m.Format // the content format that the request asks for
}

// keepsToken reports whether the Pending observation i is requested with its old token. It normally gets a new one,
// because the device has forgotten the old one, or holds it for a registration that is over.
//
// A renewal keeps the token, so a device that still has the observation replaces it, and needs no room for a second
// one (RFC 7641 section 4.1). So does the repetition of a request that the device may have accepted, because its
// notifications carry that token. Over TCP, where a rejected notification is never repeated, every request keeps the
// token. That does not apply to an end device, because its token names a slot of its gateway that it may no longer have.
func (w Work) keepsToken(i int) bool {
	m := w.mark(i)
	status := w.host.Status()
	return m.Renewal.IsRenewing() || m.Sequence == requested || status.IsOnStream && !status.IsEndDevice
}

// sendObserve requests the Pending observation i. Its token is committed before the request leaves.
func (w Work) sendObserve(now time.Time, i int, fx *agenda.Effects) {
	o := w.observation(i)
	w.host.RecordChanged()
	request, err := Request(o, o.Format, w.host.Device(now))
	if err != nil {
		fx.AddNotice(agenda.ObservationEnded, w.record().Name, err.Error())
		if o.Auto {
			w.noteRefused(now, i, Refusal{At: now, Reason: Rejected}, 0)
			w.Replan(now, fx)
		} else {
			w.removeObservation(now, i)
		}
		return
	}
	if !w.keepsToken(i) {
		o.Token = w.host.NewToken()
	}
	w.setMark(i, observe.Mark{})
	w.marks()[i].Sequence = requested
	w.host.Send(now, request, o.Token, &observeTask{token: o.Token, format: request.Accept}, fx)
}

func (t *observeTask) Answered(w Work, now time.Time, end agenda.End, fx *agenda.Effects) {
	i := w.observations().ByToken(t.token[:])
	if i < 0 || !isConclusive(end) {
		return // the observation stays Pending, and is requested again when the device is next heard
	}
	o := w.observation(i)
	response := &end.Response
	if end.Answered() && w.mark(i).Sequence == requested {
		w.setMark(i, observe.Mark{})
	}
	if end.Answered() && w.switchFormat(now, o, t.format, response.Code) {
		return // the observation stays Pending, and is requested in the next format
	}
	sequence, isObserved := response.Observe()
	if !end.Succeeded() || !isObserved {
		w.observeFailed(now, i, end, fx)
		return
	}
	key := AutoKeyOf(o)
	o.Pending = false
	o.Since = now
	o.Format = t.format
	w.host.RecordChanged()
	w.markAccepted(now, i, sequence, response)
	w.host.StoreResponse(now, i, response, end.Delivery, fx)
	w.history().Accepted(now, key, w.record().countEstablished())
	if w.history() != nil || w.dueObservation(now) < 0 {
		w.Replan(now, fx)
	}
}

func (t *observeTask) Stopped(w Work, now time.Time, end agenda.End) {
	if !isRefusalByCutOff(end) {
		return
	}
	if i := w.observations().ByToken(t.token[:]); i >= 0 {
		w.noteRefused(now, i, refusalOf(now, end), firstPause(end))
	}
}

// switchFormat handles a response that may reject the content format of the request for o. It reports whether the
// format was to blame, and another one is left to try. A format in which the device sends similar observations is not
// to blame.
func (w Work) switchFormat(now time.Time, o *observe.Observation, asked lwm2m.Format, code coap.Code) bool {
	usesFormat := func(other observe.Observation) bool {
		isSimilar := other.Composite == o.Composite && other.Paths[0].Len() == o.Paths[0].Len()
		return isSimilar && !other.Pending && other.Format == asked
	}
	if asked != lwm2m.FormatText && slices.ContainsFunc(w.observations(), usesFormat) {
		return false
	}
	isNewlyRejected := w.host.NoteRejectedFormat(asked, code)
	if !isNewlyRejected {
		return false
	}
	next, err := Request(o, o.Format, w.host.Device(now))
	return err == nil && !slices.Contains(w.record().RejectedFormats, next.Accept)
}

// observeFailed handles a request that has ended without establishing observation i.
func (w Work) observeFailed(now time.Time, i int, end agenda.End, fx *agenda.Effects) {
	fx.AddNotice(agenda.ObservationEnded, w.record().Name, "the observation could not be restored: "+end.Describe())
	switch {
	case end.Succeeded():
		w.host.StoreResponse(now, i, &end.Response, end.Delivery, fx)
	case end.Answered():
		w.host.ValueRefused(w.observation(i).Paths, end.Response.Code, fx)
	}
	refusal := refusalOf(now, end)
	pause := firstPause(end)
	if m := w.mark(i); m.Renewal.IsRenewing() && end.Lost() {
		// The device has accepted this request before, so an empty ACK does not mean that it needs a pause.
		refusal.Reason = Silent
		pause = 0
	}
	if refusal.Code == coap.NotAcceptable || refusal.Code == coap.UnsupportedContentFormat {
		refusal.Tries = len(w.record().RejectedFormats) // the request was tried in each of these formats
	}
	refusal = w.noteRefused(now, i, refusal, pause)
	if mayStillObserve(&refusal) {
		w.queueCancellation(*w.observation(i))
	}
	if w.history().NeedsRead(refusal.AutoKey) {
		w.followPlan(now, fx)
		isReading := w.host.Read(now, refusal.Path, &probeTask{key: refusal.AutoKey}, fx)
		if isReading {
			return
		}
	}
	w.Replan(now, fx)
}

// mayStillObserve reports whether r is a refusal after which Zephyr keeps the observation all the same. Zephyr makes
// the observation before it finds that the values do not fit into a response.
func mayStillObserve(r *Refusal) bool {
	return r.Code == coap.InternalServerError && r.Reason == Failed && r.Path.Len() < 3
}

// probeTask is the Read of a resource whose Observe has failed. If the Read succeeds, the device lacks room for the
// observation.
type probeTask struct{ key AutoKey }

func (t *probeTask) Answered(w Work, now time.Time, end agenda.End, fx *agenda.Effects) {
	if !end.Lost() {
		w.editHistory().ReadEnded(t.key, end.Succeeded())
	}
	w.Replan(now, fx)
}

func (*probeTask) Stopped(Work, time.Time, agenda.End) {}
