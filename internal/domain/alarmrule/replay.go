package alarmrule

import (
	"math"
	"time"

	"dormouse/internal/domain/decoded"
	"dormouse/internal/reading"
)

// Replay previews an alarm rule: it returns the alarms that the rule would have raised for a device's
// historical values, up to the given end time. It may modify history.
//
// For a rule that detects silence, Replay returns the alarms that are due at the end time. Unlike live
// evaluation, it does not first wait to see whether the silence is part of a mass outage.
func (r *Rule) Replay(d Device, history []Value, end time.Time) (alarms []Fragment) {
	j := Judge{Device: d, State: new(State), Now: end, FloodsKnown: end}
	if r.Measure == OfDistance {
		history = withoutHalves(history)
	}
	if r.Measure != OfSilence {
		for i := range history { // give every value a timestamp, so that duplicates count only once
			history[i].Time = reading.Time{Stamp: history[i].Order(), Arrival: math.MaxInt64}
		}
		j.Device = replayDevice{d}
		j.Readings(r, history)
	}
	j.Review(r)
	return alarmsOf(j.Changes)
}

// RaisedByLastValues returns the alarms that the device's last known values would raise as soon as the
// rule is saved.
func (r *Rule) RaisedByLastValues(d Device, now time.Time) []Fragment {
	j := Judge{Device: d, State: new(State), Now: now}
	j.Review(r)
	return alarmsOf(j.Changes)
}

// alarmsOf returns one [Fragment] for each alarm that the changes raise, describing that alarm as it is after
// its last change.
func alarmsOf(changes []Change) (alarms []Fragment) {
	open := map[string]int{}
	for _, c := range changes {
		if _, found := open[c.Type]; !found {
			open[c.Type], alarms = len(alarms), append(alarms, Fragment{})
		}
		if alarms[open[c.Type]] = c.Fragment; c.Action == Clear {
			delete(open, c.Type)
		}
	}
	return alarms
}

// replayDevice wraps a [Device] to hide its current state while an alarm rule is previewed on historical
// values. It hides the last known values and the maintenance status, and pretends that no user ever clears an
// alarm.
type replayDevice struct{ Device }

func (replayDevice) LastValues(uint16) []Value       { return nil }
func (replayDevice) LastFields() []decoded.LastValue { return nil }
func (replayDevice) UnderMaintenance() bool          { return false }
func (replayDevice) HasOpenAlarm(string) bool        { return true }
