package metering

import (
	"fmt"
	"slices"
	"strings"
	"testing"
	"time"
	_ "time/tzdata"

	"dormouse/codec/series"
)

func number(t *testing.T, text string) series.Number {
	t.Helper()
	n, err := series.ParseNumber(text)
	if err != nil {
		t.Fatal(err)
	}
	return n
}

func amount(t *testing.T, text string) Amount {
	t.Helper()
	a, valid := AmountOf(number(t, text))
	if !valid {
		t.Fatalf("%s is not a valid amount", text)
	}
	return a
}

// describe formats results as "value+unallocated flags", separated by commas.
func describe(results ...Result) string {
	var list []string
	for _, r := range results {
		var words []string
		if r.HasValue() && r.Unallocated.IsZero() {
			words = append(words, r.Value.String())
		} else if r.HasValue() {
			words = append(words, r.Value.String()+"+"+r.Unallocated.String())
		}
		list = append(list, strings.Join(append(words, r.Flags.Names()...), " "))
	}
	return strings.Join(list, ", ")
}

func newMeter(p *Plan) *Meter {
	m := new(Meter)
	m.Begin(p)
	return m
}

func (m *Meter) add(at int64, value series.Number) {
	m.Readings = append(m.Readings, NewReading(at, 0, value))
}

var longAfter = time.Date(2030, 1, 1, 0, 0, 0, 0, time.UTC)

func planOf(r Rules, unit CalendarUnit, from time.Time, periods int, now time.Time) *Plan {
	return new(NewPlan(r, slices.Collect(unit.Periods(from, unit.Add(from, periods))), now))
}

// The first reading of each case lies at the start of October, and the last one at its end.
func TestFallsOfATotal(t *testing.T) {
	october := StartOfDay(2026, 10, 1, time.UTC)
	for _, c := range []struct{ totals, rollover, want string }{
		{"100 130 5 25", "0", "50 reset"},
		{"100 0 110", "0", "10 discarded"},
		{"990 15", "1000", "25 rollover"},
		{"990 15", "0", "0 reset"},
		{"890 15", "1000", "0 reset"},
		{"990 0 5", "1000", "15 rollover"},
		{"990 0 995", "1000", "5 discarded"},
		{"520 99999 540", "100000", "20 discarded"},
		{"95020 0 3 95050", "100000", "30 discarded"},
		{"990 9999", "1000", "9009 reset implausible"},
		{"5020 -2147483648 10 20", "0", "10 reset discarded"},
		{"100 0 0 0 110", "0", "10 discarded"},
		{"100 0 0 20", "0", "20 reset"},
		{"100 99 100", "0", "0"},
		{"100 4294967295 110", "0", "10 discarded"},
		{"100 18446744073709551615 1e300 110", "0", "10 discarded"},
		{"100 999999 110", "0", "10 discarded"},
		{"2 5000 5001", "0", "4999 implausible"},
		{"200000 870000", "0", "670000 implausible"},
		{"200000 207000", "0", "7000"},
		{"7 7 7", "0", "0"},
		{"0.1 0.3", "0", "0.2"},
		{"99999999.999999 100000000.000001", "0", "0.000002"},
		{"98765432109.001 98765432109.004", "0", "0.003"},
		{"9007199254740993 9007199254740995", "0", "2"},
		{"0 0.0000004 0.0000015", "0", "0.000002"},
	} {
		plan := planOf(Rules{Kind: Total, Tolerance: Day, Rollover: amount(t, c.rollover)}, ByMonth, october, 1, longAfter)
		m, totals := newMeter(plan), strings.Fields(c.totals)
		for i, total := range totals {
			m.add(plan.Start.At+(plan.End()-plan.Start.At)*int64(i)/int64(len(totals)-1), number(t, total))
		}
		if got := describe(m.Results()...); got != c.want {
			t.Errorf("%s with rollover %s: %s, want %s", c.totals, c.rollover, got, c.want)
		}
	}
}

// feed adds readings of the form "10-20 00:00=120" in the year 2026. A reading without a value has another unit.
func feed(t *testing.T, m *Meter, zone *time.Location, readings string) {
	t.Helper()
	for reading := range strings.SplitSeq(readings, ", ") {
		when, value, _ := strings.Cut(reading, "=")
		at, err := time.ParseInLocation("2006-01-02 15:04", "2026-"+when, zone)
		switch {
		case err != nil:
			t.Fatal(err)
		case value == "":
			m.SkipOtherUnit(at.UnixMilli())
		default:
			m.add(at.UnixMilli(), number(t, value))
		}
	}
}

