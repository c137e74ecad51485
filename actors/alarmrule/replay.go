package alarmrule

import (
	"math"
	"slices"
	"time"

	"dormouse/codec/lwm2m"
	"dormouse/internal/domain/decoder"
	"dormouse/internal/domain/reading"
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

// LeadIn returns how long before a time, and how many readings before it, a replay must begin to know which levels are
// active at that time.
func (d *Definition) LeadIn() (length time.Duration, readings int) {
	for _, l := range d.Levels {
		length = max(length, time.Duration(l.For))
		readings = max(readings, l.Times-1)
	}
	if d.Measure == OfChange || length > 0 {
		readings++
	}
	return length, readings
}

// CanRaise reports whether the history has enough consecutive readings to activate a level, whatever their values are.
func (d *Definition) CanRaise(history []Value) bool {
	times := map[lwm2m.Path][]int64{}
	for _, v := range history {
		times[v.Path] = append(times[v.Path], v.Order())
	}
	for _, list := range times {
		slices.Sort(list)
		first := 0
		for i, at := range list {
			if i > 0 && d.isGap(at-list[i-1]) {
				first = i
			}
			count := i - first
			if d.Measure != OfChange {
				count++
			}
			isMet := func(l Level) bool { return count >= max(l.Times, 1) && (d.Hold || at-list[first] >= int64(l.For)) }
			if slices.ContainsFunc(d.Levels, isMet) {
				return true
			}
		}
	}
	return false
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
			open[c.Type] = len(alarms)
			alarms = append(alarms, Fragment{})
		}
		alarms[open[c.Type]] = c.Fragment
		if c.Action == Clear {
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
func (replayDevice) LastFields() []decoder.LastValue { return nil }
func (replayDevice) UnderMaintenance() bool          { return false }
func (replayDevice) HasOpenAlarm(string) bool        { return true }
