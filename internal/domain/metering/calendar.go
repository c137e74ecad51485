package metering

import (
	"iter"
	"time"

	"dormouse/codec/series"
)

// CalendarUnit is the length of a calendar period.
type CalendarUnit string

// These are the units of periods.
const (
	ByDay   CalendarUnit = "day"
	ByMonth CalendarUnit = "month"
)

// StartOfDay returns the first instant of a date in the zone. Like time.Date, it normalizes the date, so that
// 32 October is 1 November.
func StartOfDay(year int, month time.Month, day int, zone *time.Location) time.Time {
	noon := time.Date(year, month, day, 12, 0, 0, 0, zone) // clocks can skip or repeat midnight, but not noon
	return series.Interval{Count: 1, Unit: 'd'}.StartIn(noon, zone).In(zone)
}

// Start returns the start of the period that contains t, in the time zone of t.
func (u CalendarUnit) Start(t time.Time) time.Time { return u.Add(t, 0) }

// Divides reports whether the range between the two times consists of whole days or months.
func (u CalendarUnit) Divides(from, to time.Time) bool {
	return u.Start(from).Equal(from) && u.Start(to).Equal(to)
}

// Add returns the start of the period that lies n periods after the period that contains t, in the time zone of t.
// The number n may be negative.
func (u CalendarUnit) Add(t time.Time, n int) time.Time {
	year, month, day := t.Date()
	if u == ByMonth {
		return StartOfDay(year, month+time.Month(n), 1, t.Location())
	}
	return StartOfDay(year, month, day+n, t.Location())
}

// Name returns the name of the period that contains t, such as 2026-10 for a month and 2026-10-25 for a day.
func (u CalendarUnit) Name(t time.Time) string {
	if u == ByMonth {
		return t.Format("2006-01")
	}
	return t.Format(time.DateOnly)
}

// CalendarPeriod is one day or one month. End is the start of the next period.
type CalendarPeriod struct {
	Start, End time.Time
}

// Periods returns the periods from the one that contains from to the last one that starts before to, in the time
// zone of from. A date that the zone has skipped, such as 30 December 2011 in Samoa, has no period.
func (u CalendarUnit) Periods(from, to time.Time) iter.Seq[CalendarPeriod] {
	return func(yield func(CalendarPeriod) bool) {
		start := u.Start(from)
		for n := 1; start.Before(to); n++ {
			end := u.Add(from, n)
			if !end.After(start) {
				continue
			}
			if !yield(CalendarPeriod{start, end}) {
				return
			}
			start = end
		}
	}
}
