package endpoint

import (
	"time"

	"dormouse/actors/command"
	"dormouse/actors/internal/agenda"
	"dormouse/actors/internal/autoobserve"
	"dormouse/actors/observe"
	"dormouse/actors/operations"
	"dormouse/codec/coap"
	"dormouse/codec/mapping"
	"dormouse/internal/domain/changelog"
)

// effectOf keeps what a line's success changes of the endpoint: values,
// observations, attributes.
func (e *Endpoint) effectOf(now time.Time, t *lineTask, m *coap.Message, result *command.Result, fx *Effects) {
	switch {
	case t.line.Verb == command.CancelObservation:
		e.ended(now, &t.line, fx) // also where the device says that it knows of none
	case !result.OK:
		e.refusedLine(&t.line, m.Code, fx)
		return
	case t.line.Verb == command.Discover:
		e.discovered(&t.line, m, fx)
	case t.line.Verb == command.Observe || t.line.Verb == command.ObserveComposite:
		e.observing(now, t, m, fx)
	case t.line.Verb == command.WriteAttributes:
		e.wroteAttributes(&t.line)
		e.replan(now, fx)
	}
	if !result.OK {
		return
	}
	from := readOf(t.line.Paths...)
	switch t.line.Verb {
	case command.Read, command.ReadComposite:
	case command.Observe, command.ObserveComposite:
		from.source, from.cause = changelog.ObserveResponse, mapping.Reported
	default:
		from.paths = nil
	}
	e.store(now, result.Nodes, from, fx)
}

// observing keeps an observation, if the answer says that it is one.
func (e *Endpoint) observing(now time.Time, t *lineTask, m *coap.Message, fx *Effects) {
	sequence, observed := m.Observe()
	i := e.observationOf(&t.line)
	if !observed {
		if i >= 0 {
			e.dropObservation(i)
		}
		e.replan(now, fx)
		return
	}
	if i < 0 {
		if len(e.reg().Observations) >= observe.MaxObservations {
			fx.AddNotice(ObservationEnded, e.name(), "the device has too many observations, so the oldest was dropped")
			e.dropObservation(0)
		}
		e.reg().Observations = append(e.reg().Observations, observe.Observation{
			Paths: command.PathSet(t.line.Paths), Composite: t.line.Verb == command.ObserveComposite,
		})
		i = len(e.reg().Observations) - 1
	}
	o := &e.reg().Observations[i]
	o.Token = e.token(t.request.Token)
	o.Format, o.Query = t.request.Accept, attributesText(t.line.Attributes)
	o.Since, o.Pending, o.Auto = now, false, false // somebody asked for it
	e.saveRegistration = true
	e.markAccepted(now, i, sequence, m)
	e.reg().history().Accepted(now, autoobserve.KeyOf(o), e.held())
	e.replan(now, fx) // one that has the same values is over
}

func (e *Endpoint) ended(now time.Time, line *command.Line, fx *Effects) {
	if i := e.observationOf(line); i >= 0 {
		e.endByCommand(now, i, fx)
	}
}

// endByCommand drops an observation that a person has cancelled. The plan makes up for one that
// a person made. One of its own stays cancelled for a while.
func (e *Endpoint) endByCommand(now time.Time, i int, fx *Effects) {
	o := e.reg().Observations[i]
	e.dropObservation(i)
	if o.Auto && !e.keepsRefusals() {
		return
	}
	if o.Auto {
		e.changeHistory().Add(autoobserve.Refusal{Key: autoobserve.KeyOf(&o), Reason: autoobserve.Canceled, At: now}, 0)
	}
	e.replan(now, fx)
}

// cancelAfter ends our observation of the path after a Write-Attributes with
// `cancel`; the line is answered when that is done. false: nothing is observed.
func (e *Endpoint) cancelAfter(now time.Time, t *lineTask, result command.Result, fx *Effects) bool {
	i := e.observationOf(&t.line)
	if i < 0 {
		return false
	}
	o := &e.reg().Observations[i]
	cancel := &cancelTask{line: t, result: result}
	request, err := cancellation(o, t.device)
	if err != nil {
		e.dropObservation(i)
		return false
	}
	cancel.request = request
	cancel.request.Token = e.onWire(o.Token)
	e.wroteAttributes(&t.line)
	e.endByCommand(now, i, fx) // from here on its notifications are reset
	e.ask(now, cancel, fx)
	return true
}

// cancelTask is the end of the observation of a line's path, after the line itself.
type cancelTask struct {
	outgoing
	line   *lineTask
	result command.Result // of the line
}

func (t *cancelTask) operation() *operations.Operation { return t.line.op }

// answered ends the line whatever came of it: a device that did not hear
// is told by a reset to its next notification.
func (t *cancelTask) answered(e *Endpoint, now time.Time, _ agenda.End, fx *Effects) {
	e.answerLine(now, t.line, t.result, fx)
}
