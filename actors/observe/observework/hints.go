package observework

import (
	"slices"
	"time"

	"dormouse/actors/observe"
)

// PredatesRestart reports whether an observation was last confirmed before this node started serving the shard.
func (w Work) PredatesRestart() bool {
	serving := w.host.Status().Serving
	return slices.ContainsFunc(w.marks(), func(m observe.Mark) bool { return !m.At.IsZero() && m.At.Before(serving) })
}

// NoteHint applies a hint to the observations of a registered device that were last confirmed before the given time.
func (w Work) NoteHint(now time.Time, hint observe.RenewalHint, before time.Time) {
	facts := w.renewalFacts(now)
	marks := w.marks()
	for i := range marks {
		if m := &marks[i]; (!m.At.IsZero() || m.Renewal.IsRenewing()) && m.At.Before(before) {
			facts.Confirmed = m.At
			m.Renewal.NoteHint(hint, &facts)
			w.host.MarksChanged()
		}
	}
}

// DoubtMarks makes the observations of a registered device from a backup quiet, so that they are renewed when the device
// is next heard.
func DoubtMarks(now time.Time, marks []observe.Mark) {
	for i := range marks {
		if m := &marks[i]; isConfirmed(now, m) {
			m.Renewal.NoteHint(observe.OutageHint, &observe.RenewalFacts{Now: now})
		}
	}
}
