package alarms

import (
	"cmp"
	"encoding/json"
	"strings"

	"dormouse/codec/platform"
)

// alarmOrigin holds the fragments that tell which value raised an alarm.
type alarmOrigin struct {
	ResourcePath string
	Latest       struct {
		Path, Time string // strings, because API users can store arbitrary text in these fields
		Value      json.RawMessage
	}
}

// originOf reads the fragments of an alarm. It ignores those that are absent or have another type.
func originOf(a *platform.AlarmJSON) (o alarmOrigin) {
	_ = json.Unmarshal(a.Members["resourcePath"], &o.ResourcePath)
	_ = json.Unmarshal(a.Members["dormouse_Latest"], &o.Latest)
	return o
}

// mappedPath returns the path of the resource whose mapping raised an alarm, or "" if there is none.
func mappedPath(a *platform.AlarmJSON) string {
	o := originOf(a)
	// Alarms that the server itself raises can also have a resource path, which does not indicate a mapping.
	if strings.HasPrefix(a.Type, "c8y_LWM2M") || strings.HasPrefix(a.Type, "dormouse_") {
		return o.Latest.Path
	}
	return cmp.Or(o.Latest.Path, o.ResourcePath)
}
