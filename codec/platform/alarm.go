package platform

import (
	"cmp"
	"encoding/json"
	"slices"
	"strings"
	"time"

	"dormouse/codec/ids"
	"dormouse/codec/series"
)

// Alarm is a current or past problem of a device, as represented in the Cumulocity IoT API.
type Alarm struct {
	ID       string
	Source   ids.Object
	Name     string // the source device's name; empty to omit it
	Type     string
	Text     string
	Severity series.Severity
	Status   series.Status
	Time     time.Time // when the alarm was last raised
	First    time.Time // when the alarm was first raised
	Count    uint64
	Created  time.Time
	Updated  time.Time
	Other    Fragments
}

// The API path of alarms, and the JSON field that holds a list of alarms.
const (
	AlarmsPath = "/alarm/alarms"
	AlarmsList = "alarms"
)

// alarmMembers lists the JSON fields of an alarm that are not custom fragments, because Alarm has a
// field for them or the server sets them.
var alarmMembers = []string{
	"id", "self", "source", "type", "text", "severity", "status", "time", "firstOccurrenceTime", "count", "creationTime", "lastUpdated", "history",
}

// ParseAlarm parses and validates the body of a request that creates an alarm. The status defaults to
// ACTIVE.
func ParseAlarm(body []byte) (a Alarm, err error) {
	r := newReader(body)
	a.Source = r.source()
	a.Type = r.text("type")
	a.Text = r.text("text")
	a.Time = r.time("time")
	a.Severity = r.severity()
	a.Status = r.status()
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

// severity parses the "severity" field, ignoring case. It returns 0 if the field is absent, and records
// an error for an unknown value.
func (r *reader) severity() series.Severity {
	name := r.text("severity")
	if name == "" {
		return 0
	}
	s, ok := series.ParseSeverity(strings.ToUpper(name))
	if !ok {
		r.fault(wrongShape("severity %.40q is not valid: it must be one of %s", name, strings.Join(series.Severities, ", ")))
	}
	return s
}

// status parses an alarm's "status" field, ignoring case. It returns 0 if the field is absent, and
// records an error for an unknown value.
func (r *reader) status() series.Status {
	name := r.text("status")
	if name == "" {
		return 0
	}
	s, ok := series.ParseStatus(strings.ToUpper(name))
	if !ok {
		r.fault(wrongShape("status %.40q is not valid: it must be one of %s", name, strings.Join(series.Statuses, ", ")))
	}
	return s
}

// AlarmChange is an API client's update to an alarm. A field with its zero value leaves that part of
// the alarm unchanged.
type AlarmChange struct {
	Text     *string
	Severity series.Severity
	Status   series.Status
	Other    Fragments // custom fragments to set; a null value removes the fragment
}

// ParseAlarmChange parses the body of a PUT request, which can change an alarm's text, severity, status and
// fragments.
//
// Clients often send back a whole alarm that they have read. A read-only field is therefore accepted if it is
// unchanged, and rejected otherwise. The callback known reports whether the alarm already has the given value
// in a field.
func ParseAlarmChange(body []byte, known func(name string, value json.RawMessage) bool) (c AlarmChange, err error) {
	r := newReader(body)
	c.Text = r.pointer("text")
	c.Severity = r.severity()
	c.Status = r.status()
	for _, g := range r.fragments {
		if fixed := slices.Contains(alarmMembers, g.Name) && g.Name != "text" && g.Name != "severity" && g.Name != "status"; fixed && !known(g.Name, g.Raw) {
			r.fault(wrongShape("the field %s of an alarm cannot be changed", g.Name))
		}
	}
	if r.err != nil {
		return AlarmChange{}, r.err
	}
	c.Other = r.fragments.Without(alarmMembers...)
	return c, nil
}

// AppendAlarm appends the alarm to dst in Cumulocity IoT's JSON format. base is the URL prefix for
// "self" links.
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
