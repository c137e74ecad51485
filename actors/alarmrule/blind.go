package alarmrule

import (
	"fmt"
	"math"
	"slices"
	"time"

	"dormouse/codec/lwm2m"
)

// Blindness is the reason why a rule cannot be evaluated for a device. It is empty if the rule can be
// evaluated.
type Blindness string

// The reasons why a rule cannot be evaluated. Rule.Explain describes each of them.
const (
	NeverSeen        Blindness = "neverSeen"
	NoObject         Blindness = "noObject"
	NoValue          Blindness = "noValue"
	NoNumber         Blindness = "noNumber"
	OtherUnit        Blindness = "otherUnit"
	Stale            Blindness = "stale"
	NoLimit          Blindness = "noLimit"
	NoRhythm         Blindness = "noRhythm"
	TooManyInstances Blindness = "tooManyInstances"
	ClockBehind      Blindness = "clockBehind"
	ClockStopped     Blindness = "clockStopped"
)

// staleGaps is the age, in multiples of the device's usual check-in interval, at which the last value
// of an unobserved resource becomes stale.
const staleGaps = 3

// BlindFor checks whether the alarm rule can be evaluated for a device that it applies to. If not, it returns
// the reason and the path concerned. Otherwise the reason is empty. A reason is returned even if only one of
// several instances cannot be evaluated.
func (r *Rule) BlindFor(d Device, now time.Time, isObserved func(lwm2m.Path) bool) (Blindness, lwm2m.Path) {
	facts := d.Rhythm()
	source := r.Source()
	switch _, lacking := r.limitsFor(d); {
	case facts.Last.IsZero():
		return NeverSeen, source.path
	case !r.hasObject(d):
		return NoObject, source.path
	case lacking != "":
		return NoLimit, source.path
	case r.Measure == OfSilence && !slices.ContainsFunc(r.Levels, func(l Level) bool { return l.silenceLimit(&facts) > 0 }):
		return NoRhythm, source.path
	case source.IsZero(), r.Measure == OfSilence && len(r.awaited(d)) > 0:
		return "", source.path
	}
	last := r.lastSamples(d)
	isLeftOver := func(s sample) bool { return isUnlisted(d, s.path) }
	if countLeading(last, isLeftOver) < len(last) {
		last = slices.DeleteFunc(last, isLeftOver)
	}
	switch {
	case len(last) == 0:
		return NoValue, source.path
	case len(last) > MaxInstances:
		return TooManyInstances, source.path
	}
	values := d.LastValues(last[0].path.Object())
	for _, s := range last {
		if r.Measure == OfDistance {
			s.path = latitude
		}
		var stored Value
		if i := slices.IndexFunc(values, func(v Value) bool { return v.Path == s.path }); i >= 0 {
			stored = values[i]
		}
		switch limit := (&Level{Times: staleGaps}).silenceLimit(&facts); {
		case stored.IsDisputed && r.Measure != OfSilence:
			return ClockBehind, s.path
		case stored.HasStoppedClock && r.needsRunningClock():
			return ClockStopped, s.path
		case s.hasOtherUnit:
			return OtherUnit, s.path
		case math.IsNaN(s.number):
			return NoNumber, s.path
		case limit > 0 && now.After(silenceDeadline(&facts, time.Unix(0, s.Arrival), limit)) && (!isObserved(s.path) || r.isLeftOut(d, s)):
			return Stale, s.path
		}
	}
	return "", source.path
}

// needsRunningClock reports whether the rule measures the time between the timestamps of a resource's readings.
func (r *Rule) needsRunningClock() bool {
	if r.Field != "" || r.Measure == OfSilence {
		return false
	}
	return r.Measure == OfChange || !r.Hold && slices.ContainsFunc(r.Levels, func(l Level) bool { return l.For > 0 })
}

// Explain returns a sentence that tells the user why the alarm rule cannot be evaluated for a device. The
// reason b and the path p are the results of [Rule.BlindFor].
func (r *Rule) Explain(b Blindness, p lwm2m.Path, d Subject) string {
	switch b {
	case NeverSeen:
		return "The device has never registered."
	case NoObject:
		return fmt.Sprintf("The device's registration does not list object %d.", p.Object())
	case NoLimit:
		_, field := r.limitsFor(d)
		return "The rule reads its threshold from the field " + field + ", but the device's managed object has no number in that field."
	case NoRhythm:
		return "The device has no registration lifetime, and its usual check-in interval is not known yet."
	case TooManyInstances:
		return fmt.Sprintf("The device has more than %d matching instances, which is the most that a rule can track at a time.", MaxInstances)
	case Stale:
		return fmt.Sprintf("The last value of %s is older than %d times the device's usual check-in interval.", r.source(p.String()), staleGaps)
	case ClockBehind:
		return fmt.Sprintf("The device's latest reading of %s is dated before its last known value. Either the device is uploading old readings, or its clock is wrong and must be set.", p)
	case ClockStopped:
		return fmt.Sprintf("The timestamp of %s does not advance, so the rule cannot measure time. Set the device's clock.", p)
	case OtherUnit:
		return fmt.Sprintf("The device reports %s in a unit that cannot be converted to the unit of the rule's limits.", p)
	case NoNumber:
		if r.Measure == OfDistance {
			return "The device has not reported a valid position."
		}
		return fmt.Sprintf("The last value of %s is not a number, or is a placeholder that means that the device has no reading.", r.source(p.String()))
	}
	return fmt.Sprintf("The device has not reported a value for %s.", r.source(r.Source().String()))
}
