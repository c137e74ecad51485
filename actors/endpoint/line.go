package endpoint

import (
	"dormouse/actors/command"
	"dormouse/actors/operations"
	"dormouse/codec/ids"
)

// lineToken is a new one, but that of the observation which the line makes
// again or ends (RFC 7641 section 3.1, 3.6).
func (e *Endpoint) lineToken(line *command.Line) []byte {
	if token, found := e.observer().Commands().Token(line); found {
		return e.onWire(token)
	}
	return e.newToken()
}

// script is the parsed command of the operation that is under way: its text is
// read once, and not for every line that starts or ends.
type script struct {
	op    ids.Operation
	lines []command.Line
}

// lines are those of an operation, none where its text cannot be read any more.
func (e *Endpoint) lines(op *operations.Operation) []command.Line {
	if e.script == nil || e.script.op != op.ID {
		parsed, _ := command.Parse(e.commandOf(op)) // an error gives no lines
		e.script = &script{op.ID, parsed}
	}
	return e.script.lines
}
