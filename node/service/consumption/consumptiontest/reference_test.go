package consumptiontest_test

import (
	"maps"
	"slices"
	"time"
)

// This file computes consumption from the rules in the manual as plainly as possible. It shares no code with
// the implementation: it has all readings in memory, counts in thousandths, and knows the calendar only through the
// local dates of instants. It does not judge plausibility, which the simulated meters of package metering test.

// referenceQuery is a query for the series W.use in litres.
type referenceQuery struct {
	zone      *time.Location
	from, to  string // dates
	layout    string // formats the name of a period
	isTotal   bool
	interval  time.Duration
	tolerance time.Duration
	rollover  int64 // in thousandths
}

// referenceRow is the consumption in one period, in thousandths.
type referenceRow struct {
	period             string
	start, end         time.Time
	days               int
	value, unallocated int64
	readings, expected int
	hasValue           bool
	flags              map[string]bool
}

const day = 24 * time.Hour

// startOfDate returns the first instant whose local date is the given date or later. All offsets of the tested zones
// are multiples of a quarter of an hour.
func startOfDate(date string, zone *time.Location) time.Time {
	t, _ := time.Parse(time.DateOnly, date)
	for t = t.Add(-day); t.In(zone).Format(time.DateOnly) < date; {
		t = t.Add(15 * time.Minute)
	}
	return t
}

func addDays(date string, days int) string {
	t, _ := time.Parse(time.DateOnly, date)
	return t.AddDate(0, 0, days).Format(time.DateOnly)
}

func (q referenceQuery) emptyRows() (rows []*referenceRow) {
	for date := q.from; date < q.to; date = addDays(date, 1) {
		if name := date[:len(q.layout)]; rows == nil || rows[len(rows)-1].period != name {
			rows = append(rows, &referenceRow{period: name, start: startOfDate(date, q.zone), flags: map[string]bool{}})
		}
		row := rows[len(rows)-1]
		row.end, row.days = startOfDate(addDays(date, 1), q.zone), row.days+1
	}
	return rows
}

// compute returns the rows for readings that are listed in the order in which they were stored.
func (q referenceQuery) compute(stored []reading) []*referenceRow {
	rows := q.emptyRows()
	rowOf := func(at time.Time) *referenceRow {
		for _, row := range rows {
			if at.After(row.start) && !at.After(row.end) {
				return row
			}
		}
		return &referenceRow{flags: map[string]bool{}} // outside the range
	}
	lastStored := map[int64]reading{}
	for _, r := range stored {
		switch {
		case r.at.Before(rows[0].start.Add(-35*day)) || r.at.After(rows[len(rows)-1].end.Add(35*day)):
		case r.unit != "l":
			rowOf(r.at).flags["unit"] = true
		default:
			lastStored[r.at.UnixMilli()] = r
		}
	}
	var readings []reading
	for _, at := range slices.Sorted(maps.Keys(lastStored)) {
		if r := lastStored[at]; r.thousandths == invalidReading {
			rowOf(r.at).flags["discarded"] = true
		} else {
			readings = append(readings, r)
		}
	}
	if q.isTotal {
		q.addDifferences(readings, rows, rowOf)
		endsInvalid := func(boundary time.Time) bool {
			var last reading
			for _, r := range lastStored {
				if r.at.After(last.at) && !r.at.After(boundary) {
					last = r
				}
			}
			return last.thousandths == invalidReading
		}
		for _, row := range rows {
			row.flags["gap"] = row.flags["gap"] || endsInvalid(row.start) || endsInvalid(row.end)
		}
	} else {
		q.addIntervals(readings, rows, rowOf)
	}
	for _, row := range rows {
		if !row.hasValue {
			row.flags = map[string]bool{"missing": true, "unit": row.flags["unit"]}
		}
	}
	return rows
}

// invalidReading is the largest unsigned 32-bit integer, in thousandths.
const invalidReading = 4294967295_000

func (q referenceQuery) addIntervals(readings []reading, rows []*referenceRow, rowOf func(time.Time) *referenceRow) {
	var counted time.Time
	distinct := map[*referenceRow]int{}
	for _, r := range readings {
		row := rowOf(r.at)
		row.value, row.readings, row.hasValue = row.value+r.thousandths, row.readings+1, true
		if r.at.Sub(counted) > q.interval/2 {
			counted = r.at
			distinct[row]++
		}
	}
	for _, row := range rows {
		length := row.end.Sub(row.start)
		if q.interval == day {
			length = time.Duration(row.days) * day
		}
		row.expected = int(length / q.interval)
		row.flags["gap"] = distinct[row] < row.expected
		row.flags["excess"] = time.Duration(row.readings-1)*q.interval >= length
	}
}

func (q referenceQuery) isCovered(boundary time.Time, readings []reading) bool {
	earliest := boundary.Add(-q.tolerance)
	if q.tolerance%day == 0 {
		earliest = startOfDate(addDays(boundary.In(q.zone).Format(time.DateOnly), -int(q.tolerance/day)), q.zone)
	}
	if n := len(readings); n > 1 { // no reading may have been due after the last one
		var pauses []time.Duration
		for i := max(n-15, 1); i < n; i++ {
			pauses = append(pauses, readings[i].at.Sub(readings[i-1].at))
		}
		slices.Sort(pauses)
		if boundary.Sub(readings[n-1].at) >= pauses[(len(pauses)-1)/2] {
			return false
		}
	}
	return slices.ContainsFunc(readings, func(r reading) bool {
		return r.at.Equal(boundary) || r.at.Before(boundary) && r.at.After(earliest)
	})
}

func (q referenceQuery) addDifferences(readings []reading, rows []*referenceRow, rowOf func(time.Time) *referenceRow) {
	var uncovered []time.Time
	for _, row := range rows {
		for _, boundary := range []time.Time{row.start, row.end} {
			if !q.isCovered(boundary, readings) {
				row.flags["gap"], uncovered = true, append(uncovered, boundary)
			}
		}
	}
	for i, r := range readings {
		row := rowOf(r.at)
		if row.readings++; i == 0 {
			continue
		}
		previous := readings[i-1]
		difference := r.thousandths - previous.thousandths
		if difference < 0 {
			difference, row.flags["rollover"] = difference+q.rollover, true
		}
		row.hasValue = true
		if slices.ContainsFunc(uncovered, func(b time.Time) bool { return !b.Before(previous.at) && b.Before(r.at) }) {
			row.unallocated += difference
		} else {
			row.value += difference
		}
	}
}
