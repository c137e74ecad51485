package metering

import (
	"fmt"
	"slices"
	"strings"
	"testing"
	"time"

	"dormouse/codec/series"
)

// serviceHour returns the given hour after the start of the three days that inService computes.
func serviceHour(hour int) time.Time { return time.Date(2026, 10, 1, hour, 0, 0, 0, time.UTC) }

// inService returns the results of three days, and then that of the whole range. The readings are pairs of an hour and a
// value. The service is limited by the hours from and until, unless they are 0.
func inService(rules Rules, from, until int, readings ...int) (days []Result, sum, whole Result) {
	plan := NewPlan(rules, slices.Collect(ByDay.Periods(serviceHour(0), serviceHour(72))), serviceHour(1000))
	results := func(p *Plan) []Result {
		var m Meter
		m.Begin(p)
		m.Unit, m.WithDials, m.Service.Tolerance = "l", true, rules.Tolerance.Milliseconds()
		if from != 0 {
			m.Service.From = serviceHour(from).UnixMilli()
		}
		if until != 0 {
			m.Service.Until = serviceHour(until).UnixMilli()
		}
		for pair := range slices.Chunk(readings, 2) {
			m.Readings = append(m.Readings, NewReading(serviceHour(pair[0]).UnixMilli(), 0, series.Int(int64(pair[1]))))
		}
		return m.Results()
	}
	days = results(&plan)
	return days, plan.Sum(days), results(plan.Undivided())[0]
}

func describeInService(results ...Result) string {
	var parts []string
	for _, r := range results {
		text := fmt.Sprint(r.Value, r.Flags.Names())
		if r.OutOfService {
			text = "-"
		} else if d := r.Dials; d != nil {
			text = fmt.Sprintf("%v-%v=%s", d.Last.Value, d.First.Value, text)
		}
		parts = append(parts, strings.TrimSuffix(text, " []"))
	}
	return strings.Join(parts, ", ")
}

