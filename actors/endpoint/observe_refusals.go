package endpoint

import (
	"hash/crc32"
	"slices"
	"time"

	"dormouse/actors/internal/agenda"
	"dormouse/actors/internal/autoobserve"
	"dormouse/actors/observe"
	"dormouse/codec/coap"
	"dormouse/codec/exchange"
	"dormouse/codec/format"
	"dormouse/codec/lwm2m"
	"dormouse/codec/mapping"
	"dormouse/codec/protocol"
	"dormouse/codec/query"
	"dormouse/codec/series"
)

// The types of the alarms about marked resources.
const (
	NotObservedAlarm       = "c8y_LWM2MNotObserved"
	AttributesRefusedAlarm = "c8y_LWM2MAttributesRefused"
)

// keepsRefusals reports whether the registration can store the device's refusals. If not, the
// plan stays that of a device that refuses nothing, and postpone.go alone times the tries.
func (e *Endpoint) keepsRefusals() bool { return e.shard.Env.level() >= format.Third }

// history returns what the device has refused of observations and attributes, nil for nothing.
func (r *Registration) history() *autoobserve.History {
	if r.learned == nil || r.learned.observe.IsEmpty() {
		return nil
	}
	return &r.learned.observe
}

// changeHistory returns it for a change.
func (e *Endpoint) changeHistory() *autoobserve.History {
	e.saveRegistration = true
	return &e.reg().learn().observe
}

// forgetRefusals starts the plan afresh for a device that runs new firmware.
func (e observeWork) forgetRefusals(now time.Time, fx *Effects) {
	if !e.reg().history().IsEmpty() {
		e.changeHistory().Refusals = nil
		e.replan(now, fx)
	}
}

// counts reports whether the end of a request says something of the device. A missing ACK does
// only if the request followed a message of the device at once: otherwise the device may sleep.
func (e observeWork) counts(end agenda.End) bool {
	return !end.Unheard() || e.keepsRefusals() && end.Prompt
}

// countsCutOff reports a request that the device has left unanswered until it registered again or
// signed off. That counts, or a device that does so often would be asked for ever.
func (e observeWork) countsCutOff(end agenda.End) bool {
	return end.CutOff() && e.keepsRefusals() && e.counts(end)
}

func (t *observeTask) stopped(e *Endpoint, now time.Time, end agenda.End) {
	if !e.observer().countsCutOff(end) {
		return
	}
	if i := e.reg().Observations.ByToken(t.token[:]); i >= 0 {
		e.observer().refusedObservation(i, judgeRefusal(now, end), pauseAfter(end))
	}
}

func (t *attributesTask) stopped(e *Endpoint, now time.Time, end agenda.End) {
	if e.observer().countsCutOff(end) {
		refusal := judgeRefusal(now, end)
		refusal.Key = autoobserve.AttributesKey(t.sent.Path, attributes(t.sent.Text))
		e.changeHistory().Add(refusal, pauseAfter(end))
	}
}

// judgeRefusal judges the end of a request that has not succeeded.
func judgeRefusal(now time.Time, end agenda.End) autoobserve.Refusal {
	refusal := autoobserve.Refusal{At: now, Reason: autoobserve.Rejected}
	switch end.Outcome {
	case exchange.Answered:
		refusal.Code, refusal.Reason = end.Response.Code, autoobserve.ReasonOf(end.Response.Code)
	case exchange.NotAnswered:
		refusal.Reason = autoobserve.Busy
	case exchange.NotAcknowledged:
		refusal.Reason = autoobserve.Silent
	}
	return refusal
}

// pauseAfter is the first pause after a temporary refusal. A silent device has none: it is asked
// when it speaks again.
func pauseAfter(end agenda.End) time.Duration {
	switch end.Outcome {
	case exchange.Answered:
		return maxAge(&end.Response)
	case exchange.NotAnswered:
		return silentFor
	}
	return 0
}

// refusedObservation notes that the device did not make an observation, or has ended it.
func (e observeWork) refusedObservation(i int, refusal autoobserve.Refusal, pause time.Duration) autoobserve.Refusal {
	o := &e.reg().Observations[i]
	e.rests().drop(i)
	o.Pending = true
	refusal.Key, refusal.Held = autoobserve.KeyOf(o), e.held()
	return e.changeHistory().Add(refusal, pause)
}

// hasOtherFormat reports that the device has refused an observation for its format, and that one
// is left to try. A format in which it sends other observations is not to blame.
func (e observeWork) hasOtherFormat(now time.Time, o *observe.Observation, asked lwm2m.Format, code coap.Code) bool {
	r := e.reg()
	works := func(other observe.Observation) bool {
		return !other.Pending && other.Format == asked && other.Composite == o.Composite && other.Paths[0].Len() == o.Paths[0].Len()
	}
	if asked != lwm2m.FormatText && slices.ContainsFunc(r.Observations, works) || !e.refusedFormat(asked, code) {
		return false
	}
	next, err := lineOf(o, o.Format).Request(e.device(now))
	return err == nil && !slices.Contains(r.Refused, next.Accept)
}

// pauseObservation keeps a Pending observation from being asked for before a time. During the
// pause its mark is nextRegister, so the device's messages cost no more than those of others.
// The durable timer ends the pause.
func (e observeWork) pauseObservation(now time.Time, i int, until time.Time, fx *Effects) {
	if !e.keepsRefusals() {
		return
	}
	mark := observe.Mark{At: until, Renewal: e.markOf(i).Renewal}
	if until.After(now) {
		mark.At = nextRegister
	}
	if until.After(now) && until.Before(nextRegister) {
		e.armFor(now, until, fx)
	}
	if t, asked := e.task.(*observeTask); mark != e.markOf(i) && !(asked && t.token == e.reg().Observations[i].Token) {
		e.mark(i, mark)
	}
}

