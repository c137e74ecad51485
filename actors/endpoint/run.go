package endpoint

import (
	"fmt"
	"slices"
	"time"

	"dormouse/actors/agenda"
	"dormouse/actors/changelog"
	"dormouse/actors/command"
	"dormouse/actors/conn"
	"dormouse/actors/observe/observework"
	"dormouse/actors/operations"
	"dormouse/codec/coap"
	"dormouse/codec/exchange"
	"dormouse/codec/ids"
	"dormouse/codec/lwm2m"
	"dormouse/internal/util/msgcode"
)

// operationWork sends the lines of operations, whoever has made them.
type operationWork struct{ adapter }

func (e operationWork) Due(time.Time) agenda.Due { return agenda.Awaited.If(e.at.Active > 0) }

// lineTask is a line of an operation.
type lineTask struct {
	outgoing
	op      *operations.Operation
	line    command.Line
	device  *command.Device
	respelt bool // the device has refused an earlier payload in this format

	isFirstAttempt bool // no request for this line has been sent before
}

func (t *lineTask) operation() *operations.Operation { return t.op }

// Next starts or ends the next line of the oldest operation that was
// not tried in this wake-up; false: there is none, or the cap of redeliveries
// is reached.
func (e operationWork) Next(now time.Time, fx *Effects) bool {
	op := e.untried(now)
	if op == nil {
		return false
	}
	lines := e.lines(op)
	if len(lines) == 0 && op.Encrypted != "" {
		e.end(now, op, operations.Failed, unreadableCommand, fx)
		return true
	}
	if op.Line >= len(lines) {
		e.end(now, op, operations.Failed, "the stored command can no longer be parsed", fx)
		return true
	}
	line := lines[op.Line]
	if line.Firmware != nil {
		e.firmware().StartJob(now, op, line.Firmware, fx)
		return true
	}
	if line.Local() {
		e.runLocal(now, op, &line, fx)
		return true
	}
	if e.checksIdentity(now, op, fx) || e.firmware().ClearBeforePush(now, op, &line, fx) {
		return true
	}
	if ready, over := e.loaded(now, op, &line, fx); !ready {
		return over
	}
	if op.Attempt.Delivered {
		if !e.at.MayRedeliver(e.shard.Env.Settings().MaxPending) {
			return false
		}
		e.at.Redelivered++
		e.saveContact = true
	}
	isBootstrapClosed := isBootstrapTrigger(line) && !e.openForTrigger(now, fx)
	if isBootstrapClosed && op.Attempt.Sent.IsZero() {
		e.answerLine(now, &lineTask{op: op, line: line}, line.Failed(whyNotTriggered), fx)
		return true
	}
	if line.Verb == command.DeliverKeys {
		e.keyDelivery().prepare(&line, fx)
	}
	e.campaigns().LineStarts(now, op)
	e.startLine(now, op, line, fx)
	return true
}

// untried is the oldest operation that may go out in this wake-up. One that the
// device acknowledges and does not answer keeps its place for the next wake-up,
// and does not keep the younger ones from going out in this one.
func (e *Endpoint) untried(now time.Time) *operations.Operation {
	for _, op := range e.activeOperations() {
		if !e.isBeforeExpiry(now, e.expiryOf(op)) || e.keyDelivery().holds(op) {
			continue
		}
		if !e.wasTried(op.ID) && !e.firmware().HoldsOperation(now, op) && !e.campaigns().HoldsOperation(now, op) {
			return op
		}
	}
	return nil
}

func (e *Endpoint) wasTried(id ids.Operation) bool {
	return e.tried != nil && slices.Contains(*e.tried, id)
}

func (e *Endpoint) markTried(id ids.Operation) {
	if e.tried == nil {
		e.tried = new([]ids.Operation)
	}
	if !e.wasTried(id) {
		*e.tried = append(*e.tried, id)
	}
}

// startLine sends the request of a line, by the redelivery rule (platform 10):
// within the device's memory of message IDs the very same message goes out;
// after that only what may run twice, or what never left.
func (e *Endpoint) startLine(now time.Time, op *operations.Operation, line command.Line, fx *Effects) {
	t := &lineTask{op: op, line: line, device: e.device(now)}
	request, err := e.observer().Commands().Request(&line, t.device)
	if err != nil {
		e.answerLine(now, t, line.Failed(err.Error()), fx)
		return
	}
	t.request = request
	switch {
	case op.Attempt.Sent.IsZero() && isAfter(op) && e.isRequestPaused(now, line.Text):
		e.answerLine(now, t, line.Failed(e.postOperations().pausedText(now, line.Text)), fx)
		return
	case op.Attempt.Repeats(now, e.reg().Count):
		t.repeat()
	case e.isSpent(op, &line):
		e.answerLine(now, t, e.unknownResult(&line, ""), fx)
		return
	case op.Attempt.Sent.IsZero() || op.Retry || line.Idempotent():
		t.request.Token = e.lineToken(&line)
	default:
		e.answerLine(now, t, e.unknownResult(&line, e.unknown()), fx)
		return
	}
	e.attempt(now, t, fx)
}