func TestTimeInService(t *testing.T) {
	total, daily := Rules{Kind: Total, Tolerance: Day}, Rules{Kind: Interval, Interval: Day}
	wrapping := Rules{Kind: Total, Tolerance: Day, Rollover: NewReading(0, 0, series.Int(1000)).amount}
	weekly, everyFourHours := Rules{Kind: Total, Tolerance: 8 * Day}, Rules{Kind: Interval, Interval: 4 * time.Hour}
	for name, c := range map[string]struct {
		rules       Rules
		from, until int
		readings    []int
		want        string
	}{
		"readings after the removal": {total, 0, 34, []int{0, 500, 24, 510, 34, 514, 40, 9000, 60, 0}, "510-500=10, 514-510=4 [replaced excluded], -"},
		"idle after the removal":     {total, 0, 34, []int{0, 500, 24, 510, 34, 514, 40, 514}, "510-500=10, 514-510=4 [replaced], -"},
		"idle at first, then not":    {total, 0, 34, []int{0, 500, 24, 510, 34, 514, 36, 514, 40, 520}, "510-500=10, 514-510=4 [replaced excluded], -"},
		"a rollover at the start":    {wrapping, 34, 0, []int{33, 995, 48, 5, 72, 15}, "-, 5-995=10 [rollover installed], 15-5=10"},
		"no reading on the last day": {total, 0, 34, []int{0, 500, 24, 510}, "510-500=10, 510-510=0 [gap replaced], -"},
		"removed at midnight":        {total, 0, 24, []int{0, 500, 24, 510, 48, 520}, "510-500=10 [replaced excluded], -, -"},
		"silent before the removal":  {total, 0, 60, []int{0, 500, 24, 510}, "510-500=10, 0 [missing], 0 [missing]"},
		"bench readings":             {total, 34, 0, []int{1, 0, 2, 90, 48, 100, 72, 110}, "-, 100-100=0 [gap installed], 110-100=10"},
		"a reading just before":      {total, 34, 0, []int{2, 0, 33, 90, 48, 100, 72, 110}, "-, 100-90=10 [installed excluded], 110-100=10"},
		"set back after the bench":   {total, 34, 0, []int{33, 900, 35, 0, 48, 6, 72, 16}, "-, 6-0=6 [installed], 16-6=10"},
		"first reading next morning": {total, 34, 0, []int{54, 7, 78, 17}, "-, 7-7=0 [gap installed], 7-7=0 [gap installed]"},
		"first reading too late":     {total, 34, 0, []int{60, 7, 72, 17}, "-, 0 [missing], 17-7=10 [gap]"},
		"installed at midnight":      {total, 24, 0, []int{24, 0, 48, 10, 72, 20}, "-, 10-0=10 [installed], 20-10=10"},
		"the middle of a chain":      {total, 30, 40, []int{30, 0, 40, 5, 48, 9}, "-, 5-0=5 [installed replaced excluded], -"},
		"last read days before":      {weekly, 0, 34, []int{-170, 430, -2, 500}, "0 [missing], 500-500=0 [gap replaced], -"},
		"first read days after":      {weekly, 50, 0, []int{120, 40}, "-, -, 40-40=0 [gap installed]"},
		"first read two periods on":  {weekly, 10, 0, []int{60, 40, 228, 110}, "40-40=0 [gap installed], 40-40=0 [gap installed], 40-40=0 [gap installed]"},
		"installed before the range": {weekly, -30, 0, []int{10, 40, 20, 45, 40, 50}, "45-40=5 [gap installed], 50-45=5, 0 [missing]"},
		"read in the factory":        {weekly, 50, 0, []int{-50, 0, 72, 40}, "-, -, 40-0=40 [gap installed]"},
		"from a bench reading":       {weekly, 10, 0, []int{-50, 9, 40, 40, 60, 50}, "9-9=0 [gap installed], 40-9=31 [gap installed], 50-40=10"},
		"a lower final reading":      {total, 0, 34, []int{-24, 490, 0, 500, 24, 510, 34, 508}, "510-500=10, 508-510=-2 [implausible replaced], -"},
		"old intervals":              {daily, 0, 34, []int{24, 10, 48, 11, 72, 12}, "10, 0 [replaced excluded], -"},
		"new intervals":              {daily, 34, 0, []int{24, 10, 48, 11, 72, 12}, "-, 11 [installed excluded], 12"},
		"a closing interval":         {everyFourHours, 0, 13, []int{4, 8, 8, 8, 12, 8, 13, 2}, "26 [replaced], -, -"},
		"closed after a loss":        {everyFourHours, 0, 13, []int{4, 8, 12, 8, 13, 2}, "18 [gap replaced], -, -"},
		"a missing interval":         {Rules{Kind: Interval, Interval: time.Hour}, 0, 3, []int{1, 10, 3, 10, 4, 10}, "20 [gap replaced excluded], -, -"},
	} {
		if days, _, _ := inService(c.rules, c.from, c.until, c.readings...); describeInService(days...) != c.want {
			t.Errorf("%s: got %s, want %s", name, describeInService(days...), c.want)
		}
	}
}

// Wherever the exchange lies between regular readings, the days join and add up to the whole range. They lack
// only what was consumed between the exchange and the nearest reading.
func TestDaysInServiceJoin(t *testing.T) {
	for _, every := range []int{5, 24} {
		for exchange := 1; exchange < 72; exchange++ {
			for _, c := range []struct{ from, until, first int }{{0, exchange, -42}, {exchange, 0, -42}, {exchange, 0, exchange + every}} {
				var readings []int
				for hour := c.first; hour < 130; hour += every {
					readings = append(readings, hour, 5000+10*hour)
				}
				days, sum, whole := inService(Rules{Kind: Total, Tolerance: Day}, c.from, c.until, readings...)
				if sum.Flags&^(remarks|Gap|Excluded) != 0 || describeInService(sum) != describeInService(whole) {
					t.Fatalf("%+v every %d hours: %s, but the range has %s", c, every, describeInService(days...), describeInService(whole))
				}
			}
		}
	}
}

