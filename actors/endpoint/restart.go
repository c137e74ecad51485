package endpoint

import (
	"dormouse/actors/command"
	"dormouse/actors/operations"
)

// A request that restarts the device before it answers would be sent for ever. Nobody watches the
// operations of campaigns and repairs, so there a Register in the place of an answer counts as a silence.

// countRestart takes a Register, and returns the silences of the line that it has cut off, else 0.
// op may be nil.
func (e *Endpoint) countRestart(op *operations.Operation, fx *Effects) (silences int) {
	if op == nil || op.Attempt.Sent.IsZero() || op.Attempt.Count != e.reg().Count-1 {
		return 0
	}
	op.Attempt.Silences++
	e.putOperation(op, fx)
	return op.Attempt.Silences
}

// isSpent reports a line of a campaign or a repair that must not go out as a new message again.
// A write for a profile never does: it is one of three, and the Read after it tells what it did.
func (e *Endpoint) isSpent(op *operations.Operation, line *command.Line) bool {
	if op.Attempt.Sent.IsZero() {
		return false
	}
	if e.campaigns().Owns(op) {
		return e.campaigns().IsSpent(op, line)
	}
	return line.Verb != command.Read && e.profile().kept() != nil && e.profile().kept().Repair == op.ID
}
