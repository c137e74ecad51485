package metering

import (
	"math"
	"sort"
	"strconv"
	"strings"
	"testing"
	"time"

	"dormouse/codec/series"
)

const hourMillis = dayMillis / 24

var april = StartOfDay(2026, 4, 1, time.UTC)

// Each meter reports hourly for three days. Its total begins at 50 000, and it uses 10 in each hour.
func TestPlausibility(t *testing.T) {
	type fault func(hour, right int64) int64
	during := func(first, last, factor, offset int64) fault {
		return func(hour, right int64) int64 {
			if hour >= first && hour <= last {
				return right*factor + offset
			}
			return right
		}
	}
	flow := func(first, hours, extra int64) fault {
		return func(hour, right int64) int64 { return right + extra*min(max(hour-first, 0), hours) }
	}
	for _, c := range []struct {
		name     string
		kind     Kind
		reported fault
		want     string
	}{
		{"a higher meter", Total, during(30, 72, 1, 818000), "240, 818240 implausible, 240"},
		{"a lower meter", Total, during(30, 72, 1, -20000), "240, 230 reset, 240"},
		{"a dial that is set back", Total, during(30, 72, 1, -500), "240, -260 implausible, 240"},
		{"ten times too high at midnight", Total, during(23, 24, 10, 0), "220 gap discarded, 260 gap, 240"},
		{"ten times too high in the last hours", Total, during(71, 72, 10, 0), "240, 240, 456720 implausible"},
		{"ten times too high for good", Total, during(30, 72, 10, 0), "240, 454560 implausible, 2400 implausible"},
		{"a little too high", Total, during(30, 33, 1, 300), "240, 240 implausible, 240"},
		{"stuck at 0", Total, during(30, 72, 0, 0), "240, 50 reset implausible, 0 implausible"},
		{"a wrong first reading", Total, during(0, 0, 0, 0), "50240 implausible, 240, 240"},
		{"watering", Total, flow(30, 2, 1000), "240, 2240, 240"},
		{"a burst across midnight", Total, flow(45, 6, 1000), "240, 3240 implausible, 3240 implausible"},
		{"backflow", Total, flow(30, 10, -30), "240, -60, 240"},
		{"back and forth", Total, func(hour, _ int64) int64 { return 50000 - []int64{0, 1, 2, 1}[hour%4] }, "0, 0, 0"},
		{"a net total that passes 0", Total, func(hour, _ int64) int64 { return 30 - hour + hour%2*2 }, "-24, -24, -24"},
		{"always backwards", Total, during(0, 72, -1, 200000), "-240 implausible, -240 implausible, -240 implausible"},
		{"always negative", Interval, during(0, 72, -1, 0), "-240 implausible, -240 implausible, -240 implausible"},
		{"a higher meter in an empty house", Total, func(hour, _ int64) int64 { return 50000 + hour/60*20000 }, "0, 0, 20000 implausible"},
		{"a daily counter", Total, func(hour, _ int64) int64 { return hour % 24 * 10 }, "230 reset, 230 reset, 230 reset"},
		{"an error code", Interval, during(30, 30, 0, 65535), "240, 65765 implausible, 240"},
		{"a negative error code", Interval, during(30, 30, 0, -999), "240, -769 implausible, 240"},
		{"an error code each day", Interval, func(hour, right int64) int64 { return during(5, 6, 0, 9999)(hour%24, right) },
			"20218 implausible, 20218 implausible, 20218 implausible"},
	} {
		m := newMeter(planOf(Rules{Kind: c.kind, Tolerance: Day, Interval: time.Hour}, ByDay, april, 3, longAfter))
		for hour := range int64(73) {
			right := map[Kind]int64{Interval: 10, Total: 50000 + 10*hour}[c.kind]
			m.add(april.UnixMilli()+hour*hourMillis, series.Int(c.reported(hour, right)))
		}
		if got := describe(m.Results()...); got != c.want {
			t.Errorf("%s: %s, want %s", c.name, got, c.want)
		}
	}
}

