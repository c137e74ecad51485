package consumptiontest_test

import (
	"strings"
	"testing"
	"time"

	"dormouse/codec/platform"
	"dormouse/codec/series"
)

// Each meter counts 100 litres a day and is read at midnight. Day 0 is 1 October, on which the true total is 500 000.
// A month must have the same result whether it is queried alone or as part of a longer range.
func TestWrongTotalsAreNeverComplete(t *testing.T) {
	during := func(first, last int64, wrong func(total int64) int64) func(day, total int64) int64 {
		return func(day, total int64) int64 {
			if day >= first && day <= last {
				return wrong(total)
			}
			return total
		}
	}
	stuckAt := func(value int64) func(int64) int64 { return func(int64) int64 { return value } }
	tooLow := func(total int64) int64 { return total - 65536 }
	for _, c := range []struct {
		name              string
		reported          func(day, total int64) int64
		october, november string
	}{
		{"a spike", during(31, 31, stuckAt(16777215)), "3000+0 30/0 [gap discarded]", "2900+200 30/0 [gap]"},
		{"0 and 3", during(30, 31, func(total int64) int64 { return (total - 503000) / 100 * 3 }),
			"2900+0 29/0 [gap discarded]", "2900+300 30/0 [gap]"},
		{"two low readings", during(30, 31, tooLow), "2900+0 29/0 [gap discarded]", "2900+300 30/0 [gap]"},
		{"ten low readings", during(22, 31, tooLow), "2100+0 21/0 [gap discarded]", "2900+1100 30/0 [gap]"},
		{"stuck at 0 since August", during(-46, 8, stuckAt(0)), "2200+5600 23/0 [gap discarded]", "3000+0 30/0 []"},
		{"stuck at 7 since August", during(-46, 8, stuckAt(7)), "2200+5600 23/0 [gap discarded]", "3000+0 30/0 []"},
		{"ten times too high since August", during(-46, 63, func(total int64) int64 { return 10 * total }),
			"31000+0 31/0 [implausible]", "30000+0 30/0 [implausible]"},
		{"unused until October", func(day, _ int64) int64 { return max(day-8, 0) * 100 }, "2300+0 31/0 []", "3000+0 30/0 []"},
	} {
		f := newFixture(t)
		var readings []reading
		for day := int64(-61); day <= 63; day++ {
			at := time.Date(2026, 10, 1+int(day), 0, 0, 0, 0, time.UTC)
			readings = append(readings, reading{at, 1000 * c.reported(day, 500000+100*day), "l"})
		}
		f.store(f.addDevice("meter", nil), readings...)
		for dates, want := range map[string]string{
			"dateFrom=2026-10&dateTo=2026-11": c.october, "dateFrom=2026-08&dateTo=2026-11": c.october,
			"dateFrom=2026-11&dateTo=2026-12": c.november, "dateFrom=2026-08&dateTo=2026-12": c.november,
		} {
			rows := f.byDevice("kind=total&" + dates).Rows
			if _, got, _ := strings.Cut(describeRow(rows[len(rows)-1]), " "); got != want {
				t.Errorf("%s, %s: the last month has %s, want %s", c.name, dates, got, want)
			}
		}
	}
}

// The readings of three days are stored a month late, and the meter is replaced on the third day.
func TestLateReadingsAndAnImplausibleJump(t *testing.T) {
	f := newFixture(t)
	device := f.addDevice("meter", nil)
	for day, total := range []int64{52000, 52240, 52480, 870000} {
		measured := time.Date(2026, 10, 1+day, 0, 0, 0, 0, time.UTC)
		_, err := f.node.CreateMeasurements(t.Context(), []platform.Measurement{{
			Source: device, Time: time.Date(2026, 11, 1, 0, 0, day, 0, time.UTC), Type: "water",
			Values: []series.Number{series.Int(total)}, Series: []series.Series{{Fragment: "W", Name: "use", Unit: "l"}},
			Other: platform.Fragments{}.With("deviceTime", []byte(asJSON(t, measured))),
		}})
		if err != nil {
			t.Fatal(err)
		}
	}
	rows := f.byDevice("kind=total&period=day&dateFrom=2026-10-02&dateTo=2026-11-02").Rows
	for i, want := range map[int]string{
		0: "2026-10-02 240+0 1/0 []", 1: "2026-10-03 817520+0 1/0 [implausible]", 30: "2026-11-01 null+0 0/0 [missing]",
	} {
		if got := describeRow(rows[i]); got != want {
			t.Errorf("%s, want %s", got, want)
		}
	}
}
