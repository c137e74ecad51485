package web

import (
	"fmt"
	"slices"
	"strconv"
	"strings"
)

// FieldFold is a collapsible group of form fields. The group starts collapsed, unless one of its fields has an error, or
// Open is set.
type FieldFold struct {
	Name    string
	Summary string // a summary of the fields' values, shown while the group is closed
	Open    bool
	Fields  []Input
}

// NewChoices builds a list of choices. The argument pairs holds the value and then the label of each choice. A choice
// is marked as chosen if its value is in chosen.
func NewChoices(chosen []string, pairs ...string) (list []Choice) {
	for i := 0; i+1 < len(pairs); i += 2 {
		list = append(list, Choice{pairs[i], pairs[i+1], slices.Contains(chosen, pairs[i])})
	}
	return list
}

// Choice is an entry of a select list or of a group of checkboxes.
type Choice struct {
	Value, Name string
	Chosen      bool
}

// FieldText converts a decoded JSON value of the API to the text that a form field shows. Each item of a list gets its
// own line.
func FieldText(value any) string {
	switch value := value.(type) {
	case nil:
		return ""
	case float64:
		return strconv.FormatFloat(value, 'f', -1, 64)
	case []any:
		lines := make([]string, len(value))
		for i := range value {
			lines[i] = FieldText(value[i])
		}
		return strings.Join(lines, "\n")
	}
	return fmt.Sprint(value)
}

// NormalizeText removes what a browser or a clipboard adds to a text: the carriage returns in line breaks, and leading
// and trailing white space.
func NormalizeText(text string) string {
	return strings.TrimSpace(strings.ReplaceAll(text, "\r\n", "\n"))
}
