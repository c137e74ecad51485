package devicetype

import (
	"strconv"
	"strings"

	"dormouse/codec/lwm2m"
	"dormouse/codec/model"
)

// BlankAlarmText redacts the value quoted in the text of a MappingFailed alarm if the alarm's resource
// holds a secret, and returns other texts unchanged. Alarms stored by older releases can contain such
// secrets.
func BlankAlarmText(alarmType, text string, registry *model.Registry) string {
	name, isProblem := strings.CutPrefix(alarmType, MappingFailed)
	if !isProblem {
		return text
	}
	p, err := lwm2m.ParsePath(name)
	if err != nil || !registry.Secret(p) {
		return text
	}
	rest, hasValue := strings.CutPrefix(text, "The value ")
	quoted, err := strconv.QuotedPrefix(rest)
	if !hasValue || err != nil {
		return text
	}
	return `The value "` + model.Blanked + `"` + rest[len(quoted):]
}
