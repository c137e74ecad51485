package endpoint

import (
	"slices"
	"strings"
	"time"

	"dormouse/actors/command"
	"dormouse/actors/internal/agenda"
	"dormouse/actors/internal/autoobserve"
	"dormouse/actors/observe"
	"dormouse/codec/coap"
	"dormouse/codec/ids"
	"dormouse/codec/lwm2m"
	"dormouse/codec/query"
)

// observeWork cancels observations, and sets the attributes and observations that are Pending.
type observeWork struct{ adapter }

func (e *Endpoint) observer() observeWork { return observeWork{adapter{e}} }

func (e observeWork) Due() agenda.Due { return agenda.Awaited.If(e.at.Restore) }

// lineOf is the command that makes an observation again.
func lineOf(o *observe.Observation, f lwm2m.Format) *command.Line {
	line := &command.Line{Verb: command.Observe, Paths: o.Paths, Attributes: attributes(o.Query), Format: f, Depth: -1}
	if o.Composite {
		line.Verb = command.ObserveComposite
	}
	return line
}

// ending is how a request ended, in words.
func ending(end agenda.End) string {
	if !end.Answered() {
		return failureText(end)
	}
	return "answered " + end.Response.Code.String()
}

// observeTask is an observation that is made again after a Register, or renewed.
type observeTask struct {
	outgoing
	token ids.Token // of the observation
}

// Next sets again what the device may have forgotten when it
// registered: attributes first, that the observation starts under them.
func (e observeWork) Next(now time.Time, fx *Effects) bool {
	// The answer would keep a device awake that is about to sleep, so it is asked only as it speaks.
	if at := &e.carrier().at; !e.at.Restore || !at.LastContact.Equal(now) && !at.online(e.shard.Env.Settings()) && e.retries(now) {
		return false
	}
	if e.hasCancels() {
		e.cancelNext(now, fx)
		return true
	}
	if i := e.dueAttributes(now); i >= 0 {
		e.restoreAttributes(now, i, fx)
		return true
	}
	if i := e.dueObservation(now); i >= 0 {
		e.restoreObservation(now, i, fx)
		return true
	}
	return false
}

// restoreObservation makes one again under a new token: the device forgot the
// old one, or holds it for a registration that is over. The token is durable
// before it leaves. A renewal keeps the token, so a device that still has the
// observation replaces it and needs no room for a second one (RFC 7641 section 4.1).
func (e observeWork) restoreObservation(now time.Time, i int, fx *Effects) {
	o := &e.reg().Observations[i]
	e.saveRegistration = true
	request, err := lineOf(o, o.Format).Request(e.device(now))
	if err != nil {
		fx.AddNotice(ObservationEnded, e.name(), err.Error())
		if o.Auto && e.keepsRefusals() {
			e.refusedObservation(i, autoobserve.Refusal{At: now, Reason: autoobserve.Rejected}, 0)
			e.replan(now, fx)
		} else {
			e.dropObservation(i)
		}
		return
	}
	t := &observeTask{outgoing: outgoing{request: request}}
	if m := e.markOf(i); m.Renewal.IsRenewing() {
		t.request.Token = e.onWire(o.Token)
	} else {
		t.request.Token = e.newToken()
		o.Token = e.token(t.request.Token)
	}
	t.token = o.Token
	e.mark(i, observe.Mark{})
	e.ask(now, t, fx)
}

func (t *observeTask) answered(e *Endpoint, now time.Time, end agenda.End, fx *Effects) {
	i := e.reg().Observations.ByToken(t.token[:])
	if i < 0 || !e.observer().counts(end) {
		return // stays Pending: made again when the device is heard of
	}
	o := &e.reg().Observations[i]
	m, key := &end.Response, autoobserve.KeyOf(o)
	if end.Answered() && e.observer().hasOtherFormat(now, o, t.request.Accept, m.Code) {
		return // Pending still: with the next format
	}
	sequence, observed := m.Observe()
	if !end.Succeeded() || !observed {
		t.refused(e, now, i, end, fx)
		return
	}
	o.Pending, o.Since, o.Format = false, now, t.request.Accept
	e.saveRegistration = true
	e.markAccepted(now, i, sequence, m)
	e.notified(now, i, m, false, fx)
	e.reg().history().Accepted(now, key, e.held())
	if e.reg().history() != nil || e.observer().dueObservation(now) < 0 {
		e.replan(now, fx)
	}
}

// refused takes an end of the request that has made no observation.
func (t *observeTask) refused(e *Endpoint, now time.Time, i int, end agenda.End, fx *Effects) {
	fx.AddNotice(ObservationEnded, e.name(), "the observation could not be restored: "+ending(end))
	switch m := &end.Response; {
	case !end.Answered():
	case m.Code.IsSuccess():
		e.notified(now, i, m, false, fx)
	default:
		e.refusedValue(e.reg().Observations[i].Paths, m.Code, fx)
	}
	if !e.keepsRefusals() {
		e.mark(i, observe.Mark{At: again(now, end)})
		return
	}
	refusal, pause := judgeRefusal(now, end), pauseAfter(end)
	if renewal := e.markOf(i).Renewal; renewal.IsRenewing() && end.Lost() {
		// The device has accepted this request before, so an empty ACK does not mean that it needs a pause.
		refusal.Reason, pause = autoobserve.Silent, 0
	}
	if refusal.Code == coap.NotAcceptable || refusal.Code == coap.UnsupportedContentFormat {
		refusal.Tries = len(e.reg().Refused) // it was asked in each of them
	}
	refusal = e.observer().refusedObservation(i, refusal, pause)
	if mayStillObserve(&refusal) {
		e.observer().cancelLater(e.reg().Observations[i])
	}
	if e.reg().history().NeedsRead(refusal.Key) {
		e.observer().followPlan(now, fx)
		if e.observer().readRefused(now, refusal.Key, fx) {
			return
		}
	}
	e.replan(now, fx)
}

// refusedFormat takes note of a format that the device answered with 4.06 or
// 4.15, and reports whether there is another one to try.
func (e *Endpoint) refusedFormat(refused lwm2m.Format, code coap.Code) bool {
	if code != coap.NotAcceptable && code != coap.UnsupportedContentFormat {
		return false
	}
	if refused == lwm2m.FormatNone || slices.Contains(e.reg().Refused, refused) {
		return false
	}
	e.refuses(refused)
	return true
}

// refuses remembers a format for this registration; FormatNone is none.
func (e *Endpoint) refuses(f lwm2m.Format) {
	if f != lwm2m.FormatNone && !slices.Contains(e.reg().Refused, f) && len(e.reg().Refused) < maxRefused {
		e.reg().Refused = append(e.reg().Refused, f)
		e.saveRegistration = true
	}
}

// maxRefused is above the number of formats that there are.
const maxRefused = 16

// attributes reads what was stored as "pmin=5&pmax=10".
func attributes(text string) []query.Attribute {
	if text == "" {
		return nil
	}
	list, err := query.ParseAttributes(strings.Split(text, "&"))
	if err != nil {
		return nil // it was checked before it was stored
	}
	return list
}

func attributesText(list []query.Attribute) string { return autoobserve.Text(list) }
