package web

import (
	"time"

	"dormouse/codec/platform"
	"dormouse/node/api"
)

// TimeFieldType returns the type of an input for ParseTimeField. A time that was refused may need an offset, which a date
// picker does not accept.
func TimeFieldType(v *Visit, name string) string {
	if v.FormText(name) != "" {
		return "text"
	}
	return "datetime-local"
}

// ParseTimeField returns the time of a form's field in the user's zone. It refuses a time that occurs twice or never there.
func ParseTimeField(v *Visit, name string) (time.Time, error) {
	zone := ZoneOf(v.Clock)
	text := v.FormText(name)
	at, err := platform.ParseTimeIn(text, zone)
	if err != nil || at.IsZero() {
		return at, InvalidField(name, "%.40q is not a valid time. Enter a time such as 2026-10-14T10:30.", text)
	}
	err = api.CheckLocalTime(text, zone)
	if err != nil {
		return at, InvalidField(name, "%v.", err)
	}
	return at.In(zone), nil
}