// Each meter reports litres daily, and day 0 is 1 April. April must have the same result with either look-back.
func TestPlausibilityOfAMonth(t *testing.T) {
	from := func(day, first int64) int64 { return min(max(day-first+1, 0), 1) }
	on := func(day, only int64) int64 { return from(day, only) - from(day, only+1) }
	used := func(day int64) int64 { return 90000 + 240*day }
	for _, c := range []struct {
		name     string
		kind     Kind
		reported func(day int64) int64
		want     string
	}{
		{"a burst and a lower meter", Total, func(d int64) int64 { return used(d) + 20000*from(d, 3) - 15000*from(d, 25) }, "26960 reset implausible"},
		{"a burst and a meter on the old course", Total, func(d int64) int64 { return used(d) + 20000*(from(d, 3)-from(d, 25)) }, "26960 reset implausible"},
		{"a burst and a lower meter a day later", Total, func(d int64) int64 { return used(d) + 20000*from(d, 3) - 17000*from(d, 4) }, "26960 reset implausible"},
		{"a lower meter and a burst", Total, func(d int64) int64 { return used(d) - 20000*(from(d, 3)-from(d, 25)) }, "7200 gap discarded"},
		{"a meter from zero and a burst", Total, func(d int64) int64 { return used(d) - used(3)*(from(d, 3)-from(d, 18)) }, "7200 gap discarded"},
		{"a new meter after an earlier leak", Total, func(d int64) int64 { return used(d) + 10000*min(max(d+45, 0), 8) + 150000*from(d, 10) }, "157200 implausible"},
		{"a new meter in a vacated house", Total, func(d int64) int64 { return 900000 + used(min(d, -40)) + 17000*from(d, 10) }, "17000 implausible"},
		{"two new meters in a vacated house", Total, func(d int64) int64 { return used(min(d, -40)) + 80000*from(d, 10) + 70000*from(d, 20) }, "150000 implausible"},
		{"three spikes in an empty house", Total, func(d int64) int64 { return 50000 + 15535*(on(d, 2)+on(d, 5)+on(d, 30)) }, "15535 discarded implausible"},
		{"two error codes in an empty house", Interval, func(d int64) int64 { return 65535 * (on(d, 2) + on(d, 6)) }, "131070 implausible"},
		{"two meters in turn", Total, func(d int64) int64 { return used(d) + 30000*(d&1) }, "7200 implausible"},
		{"a visit to a house with a dripping tap", Total, func(d int64) int64 { return 50000 + 2*d + 900*from(d, 9) }, "960"},
		{"a shifted decimal point on a low dial", Total, func(d int64) int64 { return (200 + d) * (1 + 9*from(d, 30)) }, "2100 implausible"},
	} {
		for _, first := range []int64{-34, -120} {
			m := newMeter(planOf(Rules{Kind: c.kind, Tolerance: Day, Interval: Day}, ByMonth, april, 1, longAfter))
			m.Unit = "l"
			for day := first; day <= 30; day++ {
				m.add(april.UnixMilli()+day*dayMillis, series.Int(c.reported(day)))
			}
			if got := describe(m.Results()...); got != c.want {
				t.Errorf("%s, from day %d: %s, want %s", c.name, first, got, c.want)
			}
		}
	}
}

// resultsFrom queries the stored readings as a node does, and counts its searches for single older readings.
func resultsFrom(stored []Reading, plan *Plan, unit string) (results []Result, searches int) {
	index := func(at int64) int {
		return sort.Search(len(stored), func(i int) bool { return stored[i].stored >= at })
	}
	var m Meter
	compute := func(since int64) []Result {
		m.Begin(plan)
		m.Readings, m.Unit = append(m.Readings, stored[index(since):index(plan.End()+Reach.Milliseconds())]...), unit
		return m.Results()
	}
	since := plan.Start.At - LongReach.Milliseconds()
	results = compute(plan.Start.At - Reach.Milliseconds())
	if m.NeedsLongReach(results, since, func(at int64) Reading { searches++; return stored[index(at)] }) {
		results = compute(since)
	}
	return results, searches
}

// Each meter reports its total from day -360 to the end of April, which is day 30.
func TestFaultsInALongHistory(t *testing.T) {
	type dial func(day float64) float64
	line := func(start, daily float64) dial { return func(d float64) float64 { return start + daily*(d+360) } }
	changed := func(right dial, first, factor, offset float64) dial {
		return func(d float64) float64 {
			if d >= first {
				return right(d)*factor + offset
			}
			return right(d)
		}
	}
	house, idle := line(400_000, 300), line(42, 0)
	solar := func(d float64) float64 { return 50_000 - 10*math.Abs(d+90) + 20*min(max(d+60, 0), 1) }
	for _, c := range []struct {
		name, unit string
		every      int64 // days
		total      dial
		want       string
	}{
		{"a higher meter, read every six days", "l", 6, changed(house, 10, 1, 11_000), "20000 implausible"},
		{"a higher meter, read twice a month", "l", 15, changed(house, 10, 1, 12_000), "21000 implausible"},
		{"a higher meter, read monthly", "l", 30, changed(house, 10, 1, 18_000), "27000 implausible"},
		{"a garden, read monthly", "l", 30, changed(line(400_000, 100), 10, 1, 15_000), "18000"},
		{"a lower meter, read monthly", "l", 30, changed(house, 10, 1, -12_000), "-3000 implausible"},
		{"a lower electricity meter, read monthly", "kWh", 30, changed(line(9000, 10), 10, 1, -500), "-200 implausible"},
		{"always backwards", "kWh", 1, line(90_000, -10), "-300 implausible"},
		{"always backwards, read monthly", "l", 30, line(400_000, -300), "-9000 implausible"},
		{"turned round long ago", "l", 1, changed(house, -100, -1, 2*house(-100)), "-9000 implausible"},
		{"a summer of solar power", "kWh", 1, solar, "-300"},
		{"the same readings of water", "m3", 1, solar, "-300 implausible"},
		{"shifted last month", "l", 1, changed(house, -25, 10, 0), "90000 implausible"},
		{"shifted just within the reach", "l", 1, changed(house, -33, 10, 0), "90000 implausible"},
		{"shifted long ago", "l", 1, changed(house, -300, 1000, 0), "9000000 implausible"},
		{"shifted down long ago", "l", 1, changed(house, -200, 0.1, 0), "900 implausible"},
		{"shifted, read monthly", "l", 30, changed(house, -200, 10, 0), "90000 implausible"},
		{"shifted on a new meter", "l", 1, changed(line(0, 300), -300, 10, 0), "90000 implausible"},
		{"shifted during the setup", "l", 1, changed(line(40_000, 30), -357, 10, 0), "9000"},
		{"shifted and shifted back", "l", 1, changed(changed(house, -200, 10, 0), -100, 0.1, 0), "9000"},
		{"shifted and replaced", "l", 1, changed(changed(house, -300, 10, 0), -50, 0.1, -house(-50)), "9000"},
		{"a meter that happens to show ten times as much", "l", 1, changed(house, -50, 1, 9*house(-50)), "9000"},
		{"a new meter", "l", 1, line(5, 300), "9000"},
		{"a jump of an idle meter", "MWh", 1, changed(idle, 10, 1, 0.5), "0.5 implausible"},
		{"a jump of an idle meter", "GJ", 1, changed(idle, 10, 1, 3), "3 implausible"},
		{"a tick of a coarse meter", "MWh", 1, changed(idle, 10, 1, 1), "1"},
		{"a little use", "mWh", 1, changed(idle, 10, 1, 8000), "8000"},
	} {
		var stored []Reading
		for day := int64(-360); day <= 30; day += c.every {
			total := number(t, strconv.FormatFloat(c.total(float64(day)), 'f', 3, 64))
			stored = append(stored, NewReading(april.UnixMilli()+day*dayMillis, 0, total))
		}
		results, searches := resultsFrom(stored, planOf(Rules{Kind: Total, Tolerance: Day}, ByMonth, april, 1, longAfter), c.unit)
		if got := describe(results...); got != c.want || searches > 15 {
			t.Errorf("%s in %s: %s after %d searches, want %s", c.name, c.unit, got, searches, c.want)
		}
	}
}

