package reports

import (
	"testing"
	"time"
)

func TestProgressOfAClockThatWasAhead(t *testing.T) {
	daily := mustSchedule(t, Day, "1h", "UTC")
	now := time.Date(2027, 1, 15, 12, 0, 0, 0, time.UTC)
	later := now.AddDate(0, 0, 20)
	for name, c := range map[string]struct {
		stored progress
		period string
		isDue  bool
	}{
		"a right clock":          {progress{LastPeriod: "2027-01-14", LastSent: now}, "2027-01-15", false},
		"sent ahead":             {progress{Previous: "2027-01-14", LastPeriod: "2027-02-03", LastSent: later}, "2027-01-15", false},
		"sent ahead twice":       {progress{Previous: "2027-02-02", LastPeriod: "2027-02-03", LastSent: later}, "2027-01-14", true},
		"sent ahead by 0.5.0":    {progress{LastPeriod: "2027-02-03", LastSent: later}, "2027-01-14", true},
		"claimed ahead, and cut": {progress{LastPeriod: "2027-01-13", Claim: 1, NotBefore: later}, "2027-01-14", true},
	} {
		next := c.stored.withoutFuture(daily, now).nextTask(new(definition), daily, now)
		if next.period.label != c.period || next.due.After(now) == c.isDue {
			t.Errorf("%s: the period %s is due at %v", name, next.period.label, next.due)
		}
	}
}
