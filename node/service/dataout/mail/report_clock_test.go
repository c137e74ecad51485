package mail

import (
	"testing"
	"time"

	"dormouse/codec/ids"
	"dormouse/codec/wire"
	"dormouse/node/core/system"
)

func TestProgressOfAClockThatWasAhead(t *testing.T) {
	daily := mustSchedule(t, ReportDay, "1h", "UTC")
	now := time.Date(2027, 1, 15, 12, 0, 0, 0, time.UTC)
	later := now.AddDate(0, 0, 20)
	for name, c := range map[string]struct {
		stored reportProgress
		period string
		isDue  bool
	}{
		"a right clock":          {reportProgress{LastPeriod: "2027-01-14", LastSent: now}, "2027-01-15", false},
		"sent ahead":             {reportProgress{Previous: "2027-01-14", LastPeriod: "2027-02-03", LastSent: later}, "2027-01-15", false},
		"sent ahead twice":       {reportProgress{Previous: "2027-02-02", LastPeriod: "2027-02-03", LastSent: later}, "2027-01-14", true},
		"sent ahead by 0.5.0":    {reportProgress{LastPeriod: "2027-02-03", LastSent: later}, "2027-01-14", true},
		"claimed ahead, and cut": {reportProgress{LastPeriod: "2027-01-13", Claim: 1, NotBefore: later}, "2027-01-14", true},
	} {
		next := c.stored.withoutFuture(daily, now).nextTask(new(definition), daily, now)
		if next.period.label != c.period || next.due.After(now) == c.isDue {
			t.Errorf("%s: the period %s is due at %v", name, next.period.label, next.due)
		}
	}
}

func TestEmailThatWasSentEarlyIsSentAgainOnTime(t *testing.T) {
	reportInWorld(t, func(w *reportWorld) {
		w.add(ReportDay)
		w.wait(soon)
		w.stop()
		d, err := w.Find("acme", "north")
		w.check(err)
		due := time.Date(2000, 1, 2, 1, 0, 0, 0, time.UTC)
		early, err := encodeProgress(reportProgress{ID: d.Record.ID, Previous: "1999-12-31", LastPeriod: "2000-01-01", LastSent: due.Add(time.Second)})
		w.check(err)
		at, _ := w.door.Led(ids.System)
		w.check(w.group.Turn(w.t.Context(), at, nil, func(c *system.Change) error {
			c.Batch.Put(wire.ClassDefinition, progressKey("acme", "north"), early)
			return nil
		}))
		w.restart()
		w.wait(time.Until(due) + soon)
		w.expectMails("1999-12-31", "2000-01-01")
	})
}
