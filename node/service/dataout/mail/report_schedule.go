package mail

import (
	"time"

	"dormouse/internal/domain/metering"
	"dormouse/internal/util/timing"
)

// schedule decides when the periods of a report are due.
type schedule struct {
	monthly bool
	after   time.Duration // elapsed time, so a clock change moves the local time at which a period is due
	zone    *time.Location
}

// period is one day or one month of a schedule's local calendar.
type period struct {
	label    string // such as 2026-10 or 2026-10-25; labels of equal length sort by time
	from, to time.Time
}

func (s schedule) layout() string {
	if s.monthly {
		return "2006-01"
	}
	return time.DateOnly
}

// periodOf returns the period that contains a calendar date, or the period that lies offset periods after it. Only
// the year, month and day of date count.
func (s schedule) periodOf(date time.Time, offset int) period {
	year, month, day := date.Date()
	first := time.Date(year, month, day+offset, 0, 0, 0, 0, time.UTC)
	next := first.AddDate(0, 0, 1)
	if s.monthly {
		first = time.Date(year, month+time.Month(offset), 1, 0, 0, 0, 0, time.UTC)
		next = first.AddDate(0, 1, 0)
	}
	start := func(t time.Time) time.Time { return metering.StartOfDay(t.Year(), t.Month(), t.Day(), s.zone) }
	return period{first.Format(s.layout()), start(first), start(next)}
}

// parse returns the period that lies offset periods after the one with the given label. It returns false if the
// label is not one of this schedule.
func (s schedule) parse(label string, offset int) (period, bool) {
	date, err := time.Parse(s.layout(), label)
	return s.periodOf(date, offset), err == nil
}

// dueAt returns the time from which a period may be sent.
func (s schedule) dueAt(p period) time.Time { return p.to.Add(s.after) }

// waitsUntil returns the time up to which a period that is due may wait for readings that have not arrived. A day waits
// for a meter's next daily upload, but leaves an hour for its delivery before the next day is due.
func (s schedule) waitsUntil(p period) time.Time {
	if s.monthly {
		return p.to.Add(3 * 24 * time.Hour)
	}
	following, _ := s.parse(p.label, 1)
	return timing.Min(p.to.Add(24*time.Hour), s.dueAt(following).Add(-time.Hour))
}

// latestDue returns the most recent period that is due at the given time.
func (s schedule) latestDue(now time.Time) period {
	// The search begins with the current date, because a clock that is set back across midnight shows that date
	// again after the next day has begun.
	date := now.Add(-s.after).In(s.zone)
	for offset := 0; ; offset-- {
		if p := s.periodOf(date, offset); !s.dueAt(p).After(now) {
			return p
		}
	}
}

// next returns the period to send after the one labelled last, which is empty if no period has been sent. Periods
// that were missed in between are skipped. The result is not due yet if the report is up to date.
func (s schedule) next(last string, now time.Time) period {
	latest := s.latestDue(now)
	if following, ok := s.parse(last, 1); ok && following.label > latest.label {
		return following
	}
	return latest
}
