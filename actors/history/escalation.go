package history

import (
	"cmp"
	"slices"

	"dormouse/codec/series"
)

// noteSeverity remembers an open alarm that is raised again, or changed, with a graver severity.
func (r *Recorder) noteSeverity(old, a *series.Alarm) {
	covers := func(other *series.Alarm) bool { return other.Type == a.Type && other.Severity <= a.Severity }
	if a.Status != series.Cleared && a.Severity >= series.Critical && a.Severity < old.Severity && !slices.ContainsFunc(r.escalated, covers) {
		r.escalated = append(r.escalated, new(*a))
	}
}

// TakeEscalations returns those alarms since the last call, the gravest first. The records do not
// show them, because Raise keeps the old severity.
func (r *Recorder) TakeEscalations() (list []*series.Alarm) {
	list, r.escalated = r.escalated, nil
	slices.SortStableFunc(list, func(a, b *series.Alarm) int { return cmp.Compare(a.Severity, b.Severity) })
	return list
}

// TakeEscalated returns the first of TakeEscalations, nil for none.
func (r *Recorder) TakeEscalated() *series.Alarm { return append(r.TakeEscalations(), nil)[0] }

// noteOpened remembers the newest alarm that was opened, of each type and severity.
func (r *Recorder) noteOpened(a series.Alarm) {
	r.opened = slices.DeleteFunc(r.opened, func(other series.Alarm) bool { return other.Type == a.Type && other.Severity == a.Severity })
	r.opened = append(r.opened[len(r.opened)/MaxAlarms:], a)
}

// TakeOpened returns those alarms since the last call. The message that has opened one may have cleared it too.
func (r *Recorder) TakeOpened() (list []series.Alarm) {
	list, r.opened = r.opened, nil
	return list
}
