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

// EditGroups rewrites the group terms, such as group:Harbour, in the text of a device filter. It replaces the
// values of each such term by the result of the callback edit, and returns the new text. Unchanged terms keep
// their spelling. If the new text would exceed the limits of [Parse], the original text is returned.
func EditGroups(typed string, edit func(values []Value) []Value) string {
	return EditTerms(typed, Group, edit)
}

// EditTerms is like EditGroups for the terms with any one key.
func EditTerms(typed string, key Key, edit func(values []Value) []Value) string {
	var edited []byte
	copied := 0 // number of bytes of typed that have been processed into edited
	for t, rest, ok := cut(typed); ok; t, rest, ok = cut(rest) {
		var term Search
		term.addTerm(&t)
		if len(term.Words) == 0 || term.Words[0].Key != key {
			continue
		}
		w := term.Words[0]
		w.Values = edit(slices.Clone(w.Values))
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
