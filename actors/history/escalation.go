package history

import "dormouse/codec/series"

// noteSeverity remembers an open alarm that is raised again, or changed, with a graver severity.
func (r *Recorder) noteSeverity(old, a *series.Alarm) {
	isGraver := func(than *series.Alarm) bool { return a.Severity < than.Severity }
	if a.Status != series.Cleared && a.Severity >= series.Critical && isGraver(old) && (r.escalated == nil || isGraver(r.escalated)) {
		r.escalated = new(*a)
	}
}

// TakeEscalated returns the gravest of those alarms since the last call, nil for none. The records
// do not show it, because Raise keeps the old severity.
func (r *Recorder) TakeEscalated() (a *series.Alarm) {
	a, r.escalated = r.escalated, nil
	return a
}
