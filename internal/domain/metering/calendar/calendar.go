// Package calendar divides time into the days and months of a time zone.
//
// A day begins at its first local instant. That is not always midnight: where the clocks jump from 00:00 to 01:00,
// the day begins at 01:00, and where midnight occurs twice, the day begins at the first one. The package has no clock.
package calendar

import (
	"iter"
	"time"

	"dormouse/codec/series"
)

// Unit is the length of a calendar period.
type Unit string

// These are the units of periods.
const (
	Day   Unit = "day"
	Month Unit = "month"
)

// StartOfDay returns the first instant of a date in the zone. Like time.Date, it normalizes the date, so that
// 32 October is 1 November.
func StartOfDay(year int, month time.Month, day int, zone *time.Location) time.Time {
	noon := time.Date(year, month, day, 12, 0, 0, 0, zone) // clocks can skip or repeat midnight, but not noon
	return series.Interval{Count: 1, Unit: 'd'}.StartIn(noon, zone).In(zone)
}

// Start returns the start of the period that contains t, in the time zone of t.
func (u Unit) Start(t time.Time) time.Time { return u.Add(t, 0) }

// Divides reports whether the range between the two times consists of whole days or months.
func (u Unit) Divides(from, to time.Time) bool {
	return u.Start(from).Equal(from) && u.Start(to).Equal(to)
}

// Add returns the start of the period that lies n periods after the period that contains t, in the time zone of t.
// The number n may be negative.
func (u Unit) Add(t time.Time, n int) time.Time {
	year, month, day := t.Date()
	if u == Month {
		return StartOfDay(year, month+time.Month(n), 1, t.Location())
	}
	return StartOfDay(year, month, day+n, t.Location())
}

// Name returns the name of the period that contains t, such as 2026-10 for a month and 2026-10-25 for a day.
func (u Unit) Name(t time.Time) string {
	if u == Month {
		return t.Format("2006-01")
	}
	return t.Format(time.DateOnly)
}

// Period is one day or one month. End is the start of the next period.
type Period struct {
	Start, End time.Time
}

// Periods returns the periods from the one that contains from to the last one that starts before to, in the time
// zone of from. A date that the zone has skipped, such as 30 December 2011 in Samoa, has no period.
func (u Unit) Periods(from, to time.Time) iter.Seq[Period] {
	return func(yield func(Period) bool) {
		start := u.Start(from)
		for n := 1; start.Before(to); n++ {
			end := u.Add(from, n)
			if !end.After(start) {
				continue
			}
			if !yield(Period{start, end}) {
				return
			}
			start = end
		}
	}
}
