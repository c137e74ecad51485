package endpoint

import (
	"dormouse/actors/command"
	"dormouse/actors/operations"
)

// A request that makes the device restart before it responds would be repeated forever. No user watches the operations
// of campaigns and profile repairs, so for these a Register that arrives instead of the response counts as an
// unanswered attempt (Attempt.Silences).

// countRestart is called for a Register. If the Register has interrupted a command line of op, countRestart counts an
// unanswered attempt and returns the line's total. Otherwise it returns 0. op may be nil.
func (e *Endpoint) countRestart(op *operations.Operation, fx *Effects) (silences int) {
	if op == nil || op.Attempt.Sent.IsZero() || op.Attempt.Count != e.reg().Count-1 {
		return 0
	}
	op.Attempt.Silences++
	e.putOperation(op, fx)
	return op.Attempt.Silences
}

// isSpent reports whether a command line of a campaign or a profile repair has used up its attempts, and must not be
// sent again as a new message. A write of a profile repair is sent only once. The Read that follows it shows whether it
// took effect, and the repair as a whole is tried up to three times.
func (e *Endpoint) isSpent(op *operations.Operation, line *command.Line) bool {
	if op.Attempt.Sent.IsZero() {
		return false
	}
	if e.campaigns().Owns(op) {
		return e.campaigns().IsSpent(op, line)
	}
	return line.Verb != command.Read && e.profile().kept() != nil && e.profile().kept().Repair == op.ID
}
