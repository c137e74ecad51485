package endpoint

import (
	"time"

	"dormouse/actors/agenda"
	"dormouse/actors/changelog"
	"dormouse/actors/command"
	"dormouse/actors/operations"
	"dormouse/codec/coap"
	"dormouse/internal/domain/devicetype"
)

// effectOf keeps what a line's success changes of the endpoint: values,
// observations, attributes.
func (e *Endpoint) effectOf(
	now time.Time, t *lineTask, m *coap.Message, via agenda.Delivery, result *command.Result, fx *Effects,
) {
	switch {
	case t.line.Verb == command.CancelObservation:
		e.observer().Commands().Cancel(now, &t.line, fx) // also where the device says that it knows of none
	case !result.OK:
		e.refusedLine(&t.line, m.Code, fx)
		return
	case t.line.Verb == command.Discover:
		e.discovered(&t.line, m, fx)
	case t.line.Verb == command.Observe || t.line.Verb == command.ObserveComposite:
		e.observer().Commands().Observed(now, &t.line, &t.request, e.token(t.request.Token), m, fx)
	case t.line.Verb == command.WriteAttributes:
		e.observer().Commands().WroteAttributes(now, &t.line, fx)
	}
	if !result.OK {
		return
	}
	from := readOf(t.line.Paths...)
	from.via = via
	switch t.line.Verb {
	case command.Read, command.ReadComposite:
	case command.Observe, command.ObserveComposite:
		from.source, from.cause = changelog.ObserveResponse, devicetype.Reported
	default:
		from.paths = nil
	}
	e.store(now, result.Nodes, from, fx)
}

// wroteObserveAttributes handles the success of a Write-Attributes request that has prepared an observe line, and has
// the line started again.
func (e *Endpoint) wroteObserveAttributes(now time.Time, t *lineTask, fx *Effects) {
	err := e.observer().Commands().PreparedObserve(now, &t.line)
	if err != nil {
		e.answerLine(now, t, t.line.Failed(err.Error()), fx)
		return
	}
	t.op.Attempt = operations.Attempt{}
	e.executing(now, t.op, fx)
}

// cancelAfter ends our observation of the path after a Write-Attributes with
// `cancel`; the line is answered when that is done. false: nothing is observed.
func (e *Endpoint) cancelAfter(now time.Time, t *lineTask, result command.Result, fx *Effects) bool {
	request, token, ok := e.observer().Commands().CancelAfterWrite(now, &t.line, t.device, fx)
	if !ok {
		return false
	}
	request.Token = e.onWire(token)
	cancel := &cancelTask{outgoing: outgoing{request: request}, line: t, result: result}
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
