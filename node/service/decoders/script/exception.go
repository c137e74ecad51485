//go:build !(mips || mipsle || mips64 || mips64le || ppc64)

package script

import (
	"errors"
	"fmt"
	"regexp"
	"strconv"
	"strings"
	"unicode/utf8"

	"modernc.org/quickjs"
)

var (
	stackFrame      = regexp.MustCompile(`<eval>:(\d+)`)
	moduleStatement = regexp.MustCompile(`^\s*(import|export)[\s{*"']`)
)

// describeError converts an exception that a script threw to a message for users. The message names the
// limit that was exceeded, or the line of the script that failed.
func describeError(err error) string {
	thrown, ok := errors.AsType[*quickjs.Error](err)
	if !ok {
		return err.Error()
	}
	text := truncate(thrown.Error(), maxMessage)
	// The parsers for scripts, JSON and regular expressions report an exceeded limit as a syntax error.
	byEngine := thrown.Name == "InternalError" || thrown.Name == "SyntaxError"
	switch {
	case text == "null" || text == "": // QuickJS had no memory left for an Error or for its message
		return memoryFailure + ", or it threw an empty value"
	case byEngine && (strings.HasPrefix(thrown.Message, "out of memory") || thrown.Message == "string too long"),
		thrown.Name == "InternalError" && thrown.Message == "",
		text == "RangeError: invalid string length", text == "RangeError: invalid array buffer length":
		return memoryFailure
	case byEngine && thrown.Message == "stack overflow":
		return stackFailure
	case thrown.Name == "Refusal": // thrown by call.js
		return truncate(thrown.Message, maxMessage)
	case thrown.Message == "'require' is not defined":
		text = "the script calls require(), which is not available: bundle the script and its modules into one file"
	}
	if line := faultyLine(thrown); line > 0 {
		return fmt.Sprintf("line %d: %s", line, text)
	}
	return "the script threw an exception: " + text
}

// explainSyntaxError replaces a confusing syntax error with one that names the real cause: a wrong text
// encoding, or an import or export statement. It returns other errors unchanged.
func explainSyntaxError(err error, source string) error {
	thrown, ok := errors.AsType[*quickjs.Error](err)
	if !ok || thrown.Name != "SyntaxError" {
		return err
	}
	n := faultyLine(thrown)
	lines := strings.Split(source, "\n")
	if n == 0 || n > len(lines) {
		return err
	}
	switch line := lines[n-1]; {
	case strings.ContainsRune(line, 0):
		return fmt.Errorf("line %d contains a NUL character: save the script as UTF-8 text", n)
	case !utf8.ValidString(line):
		return fmt.Errorf("line %d is not valid UTF-8: save the script as UTF-8 text", n)
	case moduleStatement.MatchString(line):
		return fmt.Errorf("line %d: import and export are not supported: write a plain function decodeUplink(input) in a single file", n)
	}
	return err
}

// faultyLine returns the line number of the innermost stack frame that belongs to the user's script, or
// 0 if the error's stack has no such frame.
func faultyLine(thrown *quickjs.Error) int {
	for _, frame := range stackFrame.FindAllStringSubmatch(thrown.Stack, 20) {
		if n, err := strconv.Atoi(frame[1]); err == nil && n <= maxLines {
			return n
		}
	}
	return 0
}
