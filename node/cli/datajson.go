package cli

import (
	"cmp"
	"encoding/json"
	"slices"

	"dormouse/codec/platform"
	"dormouse/internal/domain/filter"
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

// decodeMembers decodes each member of a JSON object into the pointer that fieldOf returns for its name, and skips it if that is
// nil. A value of an unexpected type is ignored. For long lists, this is much faster than decoding whole items.
func decodeMembers(object []byte, fieldOf func(name []byte) any) {
	filter.Members(object, func(name, value []byte) bool {
		field := fieldOf(name)
		if field != nil {
			_ = json.Unmarshal(value, field)
		}
		return true
	})
}

// listedAlarm is an alarm that has only the fields which a table shows.
type listedAlarm platform.AlarmJSON

// UnmarshalJSON implements json.Unmarshaler. It matches names exactly, because a fragment may have a name such as "Text".
func (a *listedAlarm) UnmarshalJSON(text []byte) error {
	fields := map[string]any{
		"id": &a.ID, "time": &a.Time, "severity": &a.Severity, "status": &a.Status,
		"count": &a.Count, "source": &a.Source, "type": &a.Type, "text": &a.Text,
	}
	decodeMembers(text, func(name []byte) any { return fields[string(name)] })
	return nil
}

// sourceName returns the name of the device that an event or alarm belongs to, or the device's ID if it has no name.
func sourceName(s platform.Source) string { return shown(cmp.Or(s.Name, s.ID)) }
