package history

import (
	"errors"
	"time"

	"dormouse/actors/alarmrule"
	"dormouse/codec/series"
	"dormouse/codec/wire"
)

// ErrOfRule is returned on an attempt to reopen a cleared alarm that an alarm rule raised. The rule
// would never clear the reopened alarm.
var ErrOfRule = errors.New("this alarm can only be raised again by its alarm rule")

// ApplyRule raises, updates or clears an alarm as an alarm rule has decided, and writes the result to b. It never
// increments the alarm's count. Subscribers are told only when the alarm is raised or its status or severity changes.
func (r *Recorder) ApplyRule(now time.Time, c *alarmrule.Change, b *wire.Batch) error {
	open, err := r.Alarm(c.Type)
	switch {
	case err != nil, open == nil && c.Action != alarmrule.Raise:
		return err
	case open == nil:
		a := series.Alarm{Report: series.Report{Created: now}}
		c.Apply(now, &a)
		_, _, err = r.raise(now, false, &a, nil, MaxAlarms, b)
		return err
	}
	changed := *open
	c.Apply(now, &changed)
	if c.Action == alarmrule.Raise || c.Action == alarmrule.Lower {
		r.log.RememberOccurrence(&changed)
	}
	if c.Action != alarmrule.Raise && changed.Status == open.Status && changed.Severity == open.Severity {
		if !open.Announced.HasSeverity(open.Severity) { // the state in which it was raised
			r.log.RememberState(&changed, open.State())
		}
		defer r.LogAs(r.log)
		r.LogAs(nil)
	} else if changed.Status != series.Cleared { // later, this state cannot be told from those that were not logged
		r.log.RememberAnnounced(&changed, changed.State())
	}
	_, err = r.Change(c.Type, func(a *series.Alarm) { *a = changed }, b)
	return err
}
