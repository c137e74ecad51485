package fleetview

import (
	"cmp"
	"encoding/json"
	"strings"
	"time"
)

// Alarm is an alarm as the API returns it.
type Alarm struct {
	ID, Type, Text, Severity, Status        string
	Count                                   int64
	Time, FirstOccurrenceTime, CreationTime time.Time
	LastUpdated                             time.Time
	ResourcePath                            string
	Source                                  struct{ ID, Name string }
	Latest                                  struct {
		Path, Time string // strings, because API users can store arbitrary text in these fields
		Value      json.RawMessage
	} `json:"dormouse_Latest"`
}

// MappedPath returns the path of the resource whose mapping raised the alarm, or "" if there is none.
func (a *Alarm) MappedPath() string {
	// Alarms that the server itself raises can also have a ResourcePath, which does not indicate a mapping.
	if strings.HasPrefix(a.Type, "c8y_LWM2M") || strings.HasPrefix(a.Type, "dormouse_") {
		return a.Latest.Path
	}
	return cmp.Or(a.Latest.Path, a.ResourcePath)
}
