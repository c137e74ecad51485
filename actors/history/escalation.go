package history

import (
	"cmp"
	"slices"

	"dormouse/codec/series"
)

// noteSeverity compares an open alarm's previous and new versions, and records an escalation if the alarm has become
// more severe. [Recorder.TakeEscalations] returns the recorded escalations.
func (r *Recorder) noteSeverity(old, a *series.Alarm) {
	covers := func(other *series.Alarm) bool { return other.Type == a.Type && other.Severity <= a.Severity }
	if a.Status != series.Cleared && a.Severity >= series.Critical && a.Severity < old.Severity && !slices.ContainsFunc(r.escalated, covers) {
		r.escalated = append(r.escalated, new(*a))
	}
}

// TakeEscalations returns the open alarms that were raised again or changed with a higher severity since the last call,
// most severe first. The stored alarms may not show this, because [Recorder.Raise] keeps the severity of an open
// alarm.
func (r *Recorder) TakeEscalations() (list []*series.Alarm) {
	list = r.escalated
	r.escalated = nil
	slices.SortStableFunc(list, func(a, b *series.Alarm) int { return cmp.Compare(a.Severity, b.Severity) })
	return list
}

// noteOpened records a newly opened alarm for TakeOpened. Only the newest alarm of each type and
// severity is kept.
func (r *Recorder) noteOpened(a series.Alarm) {
	r.opened = slices.DeleteFunc(r.opened, func(other series.Alarm) bool { return other.Type == a.Type && other.Severity == a.Severity })
	r.opened = append(r.opened[len(r.opened)/MaxAlarms:], a)
}

// TakeOpened returns the alarms that have been opened since the last call. Some may already have been
// cleared by the same message that opened them.
func (r *Recorder) TakeOpened() (list []series.Alarm) {
	list = r.opened
	r.opened = nil
	return list
}
