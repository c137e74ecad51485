package metering

import (
	"slices"
	"testing"
	"time"

	"dormouse/codec/series"
)

// hours returns the hours from first to last, in steps of the given length.
func hours(first, last, step float64) (list []float64) {
	for hour := first; hour <= last; hour += step {
		list = append(list, hour)
	}
	return list
}

// Each meter uses 10 litres an hour. The two days of the range are the hours 0 to 48.
func TestReadingsMustReachBothEnds(t *testing.T) {
	byDefault := Rules{Kind: Total, Tolerance: Day, ByOwnInterval: true}
	tolerant := Rules{Kind: Total, Tolerance: 8 * Day}
	hourly := Rules{Kind: Interval, Interval: time.Hour}
	var daytime []float64
	for _, midnight := range hours(-96, 48, 24) {
		daytime = append(daytime, hours(midnight+6, midnight+20, 1)...)
	}
	outage := slices.Concat(hours(-96, 8, 1), hours(30, 72, 1))
	for _, c := range []struct {
		name      string
		rules     Rules
		hours     []float64
		want      string
		isAwaited bool
	}{
		{"all readings", byDefault, hours(-96, 48, 1), "240, 240", false},
		{"readings at half past", byDefault, hours(-96.5, 47.5, 1), "240, 240", false},
		{"a daily reading", byDefault, hours(-90, 30, 24), "240, 240", false},
		{"an upload at 06:00", byDefault, hours(-96, 30, 1), "240, 60 gap", true},
		{"an upload at 06:00 with a tolerance", tolerant, hours(-96, 30, 1), "240, 60 gap", true},
		{"a shortened interval", byDefault, slices.Concat(hours(-96, 24, 24), hours(25, 30, 1)), "240, 60 gap", true},
		{"an interval that was just shortened", tolerant, slices.Concat(hours(-96, 24, 24), []float64{25}), "240, 10 gap", true},
		{"a shortened interval, uploaded", byDefault, slices.Concat(hours(-96, 24, 24), hours(25, 54, 1)), "240, 240", false},
		{"a repeated daily reading", byDefault, slices.Concat(hours(-90, 30, 24), []float64{30.01}), "240, 240", false},
		{"only midnight is still to come", byDefault, hours(-96, 47, 1), "240, 230 gap", true},
		{"a late reading", byDefault, slices.Concat(hours(-96, 23, 1), hours(24.25, 48, 1), []float64{48}), "230, 250", false},
		{"an outage", byDefault, outage, "80 gap, 180+220 gap", false},
		{"an outage with a tolerance", tolerant, outage, "80, 400", false},
		{"a pause in every night", byDefault, daytime, "240, 240", false},
		{"a meter that has been silent for days", byDefault, hours(-96, -30, 1), "missing, missing", false},
		{"interval readings up to 06:00", hourly, hours(1, 30, 1), "240, 60 gap", true},
		{"a repeat and a loss", hourly, slices.Concat(hours(1, 3, 1), []float64{3.01}, hours(4, 14, 1), hours(16, 48, 1)), "240 gap, 240", false},
		{"a repeat after midnight", hourly, slices.Concat(hours(1, 24, 1), []float64{24.01}, hours(26, 48, 1)), "240, 240 gap", false},
	} {
		start := StartOfDay(2026, 10, 10, time.UTC)
		m := newMeter(planOf(c.rules, ByDay, start, 2, longAfter))
		for _, hour := range c.hours {
			litres := int64(10)
			if c.rules.Kind == Total {
				litres = int64(50000 + 10*hour)
			}
			m.add(start.UnixMilli()+int64(hour*3600_000), series.Int(litres))
		}
		results := m.Results()
		if describe(results...) != c.want || results[1].Awaited != c.isAwaited {
			t.Errorf("%s: %s, awaited %v; want %s, %v", c.name, describe(results...), results[1].Awaited, c.want, c.isAwaited)
		}
	}
}

func TestSumOfRunningTotalsIsImplausible(t *testing.T) {
	start := StartOfDay(2026, 10, 10, time.UTC)
	m := newMeter(planOf(Rules{Kind: Interval, Interval: time.Hour}, ByDay, start, 1, longAfter))
	for hour := int64(1); hour <= 24; hour++ {
		m.add(start.UnixMilli()+hour*3600_000, series.Int(5000+10*hour))
	}
	got := describe(m.Results()...)
	if got != "123000 implausible" {
		t.Errorf("the day has %s", got)
	}
}
