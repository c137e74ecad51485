package objectview

import (
	"strings"
	"time"

	"dormouse/codec/platform"
	"dormouse/internal/util/human"
	"dormouse/node/service/devicetypes"
	"dormouse/node/ui/web"
	"dormouse/node/ui/web/words"
)

// ValueView is a value as a row shows it.
type ValueView struct {
	Of    string // the ID of the resource instance, "" for the resource itself
	Text  string
	Unit  string
	At    words.Moment // set if the value is a time
	Link  string       // set if the value is an object link
	Title string       // the whole value, if Text is shortened
	Code  bool         // show the value in a monospace font
}

// maxHexDigits limits the hex digits of an opaque value in a row.
const maxHexDigits = 32

// NewValueView formats a value by its data type, and shortens a long one. Numbers keep all their
// digits.
func NewValueView(v *platform.LastValueJSON, unit, device string, c words.Clock) ValueView {
	text := words.ResourceText(v.Value)
	s := ValueView{Text: text, Unit: FormatUnit(unit)}
	switch v.Type {
	case "Boolean":
		s.Text = map[string]string{"true": "Yes", "false": "No"}[text]
	case "Time":
		if at, err := time.Parse(time.RFC3339, text); err == nil {
			s.At = c.Moment(at)
		}
	case "Objlnk":
		if object, instance, ok := strings.Cut(text, ":"); ok && object != "65535" {
			s.Text = "/" + object + "/" + instance
			s.Link = web.DeviceURL(device, "o/"+object+"/"+instance)
		} else {
			s.Text = "nothing"
		}
	case "Opaque":
		s.Code = true
		if len(text) > maxHexDigits {
			s.Title = text
			s.Text = text[:maxHexDigits] + "… " + human.Bytes(int64(len(text)/2))
		}
		if v.Text != "" {
			s.Title = text
			s.Text = "“" + v.Text + "”"
		}
	}
	if r := []rune(s.Text); len(r) > words.MaxTextLength {
		s.Title = s.Text
		s.Text = string(r[:words.MaxTextLength]) + "…"
	}
	return s
}

// FormatUnit converts a unit of an object definition to its usual symbol, such as Cel to °C. It returns "" if
// the definition has a whole sentence instead of a unit.
func FormatUnit(u string) string { return words.Unit(devicetypes.SuggestUnit(u)) }
