package alarmrule

import (
	"cmp"
	"slices"

	"dormouse/codec/lwm2m"
	"dormouse/internal/domain/devicetype"
	"dormouse/internal/domain/reading"
)

// Value is a resource value that a device has reported, together with its time and its classification by
// package reading, which tells new values from old ones.
type Value struct {
	Path  lwm2m.Path
	Value lwm2m.Value
	Unit  lwm2m.Unit // the unit in which the device has stated the value, or 0
	reading.Time
	reading.Verdict      // zero for a stored last known value
	AfterGap        bool // preceding readings are missing, so no change is computed and no run continues

	// The following fields are set only for a stored last known value, and only Rule.BlindFor reads them.
	IsDisputed      bool // the device's latest reading of the resource was dated before this value
	HasStoppedClock bool // the value has the timestamp of a clock that stands still
}

// sample is a Value converted to the number that one rule evaluates.
type sample struct {
	path   lwm2m.Path
	number float64 // NaN if the value is not a number
	reading.Time
	reading.Verdict
	afterGap    bool
	uncertainty float64    // the accuracy of a position, in metres; 0 if the device reports none
	half        lwm2m.Path // the path of a coordinate that arrived unpaired; otherwise the root path

	isConverted  bool // number has been converted to the unit of the limits
	hasOtherUnit bool // number is NaN, because the value cannot be converted to that unit
}

// isTimed reports whether the sample is ordered by the device's timestamp rather than by its arrival
// time.
func (s *sample) isTimed() bool { return s.Order() != s.Arrival }

// numberOf returns the number that a measurement would record for the value v at path p, or NaN if the
// value is not numeric.
func numberOf(p lwm2m.Path, v lwm2m.Value) float64 {
	if x, ok := devicetype.Float(p, v); ok {
		return x
	}
	return none
}

// samples extracts the numbers that the alarm rule evaluates from the given values, sorted by path and then
// by time. The callback last returns the values that the device reported earlier, and is called only for
// geofence (distance) rules.
func (r *Rule) samples(values []Value, last func() []Value) (list []sample) {
	for _, v := range values {
		if r.reads(v.Path) {
			list = append(list, sample{path: v.Path, number: numberOf(v.Path, v.Value), Time: v.Time, Verdict: v.Verdict, afterGap: v.AfterGap})
			r.convert(&list[len(list)-1], v.Unit)
		}
	}
	slices.SortStableFunc(list, func(a, b sample) int {
		return cmp.Or(cmp.Compare(a.Order(), b.Order()), cmp.Compare(uint64(a.Stamp-1), uint64(b.Stamp-1))) // a sample without a timestamp sorts last
	})
	if r.Measure == OfDistance {
		before := last()
		return withUncertainties(r.distances(list, before), before, values)
	}
	slices.SortStableFunc(list, func(a, b sample) int { return a.path.Compare(b.path) })
	return list
}

// lastSamples returns a sample with the last known value of each instance that the rule reads on the
// device.
func (r *Rule) lastSamples(d Device) []sample {
	values := r.withSensorUnits(r.lastValues(d))
	list := r.samples(values, func() []Value { return values })
	if r.Measure == OfDistance && len(list) > 1 {
		return list[1:]
	}
	return list
}

// isUnlisted reports whether the device's object list has instances of the object of p, but not the
// instance of p. The check is needed because last known values remain stored after their instance is
// gone.
func isUnlisted(d Subject, p lwm2m.Path) bool {
	instances := Pattern{p, 1}.listedInstances(d.Objects())
	return len(instances) > 0 && !slices.Contains(instances, p.Instance())
}
