package present

import (
	"encoding/json"
	"fmt"
	"strings"

	"dormouse/actors/command"
	"dormouse/actors/operations"
	"dormouse/internal/util/msgcode"
)

// maxNamedLines is the maximum number of command lines that an operation's failure reason lists for
// each outcome, such as "Failed".
const maxNamedLines = 4

// WithLines extends the failure reason of an operation that has several command lines. It appends which
// lines failed, which succeeded and which got no response, because the successful lines have already
// taken effect on the device. For an operation with a single line, it returns reason unchanged. The result
// someSucceeded reports whether the text lists a successful line.
func WithLines(reason string, op *operations.Operation) (text string, someSucceeded bool) {
	lines, _ := command.ParseBlanked(op.Text) // the text was validated before the operation was sent
	var results []struct{ Error string }
	if len(lines) < 2 || json.Unmarshal([]byte(op.Results), &results) != nil {
		return reason, false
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
	return strings.TrimSuffix(reason, ".") + "." + listLines("Failed", failed) +
		listLines(msgcode.LinesSucceeded.Text(), ran) + listLines("Not finished", left), len(ran) > 0
}

// verbAndPath returns the verb and the first path of a command line. It omits the line's values, which
// may be secrets.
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
