package devicetype

import (
	"strings"

	"dormouse/codec/lwm2m"
	"dormouse/internal/domain/notation"
	"dormouse/internal/util/human"
)

// maxQuotedValue is the maximum length in bytes of a value that is quoted in the text of an alarm or
// event.
const maxQuotedValue = 60

// Text fills in the placeholders of a mapping's alarm or event text for the value v, which a decoder
// extracted from a payload at p. alarm supplies {limit}, and may be nil.
func Text(text string, p lwm2m.Path, v lwm2m.Value, alarm *Alarm) string {
	return message(text, &lwm2m.Node{Path: p, Value: v}, alarm)
}

// message fills in the {instance}, {value} and {limit} placeholders of a mapping's alarm or event text
// for the value n. alarm supplies {limit}, and may be nil.
func message(text string, n *lwm2m.Node, alarm *Alarm) string {
	if !strings.Contains(text, "{") {
		return text
	}
	value := notation.Stored(n.Value) // 22.6, not 22.600000381
	limit := "none"
	if alarm != nil && alarm.When != nil {
		limit = alarm.When.Value
	}
	return ExpandValue(expand(text, n.Path), clip(value.String()), clip(limit))
}

func clip(text string) string {
	return strings.ToValidUTF8(human.ClipBytes(text, maxQuotedValue), "\uFFFD")
}