func TestBoundariesAndCounts(t *testing.T) {
	berlin, err := time.LoadLocation("Europe/Berlin")
	if err != nil {
		t.Fatal(err)
	}
	totals, daily := Rules{Kind: Total, Tolerance: Day}, Rules{Kind: Interval, Interval: Day}
	months := func(r Rules) *Plan {
		return planOf(r, ByMonth, StartOfDay(2026, 10, 1, berlin), 2, longAfter)
	}
	days := func(r Rules, month time.Month, day int, now time.Time) *Plan {
		return planOf(r, ByDay, StartOfDay(2026, month, day, berlin), 2, now)
	}
	noon := time.Date(2026, 10, 1, 12, 0, 0, 0, berlin)
	for _, c := range []struct {
		name           string
		plan           *Plan
		readings, want string
	}{
		{"a gap across the end of a month", months(totals),
			"10-01 00:00=100, 10-20 00:00=120, 11-10 00:00=150, 12-01 00:00=170", "20 gap, 20+30 gap"},
		{"readings shortly before the boundaries", months(totals),
			"09-30 00:01=100, 10-31 06:00=120, 11-30 23:00=150", "20, 30"},
		{"a reading exactly one tolerance before a boundary", months(totals),
			"09-30 00:00=100, 11-01 00:00=120, 12-01 00:00=150", "0+20 gap, 30"},
		{"a tolerance of 0", months(Rules{Kind: Total}),
			"10-01 00:00=100, 11-01 00:00=120, 11-30 23:59=150", "20, 30 gap"},
		{"a single reading", months(totals), "10-20 00:00=120", "missing, missing"},
		{"a glitch at the end of the range", months(totals),
			"10-01 00:00=1, 11-01 00:00=5, 11-30 12:00=9, 12-01 00:00=0, 12-02 00:00=0, 12-03 00:00=12", "4, 4 gap discarded"},
		{"a false jump at the end of the range", months(totals),
			"10-01 00:00=500, 11-01 00:00=600, 12-01 00:00=9000, 12-02 00:00=9000, 12-03 00:00=702, 12-04 00:00=705",
			"100, missing"},
		{"a spike before a reset", months(totals),
			"10-01 00:00=100, 10-31 00:00=400, 11-01 00:00=999999, 11-02 00:00=0, 12-01 00:00=30", "999899 implausible, 30 reset"},
		{"a jump back to the level before a reset", months(totals),
			"10-01 00:00=500, 10-31 00:00=0, 11-01 00:00=3, 11-02 00:00=510, 12-01 00:00=520", "missing, 10+10 gap"},
		{"a replaced meter", months(totals),
			"10-01 00:00=100, 11-01 00:00=130, 11-10 00:00=5, 12-01 00:00=25", "30, 20 reset"},
		{"a replaced meter that began at 0", months(totals),
			"10-01 00:00=0, 11-01 00:00=130, 11-10 00:00=5, 12-01 00:00=25", "130, 20 reset"},
		{"a new meter that overtakes the old one", months(totals),
			"10-01 00:00=130, 10-10 00:00=5, 11-01 00:00=25, 12-01 00:00=140", "20 reset, 115"},
		{"a small correction downwards", months(totals),
			"10-01 00:00=100, 11-01 00:00=130, 11-02 00:00=128, 12-01 00:00=149", "30, 19"},
		{"a corrected total", months(totals),
			"10-01 00:00=1, 11-01 00:00=0, 11-01 00:00=5, 12-01 00:00=9", "4, 4"},
		{"no reading on the day of 23 hours", days(totals, 3, 29, longAfter),
			"03-29 00:00=10, 03-31 00:00=30", "missing, 0+20 gap"},
		{"an early reading on the day of 25 hours", days(totals, 10, 25, longAfter),
			"10-24 00:30=10, 10-25 00:30=20, 10-26 00:30=30", "10, 10"},
		{"a total on a day that has not ended", days(Rules{Kind: Total, Tolerance: time.Hour}, 10, 1, noon),
			"10-01 00:00=10, 10-01 09:00=14", "4 open, missing"},
		{"midnight belongs to the day before", days(daily, 10, 1, longAfter),
			"10-01 00:00=1, 10-02 00:00=2, 10-03 00:00=4, 10-04 00:00=8", "2, 4"},
		{"a corrected and an additional interval", days(daily, 10, 1, longAfter),
			"10-02 00:00=2, 10-02 00:00=3, 10-02 12:00=1, 10-03 00:00=4", "3, 5 excess"},
		{"a negative interval reading", planOf(daily, ByDay, StartOfDay(2026, 10, 1, berlin), 1, longAfter),
			"10-01 12:00=-2", "-2"},
		{"other units", days(daily, 10, 1, longAfter),
			"10-01 12:00, 10-02 00:00=2, 10-03 00:00", "2 unit, unit missing"},
		{"intervals of a day that has not ended", days(Rules{Kind: Interval, Interval: time.Hour}, 10, 1, noon.Add(-10*time.Hour)),
			"10-01 01:00=1, 10-01 02:00=-3", "-2 open, missing"},
	} {
		m := newMeter(c.plan)
		feed(t, m, berlin, c.readings)
		if got := describe(m.Results()...); got != c.want {
			t.Errorf("%s: %s, want %s", c.name, got, c.want)
		}
	}
}

