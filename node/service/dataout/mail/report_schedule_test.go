package mail

import (
	"testing"
	"time"
)

func mustSchedule(t *testing.T, every, after, zone string) schedule {
	t.Helper()
	s, err := (&ReportDefinition{Every: every, After: after, TimeZone: zone}).schedule()
	if err != nil {
		t.Fatal(err)
	}
	return s
}

func TestNextPeriod(t *testing.T) {
	const berlin = "Europe/Berlin"
	for _, c := range []struct {
		name, every, after, zone, last, now string
		label, due                          string
		hours                               float64
	}{
		{"new report", ReportMonth, "30h", berlin, "", "2026-11-02T05:00:00Z", "2026-10", "2026-11-02T05:00:00Z", 745},
		{"new report, a moment earlier", ReportMonth, "30h", berlin, "", "2026-11-02T04:59:59Z", "2026-09", "2026-10-02T04:00:00Z", 720},
		{"up to date", ReportMonth, "30h", berlin, "2026-10", "2026-11-20T00:00:00Z", "2026-11", "2026-12-02T05:00:00Z", 720},
		{"downtime", ReportMonth, "0s", "UTC", "2026-01", "2027-01-31T00:00:00Z", "2026-12", "2027-01-01T00:00:00Z", 744},
		{"leap year", ReportMonth, "2d", "UTC", "2028-01", "2028-02-10T00:00:00Z", "2028-02", "2028-03-03T00:00:00Z", 696},
		{"end of summer time", ReportDay, "1h", berlin, "2026-10-24", "2026-10-25T22:30:00Z", "2026-10-25", "2026-10-26T00:00:00Z", 25},
		{"start of summer time", ReportDay, "0s", berlin, "", "2026-03-29T22:00:00Z", "2026-03-29", "2026-03-29T22:00:00Z", 23},
		{"delay longer than the period", ReportDay, "30h", "UTC", "", "2026-05-10T05:00:00Z", "2026-05-07", "2026-05-09T06:00:00Z", 24},
		{"midnight is skipped", ReportDay, "0s", "America/Santiago", "", "2026-09-06T04:00:00Z", "2026-09-05", "2026-09-06T04:00:00Z", 24},
		{"midnight occurs twice", ReportDay, "0s", "America/Havana", "2026-10-31", "2026-11-01T05:30:00Z", "2026-11-01", "2026-11-02T05:00:00Z", 25},
		{"fixed offset", ReportDay, "0s", "+05:45", "", "2026-05-09T18:15:00Z", "2026-05-09", "2026-05-09T18:15:00Z", 24},
		{"zone changed to a later one", ReportMonth, "0s", "America/Denver", "2026-10", "2026-11-01T07:00:00Z", "2026-11", "2026-12-01T07:00:00Z", 721},
		{"clock set back", ReportDay, "0s", "UTC", "2026-05-09", "2026-05-03T12:00:00Z", "2026-05-10", "2026-05-11T00:00:00Z", 24},
		{"changed from days to months", ReportMonth, "0s", "UTC", "2026-11-04", "2026-11-05T12:00:00Z", "2026-10", "2026-11-01T00:00:00Z", 744},
	} {
		s := mustSchedule(t, c.every, c.after, c.zone)
		now, _ := time.Parse(time.RFC3339, c.now)
		p := s.next(c.last, now)
		due, hours := s.dueAt(p).UTC().Format(time.RFC3339), p.to.Sub(p.from).Hours()
		if p.label != c.label || due != c.due || hours != c.hours {
			t.Errorf("%s: got %s with %v hours, due at %s", c.name, p.label, hours, due)
		}
	}
}

// A node that looks at the schedule every hour must send periods that follow each other without a gap or an overlap.
func TestPeriodsCoverAYear(t *testing.T) {
	for _, zone := range []string{"Europe/Berlin", "America/Santiago", "America/Havana", "Australia/Lord_Howe", "Asia/Beirut"} {
		s := mustSchedule(t, ReportDay, "90m", zone)
		start := time.Date(2026, 1, 1, 0, 0, 0, 0, time.UTC)
		last, sent := s.latestDue(start), 0
		for now := start; !now.After(start.AddDate(1, 0, 0)); now = now.Add(time.Hour) {
			p := s.next(last.label, now)
			if s.dueAt(p).After(now) {
				continue
			}
			if !p.from.Equal(last.to) || now.Sub(s.dueAt(p)) >= time.Hour || p.from.Format(time.DateOnly) != p.label {
				t.Fatalf("%s at %v: %+v follows %+v", zone, now, p, last)
			}
			last, sent = p, sent+1
		}
		if sent != 365 {
			t.Errorf("%s: %d days were sent", zone, sent)
		}
	}
}