// Wherever the exchange lies in an interval, a meter has a gap exactly if it has lost a reading in service.
func TestLostIntervalBesideAnExchange(t *testing.T) {
	const every = 4
	rules := Rules{Kind: Interval, Interval: every * time.Hour}
	for exchange := 25; exchange < 48; exchange++ {
		for lost := 24; lost <= 48; lost++ { // this also varies the meter's schedule
			var readings []int
			for hour := lost % every; hour < 80; hour += every {
				if hour != lost {
					readings = append(readings, hour, 10)
				}
			}
			old, _, _ := inService(rules, 0, exchange, readings...)
			next, _, _ := inService(rules, exchange, 0, readings...)
			old[1].Flags &^= Excluded
			next[1].Flags &^= Excluded
			if old[1].IsComplete() != (lost == 24 || lost > exchange) || next[1].IsComplete() != (lost <= exchange) {
				t.Fatalf("exchanged at %d, without hour %d: %s", exchange, lost, describeInService(old[1], next[1]))
			}
		}
	}
}

// For each schedule and time of the exchange, faultless readings are complete, and a lost or doubled one is flagged.
func TestIntervalsAreCountedInService(t *testing.T) {
	const hour, week = dayMillis / 24, 7 * 24
	start, end := serviceHour(0).UnixMilli(), serviceHour(week).UnixMilli()
	days := slices.Collect(ByDay.Periods(serviceHour(0), serviceHour(week)))
	for _, periods := range [][]CalendarPeriod{days, {{Start: serviceHour(0), End: serviceHour(week)}}} {
		plan := NewPlan(Rules{Kind: Interval, Interval: Day}, periods, serviceHour(1000))
		check := func(s Service, times []int64, want Flags) {
			t.Helper()
			var m Meter
			m.Begin(&plan)
			m.Service = s
			for _, at := range times {
				m.Readings = append(m.Readings, NewReading(at, 0, series.Int(240)))
			}
			sum := plan.Sum(m.Results())
			isOnlyReadingLost := want == Gap && sum.Readings == 0 && sum.Flags == Missing
			if got := sum.Flags &^ remarks; got != want && !isOnlyReadingLost {
				t.Fatalf("%d periods, %+v, %v: got %v, want %v", len(periods), s, times, got.Names(), want.Names())
			}
		}
		for _, offset := range []int64{0, 10_000, 6 * hour, 23 * hour} {
			for exchange := start + 2*dayMillis; exchange <= end; exchange += 2 * hour {
				var old, next []int64
				installed := exchange - 2*dayMillis
				for at := start - 2*dayMillis + offset; at < end+2*dayMillis; at += dayMillis {
					if at < exchange {
						old = append(old, at)
					}
					if at > installed+hour {
						next = append(next, at)
					}
				}
				for s, times := range map[Service][]int64{{Until: exchange}: append(old, exchange), {From: installed}: next} {
					check(s, times, 0)
					for i, at := range times {
						// The closing reading can stand for a regular one that was due just before it.
						if at <= start || at > end || s.endsBefore(at+hour+1) {
							continue
						}
						check(s, slices.Delete(slices.Clone(times), i, i+1), Gap)
						check(s, slices.Insert(slices.Clone(times), i, at-1000), Excess)
					}
				}
			}
		}
	}
}

func TestReadingAfterALongSilenceKeepsItsDifference(t *testing.T) {
	var stored []Reading
	for _, day := range []int{-72, -71, -70, 1} {
		stored = append(stored, NewReading(serviceHour(24*day).UnixMilli(), 0, series.Int(int64(50_000+300*day))))
	}
	plan := NewPlan(Rules{Kind: Total, Tolerance: Day}, slices.Collect(ByDay.Periods(serviceHour(0), serviceHour(24))), serviceHour(1000))
	if results, _ := resultsFrom(stored, &plan, "l"); results[0].Flags != Gap || results[0].Unallocated.String() != "21300" {
		t.Errorf("got %+v", results[0])
	}
}
