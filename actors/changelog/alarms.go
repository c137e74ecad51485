package changelog

import (
	"bytes"
	"cmp"
	"slices"
	"time"

	"dormouse/codec/ids"
	"dormouse/codec/series"
	"dormouse/codec/wire"
	"dormouse/internal/domain/devicetype"
)

// Every reader of the change log that has received an alarm must also receive the alarm's end. Readers
// keep no list of the alarms that they have delivered, so the alarm itself stores its earlier states
// and parents (series.Announced), and the change that ends the alarm includes them. An alarm ends when
// it is cleared, or when it is deleted while it is open.

// These constants limit how much history an open alarm stores about its earlier states and its device's
// earlier parents (docs/bounds.md). The history lets the alarm's end reach every subscriber that received the
// alarm.
const (
	maxAnnouncedState   = 2048 // total bytes of the text and the additional JSON fields of one state
	maxAnnouncedParents = 32
)

// MaxAnnouncedStates limits the history of earlier states (severity, count, text and additional fields) that
// an open alarm stores. Beyond the limit, a state is added only if its severity is not in the history yet.
// Readers of the change log must therefore assume that a history of this length is incomplete.
const MaxAnnouncedStates = 8

// RememberState adds the state that the open alarm a had before an update to the alarm's history
// (a.Announced), if the update changed that state. The history lets the alarm's end reach subscribers whose
// filter matched only an earlier state.
func (s *Subject) RememberState(a *series.Alarm, before series.AlarmState) {
	if before.Count != a.Count || !isAlike(before, a.State()) {
		s.RememberAnnounced(a, before)
	}
}

// RememberAnnounced adds a state that subscribers may have received to the history of the open alarm a
// (a.Announced). It does nothing if the history already has the same state, ignoring the occurrence count. If
// the state exceeds maxAnnouncedState bytes, only its severity and count are stored.
func (s *Subject) RememberAnnounced(a *series.Alarm, state series.AlarmState) {
	if len(state.Text)+len(state.Other) > maxAnnouncedState {
		state.Text = ""
		state.Other = nil
	}
	states := a.Announced.States
	isKnown := slices.ContainsFunc(states, func(old series.AlarmState) bool { return isAlike(old, state) })
	hasRoom := len(states) < MaxAnnouncedStates || !a.Announced.HasSeverity(state.Severity)
	if !isKnown && hasRoom && s.Wants(Alarms) {
		a.Announced.States = append(slices.Clip(states), state)
	}
}

func isAlike(a, b series.AlarmState) bool {
	return a.Severity == b.Severity && a.Text == b.Text && bytes.Equal(a.Other, b.Other)
}

// RememberParents adds the current parents of an open alarm's device to the alarm's history (a.Announced), up
// to maxAnnouncedParents in total. Subscribers of those parents then receive the alarm's end even if the
// device has been moved.
func (s *Subject) RememberParents(a *series.Alarm) {
	if s.Wants(Alarms) {
		all := union(a.Announced.Parents, s.readParents())
		a.Announced.Parents = all[:min(len(all), maxAnnouncedParents)]
	}
}

// RememberArrival notes in the new alarm a that it stems from data which arrived earlier.
func (s *Subject) RememberArrival(a *series.Alarm) { a.Recurred = s.datedArrival() }

// RememberOccurrence notes in the open alarm a that it has occurred again. The alarm then belongs to the readers that
// selected its device when the latest of its occurrences arrived.
func (s *Subject) RememberOccurrence(a *series.Alarm) {
	if s.keepsFormerFacts() && !s.IsOvertaken(a) {
		a.Recurred = cmp.Or(s.Arrival, s.Time)
	}
}

// IsOvertaken reports whether the open alarm a has occurred since the subject's data arrived. The alarm may then belong to
// other readers than that data.
func (s *Subject) IsOvertaken(a *series.Alarm) bool {
	arrival := s.datedArrival()
	return !arrival.IsZero() && arrival.UnixMilli() < LastOccurrence(a).UnixMilli()
}

// LastOccurrence returns the server's time of an alarm's latest known occurrence.
func LastOccurrence(a *series.Alarm) time.Time {
	if a.Recurred.IsZero() {
		return a.Created
	}
	return a.Recurred
}

// union returns the IDs of the first list, followed by those IDs of the second list that the first does not
// contain. It modifies neither argument.
func union(all, more []ids.Object) []ids.Object {
	for _, o := range more {
		if !slices.Contains(all, o) {
			all = append(slices.Clip(all), o)
		}
	}
	return all
}

// LogAlarm appends the creation, update or deletion of an alarm to the change log. The argument a is the
// alarm after the action or, for a deletion, before it. The entry for the deletion of an open alarm also
// contains the whole alarm, with the status Cleared.
func (s *Subject) LogAlarm(b *wire.Batch, action Action, a *series.Alarm) {
	if !s.Wants(Alarms) {
		return
	}
	var body []byte
	shown, parents := *a, s.readParents()
	if action == Deleted {
		deletion := Deletion{ID: a.First.ID(), Type: a.Type}
		if a.Status == series.Cleared {
			s.logDatedDeletion(b, Alarms, deletion, LastOccurrence(a))
			return
		}
		body = deletion.append(nil)
		shown.Status = series.Cleared
		shown.Updated = s.Time
	}
	shown.Text, shown.Other = s.blankAlarm(a.Type, a.State())
	shown.Announced = (series.Announced{})
	if shown.Status == series.Cleared {
		parents = union(parents, a.Announced.Parents)
		for _, state := range a.Announced.States {
			state.Text, state.Other = s.blankAlarm(a.Type, state)
			shown.Announced.States = append(shown.Announced.States, state)
		}
	}
	s.appendChange(b, Change{Kind: Alarms, Action: action, Body: shown.Append(wire.AppendText(body, s.sourceName())), Parents: parents})
}

// blankAlarm returns the text and the additional JSON fields of an alarm state, with secrets redacted.
func (s *Subject) blankAlarm(alarmType string, state series.AlarmState) (text string, other []byte) {
	return BlankURLs(devicetype.BlankAlarmText(alarmType, state.Text, s.Model)), BlankURLsOfJSON(state.Other)
}

// ParseAlarm decodes a change log entry that [Subject.LogAlarm] wrote, and returns the name of the alarm's
// device and the alarm. Some deletion entries hold only the alarm's ID and type. For those, the returned
// alarm is nil; use [ParseDeletion] instead.
func ParseAlarm(c *Change) (name string, a *series.Alarm, err error) {
	f := wire.NewFields(c.Body)
	if c.Action == Deleted {
		readDeletion(&f)
		if f.Len() == 0 {
			return "", nil, f.Err()
		}
	}
	name = f.Text()
	_, a, _, err = series.ParseReport(series.Key{Device: c.Device}, f.Rest())
	if err == nil && a == nil {
		err = series.ErrRecord
	}
	return name, a, cmp.Or(err, f.Err())
}