func TestErrorCodes(t *testing.T) {
	for value, want := range map[float64]bool{
		4294967.295: true, 429496729.5: true, 214748.3647: true, -2147483.648: true, 4294967296: true, 4294967: false, 0: false,
	} {
		if isErrorCode(value) != want {
			t.Errorf("isErrorCode(%f) is %t", value, !want)
		}
	}
}

// Each reading has the form "stored/device=value", with hours since the start of two days.
func TestTheTimeForWhichAReadingCounts(t *testing.T) {
	for _, c := range []struct {
		name, readings string
		ownFrom        int64
		want           string
	}{
		{"late and out of order", "0=100 60/48=130 61/24=110", 1, "10, 20"},
		{"repeated", "0=100 25/24=110 26/24=110 27/24=110 48=130", 1, "10, 20"},
		{"corrected by the device", "0=100 25/24=110 26/24=112 48=130", 1, "12, 18"},
		{"corrected by a user at the device's time", "1/0=100 24=112 25/24=110 49/48=130", 0, "12, 18"},
		{"corrected next to a pack", "0=100 24=112 25/24=110 48=130", april.UnixMilli() + dayMillis + 1, "12, 18"},
		{"a dispute and an unrelated post", "0=100 24=112 25/24=110 48=130", longAfter.UnixMilli(), "12 implausible, 18 implausible"},
		{"a dispute that a user has settled", "0=100 24=112 24=111 25/24=110 48=130", longAfter.UnixMilli(), "11, 19"},
		{"corrected at both times", "0=100 24=112 25/24=110 25=114 48=130", 0, "14 implausible, 16 implausible"},
		{"corrected alike at both times", "0=100 24=114 25/24=110 25=114 48=130", 0, "14, 16"},
		{"corrected by a user at the stored time", "0=100 25/24=110 25=112 48=130", 0, "12, 18"},
		{"two values in an unknown order", "0=100 24=112 25/24=110 48=130", 1, "10 implausible, 20 implausible"},
		{"a clock that stands still", "0/-5=100 24/-5=110 48/-5=130", 1, "10, 20"},
		{"a clock that is years behind", "0/-30000=100 24/-29976=110 48/-29952=130", 1, "10, 20"},
		{"a clock that is years ahead", "0/30000=100 24/30024=110 48/30048=130", 1, "10, 20"},
	} {
		m := newMeter(planOf(Rules{Kind: Total, Tolerance: Day}, ByDay, april, 2, longAfter))
		m.OwnFrom = c.ownFrom
		at := func(hours string) int64 {
			if hours == "" {
				return 0
			}
			return april.UnixMilli() + int64(number(t, hours).Float64())*hourMillis
		}
		for text := range strings.FieldsSeq(c.readings) {
			times, value, _ := strings.Cut(text, "=")
			stored, device, _ := strings.Cut(times, "/")
			m.Readings = append(m.Readings, NewReading(at(stored), at(device), number(t, value)))
		}
		if got := describe(m.Results()...); got != c.want {
			t.Errorf("%s: %s, want %s", c.name, got, c.want)
		}
	}
}
