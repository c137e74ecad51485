package metering

import (
	"fmt"
	"strings"
	"testing"
	"time"
	_ "time/tzdata"
)

func TestPeriods(t *testing.T) {
	for _, c := range []struct {
		zone  string
		unit  CalendarUnit
		from  string
		count int
		want  string // the name, the local time of the start, and the length of each period
	}{
		{"Europe/Berlin", ByDay, "2026-10-24", 2, "2026-10-24 00:00 24h0m0s, 2026-10-25 00:00 25h0m0s"},
		{"Europe/Berlin", ByMonth, "2026-02-17", 2, "2026-02 00:00 672h0m0s, 2026-03 00:00 743h0m0s"},
		{"Asia/Kathmandu", ByMonth, "2026-12-31", 2, "2026-12 00:00 744h0m0s, 2027-01 00:00 744h0m0s"},
		{"Australia/Lord_Howe", ByDay, "2024-10-06", 1, "2024-10-06 00:00 23h30m0s"},
		// Midnight is skipped.
		{"America/Santiago", ByDay, "2024-09-07", 2, "2024-09-07 00:00 24h0m0s, 2024-09-08 01:00 23h0m0s"},
		{"America/Asuncion", ByMonth, "2023-09-01", 2, "2023-09 00:00 720h0m0s, 2023-10 01:00 743h0m0s"},
		// The hour before midnight occurs twice in Santiago, and the hour after midnight in Havana.
		{"America/Santiago", ByDay, "2024-04-06", 2, "2024-04-06 00:00 25h0m0s, 2024-04-07 00:00 24h0m0s"},
		{"America/Havana", ByDay, "2024-11-02", 2, "2024-11-02 00:00 24h0m0s, 2024-11-03 00:00 25h0m0s"},
		// A whole day is skipped.
		{"Pacific/Apia", ByDay, "2011-12-29", 3, "2011-12-29 00:00 24h0m0s, 2011-12-31 00:00 24h0m0s"},
	} {
		zone, err := time.LoadLocation(c.zone)
		if err != nil {
			t.Fatal(err)
		}
		from, err := time.ParseInLocation(time.DateTime, c.from+" 15:00:00", zone)
		if err != nil {
			t.Fatal(err)
		}
		var got []string
		for p := range c.unit.Periods(from, c.unit.Add(from, c.count)) {
			got = append(got, fmt.Sprint(c.unit.Name(p.Start), p.Start.Format(" 15:04 "), p.End.Sub(p.Start)))
			if start := c.unit.Start(p.End.Add(-time.Millisecond)); !start.Equal(p.Start) {
				t.Errorf("%s: the last instant of the period from %s belongs to the period from %s", c.zone, p.Start, start)
			}
		}
		if got := strings.Join(got, ", "); got != c.want {
			t.Errorf("%s from %s: %s, want %s", c.zone, c.from, got, c.want)
		}
	}
}
