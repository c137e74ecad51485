package platform

import (
	"cmp"
	"encoding/json"
	"fmt"
	"slices"
	"strings"
	"time"

	"dormouse/codec/ids"
	"dormouse/codec/series"
)

// Alarm is something that is wrong with a device, or was.
type Alarm struct {
	ID       string
	Source   ids.Object
	Name     string // of the source, "" where it is not shown
	Type     string
	Text     string
	Severity series.Severity
	Status   series.Status
	Time     time.Time // when it was raised last
	First    time.Time // when it was raised first
	Count    uint64
	Created  time.Time
	Updated  time.Time
	Other    Fragments
}

// Where alarms are found, and the name of their list.
const (
	AlarmsPath = "/alarm/alarms"
	AlarmsList = "alarms"
)

// alarmMembers are those that have a place of their own, or are the server's.
var alarmMembers = []string{
	"id", "self", "source", "type", "text", "severity", "status", "time", "firstOccurrenceTime", "count", "creationTime", "lastUpdated", "history",
}

// ParseAlarm reads an alarm that a client makes. Without a status it is ACTIVE.
func ParseAlarm(body []byte) (a Alarm, err error) {
	r := newReader(body)
	a.Source = r.source()
	a.Type, a.Text, a.Time = r.text("type"), r.text("text"), r.time("time")
	a.Severity, a.Status = r.severity(), r.status()
	r.require("type", a.Type != "")
	r.require("text", a.Text != "")
	r.require("severity", a.Severity != 0)
	r.require("time", !a.Time.IsZero())
	if r.err != nil {
		return Alarm{}, r.err
	}
	a.Status = cmp.Or(a.Status, series.Active)
	a.Other = r.fragments.Without(append(nulls(r.fragments), alarmMembers...)...)
	return a, nil
}

// severity is 0 for an absent member.
func (r *reader) severity() series.Severity {
	name := r.text("severity")
	if name == "" {
		return 0
	}
	s, ok := series.ParseSeverity(strings.ToUpper(name))
	if !ok {
		r.fault(fmt.Errorf("%w: severity %.40q is none of %s", ErrShape, name, strings.Join(series.Severities, ", ")))
	}
	return s
}

// status is 0 for an absent member.
func (r *reader) status() series.Status {
	name := r.text("status")
	if name == "" {
		return 0
	}
	s, ok := series.ParseStatus(strings.ToUpper(name))
	if !ok {
		r.fault(fmt.Errorf("%w: status %.40q is none of %s", ErrShape, name, strings.Join(series.Statuses, ", ")))
	}
	return s
}

// AlarmChange is a client's change of an alarm. Fields that are zero stay as they are.
type AlarmChange struct {
	Text     *string
	Severity series.Severity
	Status   series.Status
	Other    Fragments // null removes one
}

// ParseAlarmChange reads the body of a PUT: text, severity, status and fragments. Members
// that nobody can change are refused, but for those of which known says that the alarm has
// them just so: a client may write back what it read.
func ParseAlarmChange(body []byte, known func(name string, value json.RawMessage) bool) (c AlarmChange, err error) {
	r := newReader(body)
	c.Text, c.Severity, c.Status = r.pointer("text"), r.severity(), r.status()
	for _, g := range r.fragments {
		if fixed := slices.Contains(alarmMembers, g.Name) && g.Name != "text" && g.Name != "severity" && g.Name != "status"; fixed && !known(g.Name, g.Raw) {
			r.fault(fmt.Errorf("%w: %s of an alarm cannot be changed", ErrShape, g.Name))
		}
	}
	if r.err != nil {
		return AlarmChange{}, r.err
	}
	c.Other = r.fragments.Without(alarmMembers...)
	return c, nil
}

// AppendAlarm appends the alarm as the platform shows it; base is as for
// AppendManagedObject.
func AppendAlarm(dst []byte, a *Alarm, base string) []byte {
	o := newObject(dst)
	o.text("id", a.ID)
	o.text("self", base+AlarmsPath+"/"+segment(a.ID))
	o.source(a.Source, a.Name, base)
	o.text("type", a.Type)
	o.text("text", a.Text)
	o.text("severity", a.Severity.String())
	o.text("status", a.Status.String())
	o.time("time", a.Time)
	o.integer("count", int64(a.Count))
	if a.Count > 1 {
		o.time("firstOccurrenceTime", a.First)
	}
	o.time("creationTime", a.Created)
	o.time("lastUpdated", a.Updated)
	o.fragments(a.Other)
	return o.close()
}