// readTask reads a resource whose Observe has failed, to learn whether the device lacks room.
type readTask struct {
	ownRead
	key autoobserve.Key
}

// readRefused starts a readTask, and reports whether it has.
func (e observeWork) readRefused(now time.Time, key autoobserve.Key, fx *Effects) bool {
	t := &readTask{key: key}
	if !t.prepare(e.Endpoint, now, agenda.Read{Path: key.Path}) {
		return false
	}
	e.ask(now, t, fx)
	return true
}

func (t *readTask) answered(e *Endpoint, now time.Time, end agenda.End, fx *Effects) {
	if !end.Lost() {
		e.changeHistory().ReadEnded(t.key, end.Succeeded())
	}
	e.replan(now, fx)
}

// cancelLater has the device told that an observation is over.
func (e observeWork) cancelLater(o observe.Observation) {
	if e.keepsRefusals() && len(e.changeHistory().Cancels) < observe.MaxObservations {
		e.changeHistory().Cancels = append(e.changeHistory().Cancels, o)
	}
}

func (e observeWork) hasCancels() bool {
	return e.reg().history() != nil && len(e.reg().history().Cancels) > 0
}

// endTask cancels an observation that the server has given up. It is sent once: whatever the
// answer, the observation's next notification gets a Reset.
type endTask struct{ outgoing }

func (*endTask) answered(*Endpoint, time.Time, agenda.End, *Effects) {}

func (e observeWork) cancelNext(now time.Time, fx *Effects) {
	h := e.changeHistory()
	o := h.Cancels[0]
	h.Cancels = slices.Delete(h.Cancels, 0, 1)
	if request, err := cancellation(&o, e.device(now)); err == nil {
		request.Token = e.onWire(o.Token)
		e.ask(now, &endTask{outgoing{request: request}}, fx)
	}
}

// alarmForPlan raises, renews or clears the alarms about marked resources.
func (e observeWork) alarmForPlan(now time.Time, w *autoobserve.Wanted, steps []autoobserve.Step, fx *Effects) {
	r := e.reg()
	if !e.keepsRefusals() || r.history().IsEmpty() && !slices.ContainsFunc(steps, func(s autoobserve.Step) bool { return s.NoRoom }) {
		return
	}
	var alarms []mapping.Alarm
	kinds := [...]mapping.Alarm{{Type: NotObservedAlarm, Severity: "MINOR"}, {Type: AttributesRefusedAlarm, Severity: "WARNING"}}
	isOnlyForRule := func(s autoobserve.Status) bool { // that counts the device as blind instead
		return s.Refused == "" && slices.ContainsFunc(w.Marked, func(m protocol.Marked) bool {
			return m.Object == s.Path.Object() && slices.ContainsFunc(m.Resources, func(r protocol.MarkedResource) bool { return r.ForRule && r.ID == s.Path.Resource() })
		})
	}
	all := autoobserve.Explain(w, r.history(), steps, r.Observations, r.attributesAt)
	for i, text := range autoobserve.AlarmTexts(slices.DeleteFunc(all, isOnlyForRule)) {
		if r.Settings.Interval < 0 {
			text = "" // under maintenance
		}
		a, sum := kinds[i], crc32.ChecksumIEEE([]byte(text)) // 0 for no text
		if h := r.history(); h == nil && sum == 0 || h != nil && h.Alarms[i] == sum {
			continue
		}
		e.changeHistory().Alarms[i] = sum
		a.At, a.Count, a.Status = now, 1, series.Cleared.String()
		alarms = append(alarms, a)
		if a.Text, a.Status = text, series.Active.String(); text != "" {
			alarms = append(alarms, a)
		}
	}
	fx.Fail(e.record(now, &mapping.Result{Alarms: alarms}, fx))
}

func (r *Registration) attributesAt(p lwm2m.Path) (held, overrides []query.Attribute) {
	if r.Version.Less(lwm2m.V1_2) {
		return r.heldAttributes(p), r.overrides(p)
	}
	own := r.queryOf(p) // the device has them with the observation
	return autoobserve.Combine(r.heldAttributes(p), own), autoobserve.Override(r.overrides(p), own)
}

// AutoObserved says how a marked resource is observed, or why it is not.
type AutoObserved = autoobserve.Status

// AutoObserved explains each resource of the device that the protocols mark autoObserve. said is
// what its operator has entered, nil for nothing.
func (r *Registration) AutoObserved(protocols *protocol.Set, said *Provision) []AutoObserved {
	return r.ExplainMarked(protocols.Marked(r.Objects, r.Version), said)
}

// ExplainMarked is AutoObserved for any marks, such as with those of alarm rules.
func (r *Registration) ExplainMarked(marked []protocol.Marked, said *Provision) []AutoObserved {
	w, set := r.wanted(marked, said), r.Observations
	if !r.Registered {
		set = nil
	}
	return autoobserve.Explain(w, r.history(), autoobserve.Plan(w, r.history()), set, r.attributesAt)
}

// ExplainCurrent is ExplainMarked, but a resource is not called observed if its observation is quiet.
// quiet is the result of QuietObservations.
func (r *Registration) ExplainCurrent(marked []protocol.Marked, said *Provision, quiet []bool) []AutoObserved {
	all := r.ExplainMarked(marked, said)
	if r.Registered {
		autoobserve.MarkQuiet(all, r.Observations, quiet)
	}
	return all
}

// mayStillObserve reports a refusal after which Zephyr keeps the observation all the same: it
// has made it before it found that the values do not fit.
func mayStillObserve(r *autoobserve.Refusal) bool {
	return r.Code == coap.InternalServerError && r.Reason == autoobserve.Failed && r.Path.Len() < 3
}
