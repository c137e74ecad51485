package configfiles

import (
	"bytes"
	"cmp"
	"encoding/json"
	"fmt"
	"maps"
	"slices"
	"strings"

	"dormouse/codec/model"
	"dormouse/internal/util/usertext"
)

// object is a JSON object whose numbers are json.Numbers.
type object = map[string]any

// item is one item of a configuration, either on the server or in a file.
type item struct {
	kind *kind
	name string // unique within the kind
	body object
	refs references
	id   string // the server's ID, if the kind has IDs
	loss string // describes the data that saving or removing the item would discard

	// The remaining fields are used only for the item of a file.
	file, attached string            // the paths of its files below the folder
	text           []byte            // the content of file
	remarks        []model.Note      // warnings about the attached file
	request        object            // the fields to save, including secrets
	variables      map[string]string // the values of the environment variables that it uses
	secretsDiffer  bool
	isEmpty        bool // it says the same as having no item
}

func (it *item) String() string { return strings.TrimSpace(it.kind.noun + " " + it.name) }

// get returns a field of the body. The item may be nil.
func (it *item) get(field string) any {
	if it == nil {
		return nil
	}
	return it.body[field]
}

// identify sets the item's name from its body.
func (it *item) identify() (err error) {
	switch {
	case it.kind.identify != nil:
		it.name, err = it.kind.identify(it.body)
	case !it.kind.single:
		it.name = strings.TrimSpace(textOf(it.body["name"]))
		if it.name == "" {
			return invalid("name", "is required")
		}
		it.body["name"] = it.name
	}
	return err
}

// checkKeys returns an error if the object at a path has a key that is not among the known ones.
func checkKeys(o object, path string, known []string) error {
	for _, key := range sortedKeys(o) {
		if !slices.Contains(known, key) {
			hint := cmp.Or(usertext.Suggest(key, known), "; the fields are "+strings.Join(known, ", "))
			return invalid(path+key, "is not a known field%s", hint)
		}
	}
	return nil
}

// checkScalar rejects a list or an object in a field that would accept it as a text.
func checkScalar(field string, value any) error {
	if listOf(value) != nil || objectOf(value) != nil {
		return invalid(field, "must be a single value; put a text that begins with [ or {, or contains \": \", in quotes")
	}
	return nil
}

func sortedKeys[V any](m map[string]V) []string { return slices.Sorted(maps.Keys(m)) }

func indexed(field string, i int) string { return fmt.Sprintf("%s[%d]", field, i) }

// These functions return the zero value if their argument has another type.

func textOf(value any) string   { text, _ := value.(string); return text }
func objectOf(value any) object { o, _ := value.(object); return o }
func listOf(value any) []any    { list, _ := value.([]any); return list }

func encode(value any) json.RawMessage {
	text, _ := json.Marshal(value) // all values of this package come from JSON
	return text
}

// toObject returns a deep copy of a value that is an object in JSON.
func toObject(value any) (o object) {
	decoder := json.NewDecoder(bytes.NewReader(encode(value)))
	decoder.UseNumber()
	if decoder.Decode(&o) != nil || o == nil {
		return object{}
	}
	return o
}

func equal(a, b any) bool { return bytes.Equal(encode(a), encode(b)) }

// setDefault sets a field that the object does not have.
func setDefault(o object, field string, value any) {
	if _, found := o[field]; !found {
		o[field] = value
	}
}
