package alarmrule

import (
	"cmp"
	"encoding/json"
	"slices"
	"strconv"
	"strings"
	"time"

	"dormouse/codec/platform"
	"dormouse/codec/series"
)

// The prefixes of the alarm types that alarm rules raise, and the name of the JSON fragment in which such an
// alarm describes its rule.
const (
	TypePrefix   = "dormouse_Rule_"  // followed by the rule's name and, for a wildcard path, by _ and the instance ID
	FloodPrefix  = "dormouse_Flood_" // followed by the rule's name
	FragmentName = "dormouse_Rule"
)

// Fragment is the JSON fragment in which an alarm describes the rule that raised it. Raised and Cleared
// are the times of the readings that raised and cleared the alarm.
type Fragment struct {
	Name    string             `json:"name"`
	Path    string             `json:"path,omitempty"`
	Value   *float64           `json:"value,omitempty"` // nil for a silence rule
	Limit   *float64           `json:"limit,omitempty"`
	Worst   string             `json:"worst"`
	Raised  platform.Timestamp `json:"raised"`
	Cleared platform.Timestamp `json:"cleared,omitzero"`
}

// UnavailabilityAlarm is the type of the alarm that the server raises for a silent device without any rule.
const UnavailabilityAlarm = "c8y_UnavailabilityAlarm"

// IsSilence reports whether a rule raised the alarm because the whole device, rather than a single
// resource, stopped reporting.
func IsSilence(a *series.Alarm) bool {
	return strings.HasPrefix(a.Type, TypePrefix) && FieldAt(a.Other, FragmentName) != nil && FieldAt(a.Other, FragmentName+".path") == nil
}

// RaisedAt returns the time of the reading that raised the alarm. For an alarm that no rule raised, it
// returns the time of the alarm's first occurrence.
func RaisedAt(a *series.Alarm) time.Time {
	var f Fragment
	if json.Unmarshal(FieldAt(a.Other, FragmentName), &f) != nil {
		return time.UnixMilli(a.First.Time)
	}
	return f.Raised.Time
}

// Action is the kind of modification that a [Change] makes to an alarm. The modification is forwarded to
// subscribed external systems only if it changes the alarm's status or severity.
type Action uint8

// The actions on an alarm. All actions except Raise have no effect unless the alarm is open.
const (
	Refresh     Action = iota // update only the text and the fragment
	Raise                     // open the alarm or increase its severity, and make it ACTIVE
	Lower                     // decrease the severity, and keep the status
	Acknowledge               // acknowledge the alarm because its rule is shelved
	Clear
)

// Change describes a modification of one alarm that results from evaluating a rule.
type Change struct {
	Action   Action
	Type     string
	Severity series.Severity
	Text     string // the new text; "" keeps the current text
	Fragment Fragment
}

// Apply applies the change to the alarm a. It preserves any fragments that users have added to the
// alarm.
func (c *Change) Apply(now time.Time, a *series.Alarm) {
	switch c.Action {
	case Raise:
		a.Status = series.Active
		a.Severity = c.Severity
	case Lower:
		a.Severity = c.Severity
	case Acknowledge:
		a.Status = series.Acknowledged
	case Clear:
		a.Status = series.Cleared
	}
	others, _ := platform.ParseFragments(a.Other) // a new alarm has no fragments
	fragment, _ := json.Marshal(c.Fragment)       // cannot fail, because the numbers are finite
	a.Type, a.Text, a.Updated, a.Other = c.Type, cmp.Or(c.Text, a.Text), now, others.With(FragmentName, fragment).Append(nil)
}

// shown holds the data that a rule last wrote to its alarm. It is the zero value while the rule has no
// alarm.
type shown struct {
	severity, worst series.Severity
	raised          int64
	value, limit    float64
	carried         bool  // the alarm predates a change of the rule, and stays open while a level is pending
	shelved         int64 // the end of the shelving period that acknowledged the alarm
}

func (t *track) alarmType() string {
	if t.star == 0 {
		return TypePrefix + t.rule
	}
	return TypePrefix + t.rule + "_" + strconv.Itoa(int(t.path.ID(t.star)))
}

// change returns a [Change] that applies the action to the alarm of this rule and resource instance, filled
// in with the alarm's current data. The argument at is the time of clearing in Unix nanoseconds, and is used
// only for the action Clear.
func (t *track) change(action Action, at int64) Change {
	f := Fragment{Name: t.rule, Worst: t.worst.String(), Raised: timestamp(t.raised)}
	if !t.path.IsRoot() {
		f.Path = t.path.String()
	}
	if !t.isSilence {
		f.Value = new(t.value)
		f.Limit = new(t.limit)
	}
	if action == Clear {
		f.Cleared = timestamp(max(at, t.raised))
	}
	return Change{Action: action, Type: t.alarmType(), Severity: t.severity, Fragment: f}
}

func timestamp(nanos int64) platform.Timestamp {
	return platform.Timestamp{Time: time.Unix(0, nanos).UTC()}
}

// updateAlarm raises, updates or clears the rule's alarm so that it has the highest severity that is active in the
// evaluation state p. The argument at is the time of the change, in Unix nanoseconds.
func (f *follower) updateAlarm(p *progress, at int64) {
	level, severity := p.mostSevere(f.r)
	f.carried = f.carried && severity == 0 && !p.isCalm()
	if f.carried {
		level = slices.IndexFunc(p.runs[:], func(x run) bool { return x.count > 0 })
		severity = f.severity
	}
	if severity == 0 && f.severity == 0 {
		return
	}
	if f.r.Hold && severity != 0 { // the level's duration may have elapsed after the last reading
		at = max(at, min(p.runs[level].since+int64(f.r.Levels[level].For), f.Now.UnixNano()))
	}
	before := f.shown
	f.value = p.value
	if severity != 0 && !(f.muted && isMoreSevere(severity, f.severity)) {
		f.limit = f.limits[level].nearest(p.value)
	}
	f.setSeverity(severity, at, before != f.shown, func() string { return f.alarmText(p, level) })
}

// setSeverity records the [Change] that gives the rule's alarm the severity s, by raising, updating or
// clearing the alarm. The severity 0 means no alarm. If hasNews is true, the alarm's text is updated even if
// the severity stays the same.
func (f *follower) setSeverity(s series.Severity, at int64, hasNews bool, text func() string) {
	action := Refresh
	switch {
	case isMoreSevere(s, f.severity) && !f.muted:
		if f.severity == 0 || f.dismissed {
			f.raised = at
			f.worst = 0
			f.dismissed = false
		}
		action = Raise
		f.severity = s
		f.worst = graver(s, f.worst)
	case f.severity == 0:
		f.shown = shown{}
		return
	case s == 0:
		f.Changes = append(f.Changes, f.change(Clear, at))
		f.shown = shown{}
		f.dismissed = false
		return
	case isMoreSevere(f.severity, s):
		action = Lower
		f.severity = s
	case !hasNews:
		return
	}
	c := f.change(action, at)
	c.Text = text()
	if n := len(f.Changes); n > 0 && f.Changes[n-1].Action == Refresh && f.Changes[n-1].Type == c.Type {
		f.Changes = f.Changes[:n-1] // the new change overwrites this refresh anyway
	}
	f.Changes = append(f.Changes, c)
}
