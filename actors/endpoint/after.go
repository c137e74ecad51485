package endpoint

import (
	"errors"
	"fmt"
	"strings"
	"time"

	"dormouse/actors/agenda"
	"dormouse/actors/firmware"
	"dormouse/actors/operations"
	"dormouse/codec/coap"
)

// A tenant can configure commands that run on each of its devices after every Register. These commands form a single
// post-registration operation, which users see like any other operation. If that operation is still unfinished when
// the device registers again, it is reused for the new registration. A device that registers in a loop therefore has
// only one such operation, and the operation never runs twice for the same registration.

// afterMark is the name of the JSON field that marks an operation as created automatically after a device's
// registration.
const afterMark = "dormouse_PostOperations"

const afterExtra = `{"description":"After registration: commands of the tenant","` + afterMark + `":{}}`

// postOperationWork queues the commands that a tenant has configured to run after each registration of a device. The
// commands form one operation, which is then sent like any other.
type postOperationWork struct{ adapter }

func (e *Endpoint) postOperations() postOperationWork { return postOperationWork{adapter{Endpoint: e}} }

// Registered queues the commands that the tenant has configured to run after a device registers. If the operation from
// the previous registration is unfinished, it is reused. The operation is committed together with the registration.
func (e postOperationWork) Registered(now time.Time, _ firmware.Registered, fx *Effects) {
	if e.shard.Env.After == nil {
		return
	}
	text := e.shard.Env.After(e.reg().Tenant)
	if text == "" {
		return
	}
	if op := e.unfinished(); op != nil {
		if e.firmware().IsRunning(op) {
			return // this Register is a part of its firmware update
		}
		if e.commandOf(op) != text || op.Line > 0 || !op.Attempt.Sent.IsZero() { // outdated, or already begun
			*op = operations.Operation{
				ID: op.ID, Endpoint: op.Endpoint, Device: op.Device, Status: op.Status, Extra: op.Extra,
			}
			e.setCommand(op, text)
			e.setStatus(now, op, operations.Pending, fx)
			e.script = nil
			e.putOperation(op, fx)
		}
		return
	}
	err := e.admit(now, &Submit{Text: text})
	if err != nil && !errors.Is(err, ErrCommand) {
		fx.AddNotice(OperationFailed, e.name(),
			"cannot queue the commands that the tenant runs after each registration: "+err.Error())
		return
	}
	op := e.newOperation(now, &Submit{Text: text, Extra: afterExtra}, fx)
	if err != nil { // the failed operation shows users on which devices the commands cannot run
		e.end(now, op, operations.Failed, strings.TrimPrefix(err.Error(), ErrCommand.Error()+": "), fx)
	}
}

// unfinished returns the post-registration operation that has not ended yet, or nil if there is none.
func (e postOperationWork) unfinished() *operations.Operation {
	for _, op := range e.activeOperations() {
		if isAfter(op) {
			return op
		}
	}
	return nil
}

// isAfter reports whether the server created op automatically to run the tenant's commands after a registration.
func isAfter(op *operations.Operation) bool {
	// A copy that a user has submitted does not count. Unlike the original, it has a creator.
	return op.Creator == "" && strings.Contains(op.Extra, afterMark) && storedFragments(op.Extra).Get(afterMark) != nil
}

// countRefusal records that the device rejected one of the commands that run after each registration. The server pauses
// a command that is rejected too often. Other operations, successful requests and unanswered requests are not counted.
func (e postOperationWork) countRefusal(now time.Time, t *lineTask, end agenda.End) {
	code := end.Response.Code
	if !isAfter(t.op) || end.Unheard() || end.Succeeded() {
		return
	}
	// If the request can still be tried in another content format, retryFormats counts the rejection instead.
	switch _, _, goesOn := t.line.Fallback(t.device, t.request, code); {
	case goesOn:
	case t.respelt, code == coap.NotAcceptable, code == coap.UnsupportedContentFormat:
		e.countRefusals(now, t.line.Text, agenda.MaxRefusals) // it took several requests, and would again
	default:
		e.countRefusals(now, t.line.Text, 1)
	}
}

// pausedText returns the failure message for a command that was skipped because the device has repeatedly rejected it.
// The message says when the command will be tried again.
func (e postOperationWork) pausedText(now time.Time, line string) string {
	until := e.refusalsOf(now, line).Last.Add(agenda.BackoffPause).UTC().Format(time.RFC3339)
	return fmt.Sprintf("not sent, because the device has repeatedly rejected this line; "+
		"it is sent again at the first Register after %s", until)
}
