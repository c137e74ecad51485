package alarmquery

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
		Path, Time string // users can write anything here
		Value      json.RawMessage
	} `json:"dormouse_Latest"`
}

// MappedPath returns the resource whose mapping has raised the alarm, or "".
func (a *Alarm) MappedPath() string {
	// the server's own alarms name resources too
	if strings.HasPrefix(a.Type, "c8y_LWM2M") || strings.HasPrefix(a.Type, "dormouse_") {
		return a.Latest.Path
	}
	return cmp.Or(a.Latest.Path, a.ResourcePath)
}