// attempt sends t's request; that it may have left is durable before it does.
func (e *Endpoint) attempt(now time.Time, t *lineTask, fx *Effects) {
	op := t.op
	t.isFirstAttempt = op.Attempt.Sent.IsZero()
	e.setStatus(now, op, operations.Executing, fx)
	e.firmware().LineSent(now, &t.line, fx)
	e.ask(now, t, fx)
	if e.task != t {
		return // it cannot be sent: the line is answered already
	}
	t.deadline = now.Add(t.patience(e.requestTimeout()))
	if !conn.IsRepeatedAttempt(&t.request) { // else the device's memory counts from the first time
		op.Attempt = operations.Attempt{Sent: now, Count: e.reg().Count, Silences: op.Attempt.Silences}
		conn.NoteAttempt(&op.Attempt, e.connOwner().client, &t.request)
	}
	e.putOperation(op, fx)
}

// answered takes the end of a line's request.
func (t *lineTask) answered(e *Endpoint, now time.Time, end agenda.End, fx *Effects) {
	e.postOperations().countRefusal(now, t, end)
	switch {
	case end.Outcome == exchange.NotAnswered && t.op.Attempt.Silences+1 >= operations.MaxSilences:
		e.answerLine(now, t, t.line.Failed(errSilent.Error()), fx)
		return
	case end.Lost():
		if end.Outcome == exchange.NotAnswered {
			t.op.Attempt.Silences++
		}
		t.forgetIfUnwritten()
		e.markTried(t.op.ID)
		return // back to PENDING
	case !end.Answered():
		e.answerLine(now, t, t.line.Failed(failureText(end)), fx)
		return
	}
	if t.busy(end.Response.Code) {
		e.holdBack(now, t, fx)
		return
	}
	again, refused, ok := t.line.Fallback(t.device, t.request, end.Response.Code)
	e.noteRejectedFormat(refused)
	if ok {
		again.Token = e.lineToken(&t.line)
		t.outgoing = outgoing{request: again}
		t.device, t.respelt = e.device(now), t.respelt || refused == lwm2m.FormatNone
		e.attempt(now, t, fx)
		return
	}
	t.settle(e, now, &end.Response, end.Delivery, fx)
}

func (t *lineTask) stopped(*Endpoint, time.Time, agenda.End) { t.forgetIfUnwritten() }

// forgetIfUnwritten forgets an attempt that cannot have reached the device, so that even an Execute may be sent again.
func (t *lineTask) forgetIfUnwritten() {
	if t.isFirstAttempt && t.unwritten > 0 && t.unwritten == t.transmissions {
		t.op.Attempt = operations.Attempt{}
	}
}

// settle keeps what an answer says, and goes on to the next line.
func (t *lineTask) settle(e *Endpoint, now time.Time, m *coap.Message, via agenda.Delivery, fx *Effects) {
	if observework.IsObserve(&t.line) && t.request.Method == coap.PUT && m.Code.IsSuccess() {
		e.wroteObserveAttributes(now, t, fx)
		return
	}
	if t.line.Verb == command.DeliverKeys {
		e.keyDelivery().answered(now, t, m, fx)
		return
	}
	t.device.Accepted = t.request.Accept
	result := t.line.Result(t.device, m)
	if result.OK && t.respelt {
		set(e, &e.reg().Dialect, t.line.DialectOf(t.device, t.request), true)
	}
	if result.OK {
		e.firmware().LineSucceeded(now, &t.line, fx)
	}
	if result.OK && t.line.CancelAfter {
		if e.isFree() && e.cancelAfter(now, t, result, fx) {
			return
		}
		e.observer().Commands().Cancel(now, &t.line, fx) // its next notification is reset
	}
	backlogs := e.shard.backlogs
	e.effectOf(now, t, m, via, &result, fx)
	if e.shard.backlogs > backlogs {
		e.answerLineWhenStored(t, result)
		return
	}
	if !e.followInstances(now, t, m, result, fx) {
		e.answerLine(now, t, result, fx)
	}
}

// unknownResult returns the result of a line whose request may have arrived. The detail continues its message.
func (e *Endpoint) unknownResult(line *command.Line, detail string) command.Result {
	result := line.Failed(msgcode.AnswerUnknown.Text() + detail)
	result.ErrorCode = msgcode.AnswerUnknown
	return result
}