func TestSumOfPeriods(t *testing.T) {
	from := StartOfDay(2026, 10, 1, time.UTC)
	plan := planOf(Rules{Kind: Total}, ByDay, from, 3, from.AddDate(0, 0, 2))
	two, missing := Result{Value: amount(t, "2"), Flags: Rollover}, Result{Flags: Missing}
	for want, results := range map[string][]Result{
		"6 rollover":      {two, two, two},
		"4 gap rollover":  {missing, two, two},
		"4 rollover open": {two, two, missing},
		"missing":         {missing, missing, missing},
	} {
		if got := describe(plan.Sum(results)); got != want {
			t.Errorf("%s, want %s", got, want)
		}
	}
}

func TestAmountsAsJSON(t *testing.T) {
	for _, text := range []string{"0", "-0.5", "0.000000001", "18446744073.709551616", "-12345678901234567890123456.789"} {
		var a Amount
		if err := a.UnmarshalJSON([]byte(text)); err != nil || a.String() != text {
			t.Errorf("%s becomes %s, %v", text, a, err)
		}
	}
	for _, text := range []string{"", "-", ".5", "1e3", `"1"`, "1.2.3", strings.Repeat("9", 30)} {
		if err := new(Amount).UnmarshalJSON([]byte(text)); err == nil {
			t.Errorf("%q is accepted", text)
		}
	}
	for text, want := range map[string]string{"-1.0000005": "-1.000001", "1.23456789012e6": "1234567.89012", "1e-12": "0"} {
		if got := amount(t, text).Rounded().String(); got != want {
			t.Errorf("%s is rounded to %s, want %s", text, got, want)
		}
	}
}

func TestGuess(t *testing.T) {
	for _, c := range []struct {
		values []float64
		pause  time.Duration
		want   string
	}{
		{[]float64{100, 100, 104, 109, 109}, time.Hour, "total 1h0m0s"},
		{[]float64{100, 104, 0, 2, 5, 9}, 7 * Day, "total 0s"},
		{[]float64{0, 7, 0, 3, 2, 0}, 30*time.Minute + 9*time.Second, "interval 30m0s"},
		{slices.Repeat(append(make([]float64, 50), 7, 0), 3), time.Hour, "interval 1h0m0s"},
		{slices.Repeat(append(slices.Repeat([]float64{500000}, 50), 0), 4), time.Hour, " 1h0m0s"},
		{[]float64{500000, 500000, 500040, 500040}, Day, " 24h0m0s"},
		{[]float64{500000, 0, 500000, 500040}, Day, " 24h0m0s"},
		{[]float64{0, 0, 0}, Day, " 24h0m0s"},
		{[]float64{10, 10, 10}, Day, " 24h0m0s"},
		{[]float64{10}, Day, " 0s"},
		{slices.Repeat([]float64{5000.002, 5000.001, 5000.001}, 10), Day, " 24h0m0s"},
		{slices.Repeat([]float64{5000, 5000, 5000, 0}, 10), Day, " 24h0m0s"},
		{append(make([]float64, 20), 5, 9, 14, 20, 0, 0), Day, " 24h0m0s"},
		{append(make([]float64, 20), 5, 9, 14, 20, 20), Day, "total 24h0m0s"},
		{slices.Repeat([]float64{0, 0, 2, 5, 9, 14, 20, 21}, 5), time.Hour, " 1h0m0s"},
		{slices.Repeat(append(make([]float64, 15), 30, 60, 100, 150, 200, 250, 280, 300, 300), 4), time.Hour, " 1h0m0s"},
		{slices.Repeat(append(make([]float64, 21), 300, 300, 300), 4), time.Hour, " 1h0m0s"},
		{slices.Repeat(append(make([]float64, 20), 30, 80, 40, 10), 4), time.Hour, "interval 1h0m0s"},
		{[]float64{0, 0, 500, 0, 0, 510, 0, 0, 515, 0, 0, 520, 0, 0, 520, 0, 0, 540, 0}, time.Hour, " 1h0m0s"},
		{[]float64{10, 11, 12, 13, 0, 14, 15, 16, 17, 0, 0, 18, 19, 20, 21, 0, 22, 23}, time.Hour, "total 1h0m0s"},
	} {
		var samples []Sample
		for i, value := range c.values {
			samples = append(samples, Sample{int64(i) * c.pause.Milliseconds(), value})
		}
		if kind, interval := Guess(samples); fmt.Sprint(kind, " ", interval) != c.want {
			t.Errorf("%v: %s %s, want %s", c.values, kind, interval, c.want)
		}
	}
}

func TestGuessIgnoresCorrectedReadings(t *testing.T) {
	var readings []Reading
	for day := range int64(10) {
		readings = append(readings, NewReading(day*dayMillis, 0, series.Int(90000)), NewReading(day*dayMillis, 0, series.Int(day)))
	}
	samples := SamplesOf(readings)
	if kind, interval := Guess(samples); kind != Total || interval != Day || HighLevel(samples) != 9 {
		t.Errorf("corrected daily totals look like %q with the interval %s and the level %v", kind, interval, HighLevel(samples))
	}
}
