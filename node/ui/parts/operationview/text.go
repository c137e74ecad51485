package operationview

import (
	"strings"

	"dormouse/codec/platform"
	"dormouse/node/ui/web/words"
)

// TextStyle says how a page shows the values in a sentence about an operation.
type TextStyle struct {
	Clock         words.Clock       // shows times in the user's time zone
	SettingLabels map[string]string // the labels that stand for device settings, by name; may be nil
	PastTense     bool              // the device no longer runs the version that the sentence names
}

// Format builds a sentence from the parts that the API has supplied for it. The API supplies no parts for a sentence
// without values, so Format returns text if parts is empty.
func (s TextStyle) Format(text string, parts []platform.TextPart) string {
	if len(parts) == 0 {
		return text
	}
	var b strings.Builder
	for _, part := range parts {
		switch label := s.SettingLabels[part.Setting]; {
		case !part.Time.IsZero():
			b.WriteString(s.Clock.Moment(part.Time).Text)
		case label != "":
			b.WriteString("“" + label + "”")
		case part.Past != "" && s.PastTense:
			b.WriteString(part.Past)
		default:
			b.WriteString(part.Text)
		}
	}
	return b.String()
}
