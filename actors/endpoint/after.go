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

// A tenant can configure commands that run on each of its devices after every Register. These commands form a single
// post-registration operation, which users see like any other operation. If that operation is still unfinished when
// the device registers again, it is reused for the new registration. A device that registers in a loop therefore has
// only one such operation, and the operation never runs twice for the same registration.

// afterMark is the name of the fragment that identifies a post-registration operation.
const afterMark = "dormouse_PostOperations"

const afterExtra = `{"description":"After registration: commands of the tenant","` + afterMark + `":{}}`

// postOperationWork creates the post-registration operation. operationWork sends it.
type postOperationWork struct{ adapter }

func (e *Endpoint) postOperations() postOperationWork { return postOperationWork{adapter{Endpoint: e}} }

// Registered creates the post-registration operation, in the same batch that responds to the Register.
func (e postOperationWork) Registered(now time.Time, _ firmware.Registered, fx *Effects) {
	if e.shard.Env.After == nil || e.shard.Env.level() < format.Second {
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
		if op.Text != text || op.Line > 0 || !op.Attempt.Sent.IsZero() { // outdated, or already begun
			*op = operations.Operation{
				ID: op.ID, Endpoint: op.Endpoint, Device: op.Device, Status: op.Status, Text: text, Extra: op.Extra,
			}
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

// isAfter reports whether op is a post-registration operation. A copy that a user has submitted does not count; unlike
// the original, it has a creator.
func isAfter(op *operations.Operation) bool {
	return op.Creator == "" && strings.Contains(op.Extra, afterMark) && storedFragments(op.Extra).Get(afterMark) != nil
}

// countRefusal records that the device has rejected a command line of a post-registration operation, so that the server
// stops sending the line if that happens too often. It does nothing for other operations, or if the request has
// succeeded or got no response. If the request can still be tried in another content format, retryFormats counts the
// rejection instead.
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

// pausedText explains why a line of a post-registration operation was not sent.
func (e postOperationWork) pausedText(now time.Time, line string) string {
	until := e.refusalsOf(now, line).Last.Add(backoff.Pause).UTC().Format(time.RFC3339)
	return fmt.Sprintf("not sent, because the device has repeatedly rejected this line; "+
		"it is sent again at the first Register after %s", until)
}
