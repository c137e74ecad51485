package consumption_test

import (
	"strings"
	"testing"
	"time"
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
		{"a spike", during(31, 31, stuckAt(16777215)), "16277215+0 31/0 [reset]", "2900+0 30/0 [reset]"},
		{"0 and 3", during(30, 31, func(total int64) int64 { return (total - 503000) / 100 * 3 }),
			"2903+0 31/0 [reset]", "506097+0 30/0 [reset]"},
		{"two low readings", during(30, 31, tooLow), "3000+0 31/0 [reset]", "68536+0 30/0 [reset]"},
		{"ten low readings", during(22, 31, tooLow), "3000+0 31/0 [reset]", "68536+0 30/0 [reset]"},
		{"stuck at 0 since August", during(-46, 8, stuckAt(0)), "2200+5600 23/0 [gap discarded]", "3000+0 30/0 []"},
		{"stuck at 7 since August", during(-46, 8, stuckAt(7)), "2200+5600 23/0 [gap discarded]", "3000+0 30/0 []"},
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
