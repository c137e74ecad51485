package fleetseries

import (
	"math"
	"math/rand/v2"
	"testing"
	"time"

	"dormouse/codec/ids"
	"dormouse/codec/series"
)

// noisyOutliers returns the outliers of a day on which all sensors follow one curve with the same
// noise. The first sensor is off by fault for one hour.
func noisyOutliers(t *testing.T, seed uint64, sensors int, pauses []time.Duration, fault float64) []farSensor {
	random := rand.New(rand.NewPCG(seed, 0))
	from := time.Unix(1_800_000_000+random.Int64N(86400), 0)
	edges, _, _ := cutRange(&Query{From: from, To: from.Add(24 * time.Hour), Interval: series.Interval{Count: 15, Unit: 'm'}})
	faultAt := from.Add(time.Duration(random.Int64N(int64(23 * time.Hour))))
	request, part := &Request{Edges: edges}, &Part{}
	for i := range sensors {
		track, pause := NewTrack(request, part, SensorID{Device: ids.Object(i + 1)}, ""), pauses[(i+int(seed))%len(pauses)]
		for at := from.Add(time.Duration(random.Int64N(int64(pause)))); at.UnixMilli() < edges.To(); at = at.Add(pause) {
			value := 20 + 3*math.Sin(float64(at.Unix())/14000) + random.NormFloat64()/2
			if i == 0 && !at.Before(faultAt) && at.Sub(faultAt) < time.Hour {
				value += fault
			}
			if err := track.Add(at.UnixMilli(), series.Int(int64(100*value))); err != nil {
				t.Fatal(err)
			}
		}
		if err := track.Close(); err != nil {
			t.Fatal(err)
		}
	}
	all, _ := findOutliers(part.Bands[NoUnit].Profiles, edges.periods())
	return all
}

func TestNoiseIsNoOutlierAndAFaultIs(t *testing.T) {
	const days = 40
	for name, fleet := range map[string]struct {
		sensors int
		pauses  []time.Duration
		fault   float64 // 0 if a fault of an hour may fall between two values
	}{
		"mixed pauses":   {68, []time.Duration{10 * time.Minute, 15 * time.Minute, time.Hour}, 8},
		"few and hourly": {9, []time.Duration{time.Hour}, 12},
		"some sleepers":  {20, []time.Duration{5 * time.Minute, 5 * time.Minute, 5 * time.Minute, 6 * time.Hour}, 0},
		"daily":          {100, []time.Duration{24 * time.Hour}, 0},
	} {
		falseAlarms, missed := 0, 0
		for seed := range uint64(days) {
			falseAlarms += len(noisyOutliers(t, seed, fleet.sensors, fleet.pauses, 0))
			if fleet.fault == 0 {
				continue
			}
			if all := noisyOutliers(t, seed, fleet.sensors, fleet.pauses, fleet.fault); len(all) == 0 || all[0].Device != 1 {
				missed++
			}
		}
		if falseAlarms > 1 || missed > 0 {
			t.Errorf("%s: on %d days, %d healthy sensors are named and %d faults missed", name, days, falseAlarms, missed)
		}
	}
}