// unknown says why an operation ends whose request may have arrived. A device that sleeps
// sooner than the server believes is the usual cause, where nobody said when it does.
func (e *Endpoint) unknown() string {
	window := e.at.awakeFor(e.shard.Env.Settings())
	switch {
	case e.connOwner().at.Path.IsStream():
		return ": the device lost its TCP connection or registered again before it responded"
	case e.at.HasWindow:
		return ""
	case window == 0:
		return ": the server assumes that the device is always online; if the device sleeps, " +
			"set its awakeTimeRegistrationParameter"
	}
	return fmt.Sprintf(": the server assumes that the device stays awake for %v after each message; "+
		"if the device sleeps sooner, set its awakeTimeRegistrationParameter", window)
}

func failureText(end agenda.End) string {
	if end.Err != nil {
		return end.Err.Error()
	}
	return end.Outcome.String()
}

// runLocal does a line that asks nothing of the device.
func (e *Endpoint) runLocal(now time.Time, op *operations.Operation, line *command.Line, fx *Effects) {
	switch line.Verb {
	case command.Serialization:
		e.reg().Settings.Format = line.Format
		if line.Format == lwm2m.FormatNone {
			e.reg().Settings.restoreFormat()
		}
		e.reg().Refused, e.reg().Dialect = nil, 0
		e.saveRegistration = true
	case command.CancelObservation:
		e.observer().Commands().Cancel(now, line, fx)
	}
	e.answerLine(now, &lineTask{op: op, line: *line}, line.LocalResult(), fx)
}

// answerLine adds a line's result, and ends the operation after its last line.
func (e *Endpoint) answerLine(now time.Time, t *lineTask, result command.Result, fx *Effects) {
	op := t.op
	if !result.OK && result.Code == "" && !op.Attempt.Sent.IsZero() {
		e.profile().followUnansweredLine(now, t, fx)
	}
	op.AddResult(&result)
	if op.Encrypted != "" && hasSecret(result.Line, e.shard.Env.ModelOf(e.reg().Tenant)) {
		e.redact(op)
	}
	if !result.OK && observework.IsObserve(&t.line) && len(t.line.Attributes) > 0 {
		e.replan(now, fx) // it takes back the attributes that were written for the line
	}
	if !e.campaigns().Owns(op) && e.profile().isConcerned() && e.profile().kept().Repair == op.ID {
		e.profile().kept().LineEnded()
	}
	hasEnded := e.campaigns().LineEnded(now, op, &t.line, &result, fx)
	if hasEnded {
		return
	}
	if op.Line < len(e.lines(op)) {
		e.executing(now, op, fx)
		return
	}
	status := operations.Successful
	if op.Faults {
		status = operations.Failed
	}
	e.end(now, op, status, op.Failure, fx)
}

// setStatus changes an operation in memory, and logs a new status. The caller saves the operation.
func (e *Endpoint) setStatus(now time.Time, op *operations.Operation, s operations.Status, fx *Effects) {
	before := op.Status
	op.Status, op.Updated = s, now
	operations.Log(&fx.Batch, e.subject(now), before, op)
}

func (e *Endpoint) executing(now time.Time, op *operations.Operation, fx *Effects) {
	e.setStatus(now, op, operations.Executing, fx)
	e.putOperation(op, fx)
}

// putBack returns an operation to PENDING: its request may have arrived.
func (e *Endpoint) putBack(now time.Time, op *operations.Operation, fx *Effects) {
	e.setStatus(now, op, operations.Pending, fx)
	op.Attempt.Delivered = true
	e.putOperation(op, fx)
	fx.AddNotice(OperationPending, e.name(), op.ID.String())
}

// end gives an operation its last status and takes it off the queue.
func (e *Endpoint) end(now time.Time, op *operations.Operation, s operations.Status, failure string, fx *Effects) {
	e.endFor(e.subject(now), now, op, s, failure, fx)
}

// endFor is end, logged for a subject.
func (e *Endpoint) endFor(log *changelog.Subject, now time.Time, op *operations.Operation, s operations.Status, failure string, fx *Effects) {
	before := op.Status
	op.Status, op.Updated = s, e.shard.Env.RecordTime(now)
	op.SetFailure(failure)
	e.redact(op)
	operations.Log(&fx.Batch, log, before, op)
	e.putOperation(op, fx)
	e.unqueue(op.ID)
	e.keyDelivery().left(op, fx)
	e.endConfirmedTriggers(op, fx)
	e.campaigns().OperationEnded(now, op)
	kind := OperationSuccessful
	if s == operations.Failed {
		kind = OperationFailed
	}
	fx.AddNotice(kind, e.name(), op.ID.String())
}
