package search

import (
	"reflect"
	"slices"
	"strings"

	"dormouse/codec/ids"
)

// groupIDPrefix begins a search value that selects a device group by ID rather than by name, as in
// group:id:4711.
const groupIDPrefix = "id:"

// GroupByID returns the search value that selects a device group by its ID rather than its name, as in
// group:id:4711.
func GroupByID(id ids.Object) Value { return Value{Text: groupIDPrefix + id.String()} }

// GroupID returns the group ID in a value such as id:4711, or 0 if the value is a group name.
func (v *Value) GroupID() ids.Object {
	digits, found := strings.CutPrefix(v.Text, groupIDPrefix)
	if !found || v.Open {
		return 0
	}
	id, err := ids.ParseObject(digits)
	if err != nil {
		return 0
	}
	return id
}

// EditTerms replaces the values of each valid term in the text of a filter by the result of edit, which may change the
// term's own list. Unchanged terms keep their spelling. If the new text would exceed the limits of [Parse], the original
// text is returned.
func EditTerms(typed string, edit func(w *Word) []Value) string {
	var edited []byte
	copied := 0 // number of bytes of typed that have been processed into edited
	for t, rest, ok := cut(typed); ok; t, rest, ok = cut(rest) {
		var term Search
		term.addTerm(&t)
		if len(term.Words) == 0 {
			continue
		}
		w := term.Words[0]
		w.Values = slices.Clone(w.Values)
		w.Values = edit(&w)
		if reflect.DeepEqual(w, term.Words[0]) {
			continue
		}
		end := len(typed) - len(rest)
		edited = w.append(append(edited, typed[copied:end-len(t.typed)]...))
		copied = end
	}
	result := string(edited) + typed[copied:]
	if _, err := Parse(result); err != nil {
		return typed
	}
	return result
}

// EditGroups is EditTerms for the terms that name groups.
func EditGroups(typed string, edit func(values []Value) []Value) string {
	return EditTerms(typed, func(w *Word) []Value {
		if w.Key != Group {
			return w.Values
		}
		return edit(w.Values)
	})
}
