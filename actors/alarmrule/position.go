package alarmrule

import (
	"cmp"
	"math"
	"slices"
	"sort"
	"time"

	"dormouse/codec/lwm2m"
	"dormouse/internal/domain/reading"
)

var (
	location            = lwm2m.NewPath(6, 0)
	latitude, longitude = location.Child(0), location.Child(1)
	fixRadius           = location.Child(3) // the uncertainty of a fix, in metres
)

// Position returns the latitude and longitude values of the Location object (/6/0) with which a device
// would report the point p at the time t.
func Position(p Point, t reading.Time) []Value {
	return []Value{{Path: latitude, Value: lwm2m.Float(p.Lat), Time: t}, {Path: longitude, Value: lwm2m.Float(p.Lng), Time: t}}
}

// distances turns latitude and longitude samples into distances from the alarm rule's geofence. Coordinates
// with the same time form one position. A coordinate that arrives alone is paired with the last known value
// of the other coordinate.
//
// Such an improvised pair gives no distance if either coordinate is 0. A GPS receiver without a fix reports
// 0, 0, and the 0 may be one half of that report.
func (r *Rule) distances(coordinates []sample, last []Value) (list []sample) {
	place := [2]float64{none, none}
	for _, v := range last {
		if r.reads(v.Path) {
			place[v.Path.Resource()] = numberOf(v.Path, v.Value)
		}
	}
	for i := 0; i < len(coordinates); i++ {
		s := coordinates[i]
		place[s.path.Resource()] = s.number
		s.half = s.path
		hasFix := place[0] != 0 && place[1] != 0 && s.Kind != reading.Old
		if i+1 < len(coordinates) && coordinates[i+1].path != s.path && coordinates[i+1].Time == s.Time {
			i++
			place[coordinates[i].path.Resource()] = coordinates[i].number
			hasFix = place != [2]float64{}
			s.Kind = min(s.Kind, coordinates[i].Kind)
			s.half = lwm2m.Path{}
		}
		s.path = location
		s.number = none
		if hasFix && !math.IsNaN(place[0]+place[1]) {
			s.number = r.Area.Distance(Point{place[0], place[1]})
		}
		list = append(list, s)
	}
	return list
}

// withUncertainties sets the uncertainty of each position from the accuracy radius (/6/0/3) that the device
// reports. It uses the newest radius at or before the position's time, taken from the last known values or
// from the message.
//
// A radius that is more than pairWait older than the position belongs to an earlier fix and is ignored.
// Otherwise one large radius, never updated, would make all later positions too uncertain to evaluate.
func withUncertainties(positions []sample, last, message []Value) []sample {
	var radii []Value
	for _, values := range [...][]Value{last, message} {
		for _, v := range values {
			if v.Path == fixRadius {
				radii = append(radii, v)
			}
		}
	}
	slices.SortStableFunc(radii, func(a, b Value) int { return cmp.Compare(a.Order(), b.Order()) })
	for i := range positions {
		s := &positions[i]
		n := sort.Search(len(radii), func(k int) bool { return radii[k].Order() > s.Order() })
		if n == 0 || s.Order()-radii[n-1].Order() > pairWait {
			continue
		}
		if metres := numberOf(fixRadius, radii[n-1].Value); metres > 0 {
			s.uncertainty = metres
		}
	}
	return positions
}

// pairWait is how long, in nanoseconds, a geofence rule waits for the longitude after a latitude has arrived
// alone, or the reverse. Pairing a new coordinate with the old value of the other would give a position where
// the device has never been.
const pairWait = int64(5 * time.Second)

// holdBackLoneCoordinate handles devices that send latitude and longitude in separate messages. If the last sample of a
// message is a lone coordinate, holdBackLoneCoordinate removes it, so that the rule waits up to pairWait for the other
// coordinate. A lone coordinate that completes a position is not removed. It returns the samples to evaluate
// now.
func (f *follower) holdBackLoneCoordinate(all []sample) []sample {
	if all[0].half == f.half && !f.half.IsRoot() { // the same coordinate arrived again, so the other one has not changed
		f.evaluateLoneCoordinate()
	}
	s := all[len(all)-1]
	completes := len(all) == 1 && (!f.half.IsRoot() || math.IsNaN(f.last.number))
	switch {
	case s.Kind == reading.Old:
	case s.half.IsRoot() || completes:
		f.half = lwm2m.Path{}
		f.halfUntil = 0
	default:
		f.half = s.half
		f.halfUntil = f.Now.UnixNano() + pairWait
		return all[:len(all)-1]
	}
	return all
}

// evaluateLoneCoordinate ends the wait for the missing coordinate after a latitude or longitude has arrived alone. It
// evaluates the geofence rule for the position given by the last known values.
func (f *follower) evaluateLoneCoordinate() {
	f.half = (lwm2m.Path{})
	f.halfUntil = 0
	if !math.IsNaN(f.last.number) {
		f.takeSample(f.last)
	}
}

// withoutHalves cleans up the position history of a device that reports latitude and longitude separately. It
// removes the false positions at which only one of the two had been updated yet. A position is false if it
// differs from the previous one in only one coordinate, and the other coordinate changes within pairWait.
func withoutHalves(history []Value) (kept []Value) {
	moved := func(i int) byte { // returns one bit for each coordinate that changed
		return flags(history[i-2].Value != history[i].Value, history[i-1].Value != history[i+1].Value)
	}
	for i := 0; i+1 < len(history); i += 2 {
		if i > 0 && i+3 < len(history) && history[i+2].Arrival-history[i].Arrival < pairWait && moved(i)*moved(i+2) == 1*2 {
			i += 2
		}
		kept = append(kept, history[i], history[i+1])
	}
	return kept
}
