package mapping

import (
	"strings"

	"dormouse/codec/lwm2m"
	"dormouse/codec/notation"
	"dormouse/codec/protocol"
)

// maxQuotedValue limits a value in the text of an alarm or an event, in bytes.
const maxQuotedValue = 60

// Text returns the text of a mapping's alarm or event for a value that a decoder has found in a payload at p.
func Text(text string, p lwm2m.Path, v lwm2m.Value, alarm *protocol.Alarm) string {
	return message(text, &lwm2m.Node{Path: p, Value: v}, alarm)
}

// message returns the text of a mapping's alarm or event for a value. alarm may be nil.
func message(text string, n *lwm2m.Node, alarm *protocol.Alarm) string {
	if !strings.Contains(text, "{") {
		return text
	}
	value, limit := notation.Stored(n.Value), "none" // 22.6, not 22.600000381
	if alarm != nil && alarm.When != nil {
		limit = alarm.When.Value
	}
	return protocol.ExpandValue(expand(text, n.Path), clip(value.String()), clip(limit))
}

func clip(text string) string {
	if len(text) > maxQuotedValue {
		return strings.ToValidUTF8(text[:maxQuotedValue], "") + "…"
	}
	return strings.ToValidUTF8(text, "\uFFFD")
}
