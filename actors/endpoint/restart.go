package endpoint

import (
	"dormouse/actors/command"
	"dormouse/actors/operations"
)

// A request that makes the device restart before it responds would be repeated forever. No user watches the operations
// of campaigns and profile repairs, so for these a Register that arrives instead of the response counts as an
// unanswered attempt (Attempt.Silences).

// countRestart counts an unanswered attempt if the device has registered again instead of responding to op's current
// command. It returns the command's total of unanswered attempts, or 0 if op is nil or was not interrupted.
func (e *Endpoint) countRestart(op *operations.Operation, fx *Effects) (silences int) {
	if op == nil || op.Attempt.Sent.IsZero() || op.Attempt.Count != e.reg().Count-1 {
		return 0
	}
	op.Attempt.Silences++
	e.putOperation(op, fx)
	return op.Attempt.Silences
}

// isSpent reports whether an automatically issued command has used up its attempts and must not be sent again. This
// applies to commands of campaigns, and to writes that restore a device's desired state.
func (e *Endpoint) isSpent(op *operations.Operation, line *command.Line) bool {
	if op.Attempt.Sent.IsZero() {
		return false
	}
	if e.campaigns().Owns(op) {
		return e.campaigns().IsSpent(op, line)
	}
	// A write of a profile repair is sent only once. The Read that follows it shows whether it took effect, and the
	// repair as a whole is tried up to three times.
	return line.Verb != command.Read && e.profile().kept() != nil && e.profile().kept().Repair == op.ID
}
