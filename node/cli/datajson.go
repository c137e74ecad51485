package cli

import (
	"cmp"
	"encoding/json"
	"slices"

	"dormouse/codec/platform"
)

// withJSON is a parsed item of a list with its original JSON.
type withJSON[T any] struct {
	value T
	raw   json.RawMessage
}

// UnmarshalJSON parses the item, and keeps a copy of the JSON.
func (w *withJSON[T]) UnmarshalJSON(text []byte) error {
	w.raw = slices.Clone(text)
	return json.Unmarshal(text, &w.value)
}

// sourceName returns the name of the device that an event or alarm belongs to, or the device's ID if it has no name.
func sourceName(s platform.Source) string { return shown(cmp.Or(s.Name, s.ID)) }
