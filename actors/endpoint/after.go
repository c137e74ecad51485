package endpoint

import (
	"errors"
	"fmt"
	"strings"
	"time"

	"dormouse/actors/firmware"
	"dormouse/actors/internal/agenda"
	"dormouse/actors/internal/backoff"
	"dormouse/actors/operations"
	"dormouse/codec/coap"
	"dormouse/codec/format"
)

// A tenant may have commands run on each of its devices at every full registration.
// They are one operation that people see like any other. One that still waits when the
// device registers again is that of the new registration, so a device that registers in a loop
// has one, and none runs twice for a registration.

// afterMark is the fragment by which such an operation is known.
const afterMark = "dormouse_PostOperations"

const afterExtra = `{"description":"After registration: commands of the tenant","` + afterMark + `":{}}`

// postOperationWork makes that operation. operationWork sends it.
type postOperationWork struct{ adapter }

func (e *Endpoint) postOperations() postOperationWork { return postOperationWork{adapter{e}} }

// Registered makes the operation of a Register, in the batch that answers it.
func (e postOperationWork) Registered(now time.Time, _ firmware.Registered, fx *Effects) {
	if e.shard.Env.After == nil || e.shard.Env.level() < format.Second {
		return
	}
	text := e.shard.Env.After(e.reg().Tenant)
	if text == "" {
		return
	}
	if op := e.waiting(); op != nil {
		if e.firmware().IsRunning(op) {
			return // this Register is a part of its firmware update
		}
		if op.Text != text || op.Line > 0 || !op.Attempt.Sent.IsZero() { // begun under the registration before
			*op = operations.Operation{ID: op.ID, Endpoint: op.Endpoint, Device: op.Device, Status: op.Status, Text: text, Extra: op.Extra}
			e.setStatus(now, op, operations.Pending, fx)
			e.script = nil
			e.putOperation(op, fx)
		}
		return
	}
	err := e.admit(now, &Submit{Text: text})
	if err != nil && !errors.Is(err, ErrCommand) {
		fx.AddNotice(OperationFailed, e.name(), "cannot queue the commands that the tenant runs after each registration: "+err.Error())
		return
	}
	op := e.newOperation(now, &Submit{Text: text, Extra: afterExtra}, fx)
	if err != nil { // people see on which devices it cannot run
		e.end(now, op, operations.Failed, strings.TrimPrefix(err.Error(), ErrCommand.Error()+": "), fx)
	}
}

// waiting is the one that has not ended, nil for none.
func (e postOperationWork) waiting() *operations.Operation {
	for _, op := range e.activeOperations() {
		if isAfter(op) {
			return op
		}
	}
	return nil
}

// isAfter reports whether a Register has made the operation. A user's copy of one has a creator.
func isAfter(op *operations.Operation) bool {
	return op.Creator == "" && strings.Contains(op.Extra, afterMark) && storedFragments(op.Extra).Get(afterMark) != nil
}

// countRefusal counts a request of such an operation that has failed. retryFormats counts
// those for which another format is left.
func (e postOperationWork) countRefusal(now time.Time, t *lineTask, end agenda.End) {
	code := end.Response.Code
	if !isAfter(t.op) || end.Unheard() || end.Succeeded() {
		return
	}
	switch _, _, goesOn := t.line.Fallback(t.device, t.request, code); {
	case goesOn:
	case t.respelt, code == coap.NotAcceptable, code == coap.UnsupportedContentFormat:
		e.countRefusals(now, t.line.Text, backoff.MaxRefusals) // it took several requests, and would again
	default:
		e.countRefusals(now, t.line.Text, 1)
	}
}

// pausedText says why a line of such an operation was not sent.
func (e postOperationWork) pausedText(now time.Time, line string) string {
	until := e.refusalsOf(now, line).Last.Add(backoff.Pause).UTC().Format(time.RFC3339)
	return fmt.Sprintf("not sent, because the device has repeatedly rejected this line; it is sent again at the first Register after %s", until)
}
