package ui

import "encoding/json"

// members reads those members of an object that are named, for lists whose name differs.
type members struct{ into map[string]any }

// UnmarshalJSON implements json.Unmarshaler.
func (m *members) UnmarshalJSON(b []byte) error {
	var all map[string]json.RawMessage
	if err := json.Unmarshal(b, &all); err != nil {
		return err
	}
	for name, to := range m.into {
		if raw, is := all[name]; is {
			if err := decodeAnswer(raw, to); err != nil {
				return err
			}
		}
	}
	return nil
}
