package consumption_test

import (
	"maps"
	"slices"
	"time"
)

// This file computes consumption from the rules in docs/consumption.md as plainly as possible. It shares no code with
// the implementation: it has all readings in memory, counts in thousandths, and knows the calendar only through the
// local dates of instants.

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
	rows, readings := q.computeLookingBack(stored, 35*day)
	totalsBefore := map[int64]bool{}
	for _, r := range readings {
		if !r.at.After(rows[0].start) {
			totalsBefore[r.thousandths] = true
		}
	}
	hasRisen := slices.ContainsFunc(rows, func(row *referenceRow) bool { return row.value+row.unallocated != 0 })
	if q.isTotal && len(totalsBefore) == 1 && hasRisen {
		rows, _ = q.computeLookingBack(stored, 400*day)
	}
	return rows
}

// computeLookingBack returns the rows, and the valid readings that it has considered.
func (q referenceQuery) computeLookingBack(stored []reading, lookBack time.Duration) ([]*referenceRow, []reading) {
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
		case r.at.Before(rows[0].start.Add(-lookBack)) || r.at.After(rows[len(rows)-1].end.Add(35*day)):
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
		q.addDifferences(withoutGlitches(readings, rowOf), rows, rowOf)
	} else {
		q.addIntervals(readings, rows, rowOf)
	}
	for _, row := range rows {
		if !row.hasValue {
			row.flags = map[string]bool{"missing": true, "unit": row.flags["unit"]}
		}
	}
	return rows, readings
}

// invalidReading is the largest unsigned 32-bit integer, in thousandths.
const invalidReading = 4294967295_000

func (q referenceQuery) addIntervals(readings []reading, rows []*referenceRow, rowOf func(time.Time) *referenceRow) {
	for _, r := range readings {
		row := rowOf(r.at)
		row.value, row.readings, row.hasValue = row.value+r.thousandths, row.readings+1, true
	}
	for _, row := range rows {
		length := row.end.Sub(row.start)
		if q.interval == day {
			length = time.Duration(row.days) * day
		}
		row.expected = int(length / q.interval)
		row.flags["gap"] = row.readings < row.expected
		row.flags["excess"] = time.Duration(row.readings-1)*q.interval >= length
	}
}

func withoutGlitches(readings []reading, rowOf func(time.Time) *referenceRow) (kept []reading) {
	for i, r := range readings {
		isDifferent := func(other reading) bool { return other.thousandths != r.thousandths }
		if distance := slices.IndexFunc(readings[i:], isDifferent); distance > 0 && len(kept) > 0 {
			previous, value, next := kept[len(kept)-1].thousandths, r.thousandths, readings[i+distance].thousandths
			isDip := value < previous && next >= previous
			isSpike := value > 1000*max(previous, 1000) && next >= previous && next < value
			if isDip || isSpike {
				rowOf(r.at).flags["discarded"] = true
				continue
			}
		}
		kept = append(kept, r)
	}
	return kept
}

func (q referenceQuery) isCovered(boundary time.Time, readings []reading) bool {
	earliest := boundary.Add(-q.tolerance)
	if q.tolerance%day == 0 {
		earliest = startOfDate(addDays(boundary.In(q.zone).Format(time.DateOnly), -int(q.tolerance/day)), q.zone)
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
	var changes []referenceChange
	for i, r := range readings {
		row := rowOf(r.at)
		if q.rollover > 0 && r.thousandths > q.rollover {
			row.flags["reset"] = true
		}
		if row.readings++; i == 0 {
			continue
		}
		previous := readings[i-1]
		difference := r.thousandths - previous.thousandths
		fromTopTenth := previous.thousandths >= q.rollover/10*9 && previous.thousandths <= q.rollover
		toBottomTenth := r.thousandths >= 0 && r.thousandths <= q.rollover/10
		switch {
		case difference >= 0:
		case q.rollover > 0 && fromTopTenth && toBottomTenth:
			difference, row.flags["rollover"] = difference+q.rollover, true
		default:
			difference, row.flags["reset"] = 0, true
		}
		if r.thousandths != previous.thousandths {
			changes = append(changes, referenceChange{previous.thousandths, r.thousandths, row})
		}
		row.hasValue = true
		if slices.ContainsFunc(uncovered, func(b time.Time) bool { return !b.Before(previous.at) && b.Before(r.at) }) {
			row.unallocated += difference
		} else {
			row.value += difference
		}
	}
	flagFalseJumps(changes)
}

// referenceChange is a step between two different totals, with the row of the later one.
type referenceChange struct {
	from, to int64
	row      *referenceRow
}

func flagFalseJumps(changes []referenceChange) {
	for i, fall := range changes {
		if fall.to > fall.from {
			continue
		}
		if i > 0 {
			c := changes[i-1]
			isUndone := fall.to >= c.from && 10*(fall.to-c.from) <= c.to-c.from
			if c.from != 0 && (isUndone || c.to > 1000*max(c.from, 1000)) {
				c.row.flags["reset"], fall.row.flags["reset"] = true, true
			}
		}
		for _, c := range changes[i+1 : min(i+11, len(changes))] {
			if c.to >= fall.from && 10*(c.from-fall.to) <= fall.from-fall.to {
				c.row.flags["reset"], fall.row.flags["reset"] = true, true
			}
		}
	}
}
