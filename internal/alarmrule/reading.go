package alarmrule

import (
	"cmp"
	"math"
	"slices"

	"dormouse/codec/lwm2m"
	"dormouse/codec/mapping"
	"dormouse/internal/reading"
)

// Value is what a device has reported of a resource, with what package reading says of it.
type Value struct {
	Path  lwm2m.Path
	Value lwm2m.Value
	reading.Time
	reading.Verdict // zero for a last value
}

// sample is a value as one rule sees it.
type sample struct {
	path   lwm2m.Path
	number float64 // NaN: it is none
	reading.Time
	reading.Verdict
}

// isTimed reports that the device's clock orders it.
func (s *sample) isTimed() bool { return s.Order() != s.Arrival }

var (
	location            = lwm2m.NewPath(6, 0)
	latitude, longitude = location.Child(0), location.Child(1)
)

// Position returns the values by which a device reports a place.
func Position(p Point, t reading.Time) []Value {
	return []Value{{Path: latitude, Value: lwm2m.Float(p.Lat), Time: t}, {Path: longitude, Value: lwm2m.Float(p.Lng), Time: t}}
}

// numberOf returns what a measurement of the value would have, or NaN.
func numberOf(p lwm2m.Path, v lwm2m.Value) float64 {
	if x, ok := mapping.Float(p, v); ok {
		return x
	}
	return none
}

// samples returns what the rule makes of values, by path and then by time. last returns the values before them.
func (r *Rule) samples(values []Value, last func() []Value) (list []sample) {
	for _, v := range values {
		if r.reads(v.Path) {
			list = append(list, sample{v.Path, numberOf(v.Path, v.Value), v.Time, v.Verdict})
		}
	}
	slices.SortStableFunc(list, func(a, b sample) int {
		return cmp.Or(cmp.Compare(a.Order(), b.Order()), cmp.Compare(uint64(a.Stamp-1), uint64(b.Stamp-1))) // no stamp is the newest
	})
	if r.Measure == OfDistance {
		return r.distances(list, last)
	}
	slices.SortStableFunc(list, func(a, b sample) int { return a.path.Compare(b.path) })
	return list
}

// distances joins the coordinates of each time. One that comes alone goes with the other's last value.
// A receiver without a fix says 0, 0, so a single 0 may be half of that.
func (r *Rule) distances(coordinates []sample, last func() []Value) (list []sample) {
	place := [2]float64{none, none}
	for _, v := range last() {
		if r.reads(v.Path) {
			place[v.Path.Resource()] = numberOf(v.Path, v.Value)
		}
	}
	for i := 0; i < len(coordinates); i++ {
		s := coordinates[i]
		place[s.path.Resource()] = s.number
		hasFix := place[0] != 0 && place[1] != 0 && s.Kind != reading.Old
		if i+1 < len(coordinates) && coordinates[i+1].path != s.path && coordinates[i+1].Time == s.Time {
			i++
			place[coordinates[i].path.Resource()] = coordinates[i].number
			hasFix, s.Kind = place != [2]float64{}, min(s.Kind, coordinates[i].Kind)
		}
		if s.path, s.number = location, none; hasFix && !math.IsNaN(place[0]+place[1]) {
			s.number = r.Area.Distance(Point{place[0], place[1]})
		}
		list = append(list, s)
	}
	return list
}

// lastSamples returns the last value of each instance.
func (r *Rule) lastSamples(d Device) []sample {
	values := d.LastValues(r.Source().path.Object())
	list := r.samples(values, func() []Value { return values })
	if r.Measure == OfDistance && len(list) > 1 {
		return list[1:]
	}
	return list
}

// isUnlisted reports that the device lists other instances of the object, and not that of p. Last values outlive their instance.
func isUnlisted(d Subject, p lwm2m.Path) bool {
	instances := Pattern{p, 1}.listedInstances(d.Objects())
	return len(instances) > 0 && !slices.Contains(instances, p.Instance())
}
