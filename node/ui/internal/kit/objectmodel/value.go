package ui

import (
	"encoding/json"
	"strings"
	"time"

	"dormouse/node/internal/devicedata/suggest"
	"dormouse/node/ui/words"
)

// lastValue is the last value that a device sent for a path, as the API returns it.
type lastValue struct {
	Path, Type  string
	Value       json.RawMessage
	Bytes, Text string // set for a value of unknown type
	Time        time.Time
	Outdated    bool
}

// valueView is a value as a row shows it.
type valueView struct {
	Of    string // the ID of the resource instance, "" for the resource itself
	Text  string
	Unit  string
	At    words.Moment // set if the value is a time
	Link  string       // set if the value is an object link
	Title string       // the whole value, if Text is shortened
	Code  bool         // show the value in a monospace font
}

const (
	// maxTextLength limits the characters of a text in a row.
	maxTextLength = 160
	// maxHexDigits limits the hex digits of an opaque value in a row.
	maxHexDigits = 32
)

// newValueView formats a value by its data type, and shortens a long one. Numbers keep all their
// digits.
func newValueView(v *lastValue, unit, device string, c words.Clock) valueView {
	text := valueText(v.Value)
	s := valueView{Text: text, Unit: formatUnit(unit)}
	switch v.Type {
	case "Boolean":
		s.Text = map[string]string{"true": "Yes", "false": "No"}[text]
	case "Time":
		if at, err := time.Parse(time.RFC3339, text); err == nil {
			s.At = c.Moment(at)
		}
	case "Objlnk":
		if object, instance, ok := strings.Cut(text, ":"); ok && object != "65535" {
			s.Text, s.Link = "/"+object+"/"+instance, deviceAddress(device, "o/"+object+"/"+instance)
		} else {
			s.Text = "nothing"
		}
	case "Opaque":
		s.Code = true
		if len(text) > maxHexDigits {
			s.Title, s.Text = text, text[:maxHexDigits]+"… "+words.Bytes(int64(len(text)/2))
		}
		if v.Text != "" {
			s.Title, s.Text = text, "“"+v.Text+"”"
		}
	}
	if r := []rune(s.Text); len(r) > maxTextLength {
		s.Title, s.Text = s.Text, string(r[:maxTextLength])+"…"
	}
	return s
}

// valueText returns a JSON value as text, without quotes. It unwraps an object that has the member
// "value" or "bytes". For null and {} it returns "".
func valueText(raw json.RawMessage) string {
	var text string
	if json.Unmarshal(raw, &text) == nil {
		return text
	}
	var stamped struct{ Value, Bytes json.RawMessage }
	if json.Unmarshal(raw, &stamped) == nil {
		if stamped.Value != nil {
			return valueText(stamped.Value)
		}
		if stamped.Bytes != nil {
			return valueText(stamped.Bytes)
		}
	}
	if s := string(raw); s != "{}" && s != "null" {
		return s
	}
	return ""
}

// formatUnit converts a unit of an object definition to its usual symbol, such as Cel to °C. It
// returns "" for a sentence that stands in place of a unit.
func formatUnit(u string) string { return words.Unit(suggest.Unit(u)) }
