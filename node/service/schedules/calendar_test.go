package schedules

import (
	"strings"
	"testing"
	"time"
)

func parseTime(t *testing.T, text string) time.Time {
	t.Helper()
	parsed, err := time.Parse("2006-01-02T15:04Z07:00", text)
	if err != nil {
		t.Fatal(err)
	}
	return parsed.UTC()
}

func planOf(t *testing.T, expression, zone string) *plan {
	t.Helper()
	p, err := (&Definition{Command: "read /3", Filter: "*", Cron: expression, TimeZone: zone, MaxDelay: "1h"}).parse()
	if err != nil {
		t.Fatal(err)
	}
	return &p
}

func TestCalendarAtChangesOfTheClocks(t *testing.T) {
	for _, c := range []struct{ cron, zone, times string }{
		{"30 2 * * *", "Europe/Berlin", "2027-03-27T02:30+01:00 2027-03-28T03:00+02:00 2027-03-29T02:30+02:00"},
		{"30 2 * * *", "Europe/Berlin", "2027-10-30T02:30+02:00 2027-10-31T02:30+02:00 2027-11-01T02:30+01:00"},
		{"30 2 * * *", "Europe/Berlin", "2027-10-31T02:10+01:00 2027-11-01T02:30+01:00"},
		{"0,30 2,3 * * *", "Europe/Berlin", "2027-03-28T01:59+01:00 2027-03-28T03:00+02:00 2027-03-28T03:30+02:00"},
		{"30 * * * *", "Europe/Berlin", "2027-03-28T01:30+01:00 2027-03-28T03:30+02:00"},
		{"30 * * * *", "Europe/Berlin", "2027-10-31T01:30+02:00 2027-10-31T02:30+02:00 2027-10-31T02:30+01:00 2027-10-31T03:30+01:00"},
		{"@daily", "America/Santiago", "2026-09-05T00:00-04:00 2026-09-06T01:00-03:00 2026-09-07T00:00-03:00"},
		{"15 2 * * *", "Australia/Lord_Howe", "2026-10-03T02:15+10:30 2026-10-04T02:30+11:00 2026-10-05T02:15+11:00"},
		{"0 12 * * *", "Europe/Berlin", "2040-12-30T12:00+01:00 2040-12-31T12:00+01:00 2041-01-01T12:00+01:00"},
		{"0 0 29 2 *", "Europe/Berlin", "2024-02-29T00:00+01:00 2028-02-29T00:00+01:00"},
		{"0 6 * * MON", "+05:45", "2027-01-04T06:00+05:45 2027-01-11T06:00+05:45"},
	} {
		p := planOf(t, c.cron, c.zone)
		times := strings.Fields(c.times)
		for i, want := range times[1:] {
			if got := p.next(parseTime(t, times[i])); !got.Equal(parseTime(t, want)) {
				t.Errorf("%q in %s: after %s comes %s, want %s", c.cron, c.zone, times[i], got.In(p.zone), want)
			}
		}
	}
}

func TestInvalidCronExpressions(t *testing.T) {
	for _, text := range []string{"TZ=UTC", "CRON_TZ=UTC 0 0 * * *", "@every 1h", "0 0 30 2 *", ", * * * *", "* * * *", "0 0 0 * * *", "61 * * * *"} {
		if _, err := parseCalendar(text, time.UTC); err == nil {
			t.Errorf("%q was accepted", text)
		}
	}
}
