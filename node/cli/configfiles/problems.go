package configfiles

import (
	"errors"
	"fmt"
	"net/http"
	"path/filepath"
	"slices"
	"strings"

	"dormouse/codec/model"
	"dormouse/internal/domain/devicetype"
	"dormouse/internal/util/msgcode"
	"dormouse/internal/util/yamlfile"
)

// Problems lists what is wrong with a folder. Most entries have the form FILE:LINE: MESSAGE.
type Problems []string

func (p Problems) Error() string { return strings.Join(p, "\n") }

// fieldError is an error that concerns a field of an item.
type fieldError struct {
	field string // a path such as levels[0].severity
	error
}

func invalid(field, format string, args ...any) error {
	return fieldError{field, fmt.Errorf("%s: %s", field, fmt.Sprintf(format, args...))}
}

// requestError is a failed request to the API.
type requestError struct {
	status int    // 0 if there was no response
	field  string // the field that the server has rejected, if it names one
	reason string // what is wrong with that field
	error
}

func statusOf(err error) int {
	failed, _ := errors.AsType[requestError](err)
	return failed.status
}

// isFatal reports whether an error is a failure of the server or the login, rather than a fault of an item.
func isFatal(err error) bool {
	failed, isRequest := errors.AsType[requestError](err)
	return isRequest && (failed.status == 0 || failed.status == http.StatusUnauthorized ||
		failed.status >= http.StatusInternalServerError)
}

// rejectedFields returns the paths of the fields that an error names.
func rejectedFields(err error) (paths []string) {
	if e, ok := errors.AsType[fieldError](err); ok {
		return []string{e.field}
	}
	if e, ok := errors.AsType[*msgcode.Rejection](err); ok && len(e.Fields) > 0 {
		return append(slices.Clone(e.Within), e.Fields[0].Field)
	}
	if e, ok := errors.AsType[devicetype.Faults](err); ok {
		for _, member := range e.Members() {
			paths = append(paths, "mappings."+member)
		}
		return paths
	}
	failed, _ := errors.AsType[requestError](err)
	return []string{failed.field}
}

// lineOf returns the line of the first of the fields that the file has, or else of the closest field above them.
func lineOf(text []byte, fields []string) int {
	lines := yamlfile.Lines(text)
	for ; len(fields) > 0; fields = fields[1:] {
		if line, found := lines[fields[0]]; found {
			return line
		}
		if end := strings.LastIndexAny(fields[0], ".["); end > 0 {
			fields = append(fields, fields[0][:end])
		}
	}
	return 1
}

// report records an error of the item of a file.
func (s *session) report(it *item, err error) {
	if failed, _ := errors.AsType[requestError](err); it.attached != "" && failed.field == it.kind.attachment.field {
		line := 1
		_, _ = fmt.Sscanf(failed.reason, "line %d", &line) // the API has no field for the line of a script
		s.reportAt(it.attached, line, failed.reason)
		return
	}
	s.reportAt(it.file, lineOf(it.text, rejectedFields(err)), it.redact(err.Error()))
}

// reportSyntax records an error of a parser.
func (s *session) reportSyntax(file string, err error) {
	at, _ := errors.AsType[yamlfile.LineError](err)
	if e, ok := errors.AsType[*model.DDFError](err); ok && len(e.Faults) > 0 {
		at.Line = e.Faults[0].Line
	}
	s.reportAt(file, max(at.Line, 1), strings.TrimPrefix(err.Error(), "yaml: "))
}

func (s *session) reportAt(file string, line int, message string) {
	message = strings.TrimPrefix(message, fmt.Sprintf("line %d: ", line))
	message = strings.ReplaceAll(message, "\n", "; ")
	if problem := fmt.Sprintf("%s:%d: %s", s.pathOf(file), line, message); !slices.Contains(s.problems, problem) {
		s.problems = append(s.problems, problem)
	}
}

func (s *session) pathOf(file string) string { return filepath.Join(s.Dir, filepath.FromSlash(file)) }
