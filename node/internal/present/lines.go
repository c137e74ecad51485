package present

import (
	"encoding/json"
	"fmt"
	"strings"

	"dormouse/actors/command"
	"dormouse/actors/operations"
)

// maxNamedLines is how many lines of one outcome a reason names.
const maxNamedLines = 4

// WithLines adds to the reason of a failed operation with several lines which failed, which ran and
// which were not answered: the lines that ran have had their effect.
func WithLines(reason string, op *operations.Operation) string {
	lines, _ := command.ParseBlanked(op.Text) // it was parsed before it was sent
	var results []struct{ Error string }
	if len(lines) < 2 || json.Unmarshal([]byte(op.Results), &results) != nil {
		return reason
	}
	var failed, ran, left []string
	for i, line := range lines {
		name := fmt.Sprintf("line %d (%s)", line.Number, verbAndPath(&line))
		switch {
		case i >= len(results):
			left = append(left, name)
		case results[i].Error != "":
			failed = append(failed, name)
		default:
			ran = append(ran, name)
		}
	}
	return strings.TrimSuffix(reason, ".") + "." + listLines("Failed", failed) + listLines("Succeeded", ran) + listLines("Not finished", left)
}

// SomeLinesSucceeded reads a stored result of WithLines.
func SomeLinesSucceeded(reason string) bool { return strings.Contains(reason, ". Succeeded: line ") }

// verbAndPath names a line without its values, which may be secrets.
func verbAndPath(line *command.Line) string {
	if len(line.Paths) == 0 {
		return line.Verb.String()
	}
	return line.Verb.String() + " " + line.Paths[0].String()
}

func listLines(outcome string, names []string) string {
	switch more := len(names) - maxNamedLines; {
	case len(names) == 0:
		return ""
	case more > 0:
		return fmt.Sprintf(" %s: %s and %d more.", outcome, strings.Join(names[:maxNamedLines], ", "), more)
	}
	return fmt.Sprintf(" %s: %s.", outcome, strings.Join(names, ", "))
}
