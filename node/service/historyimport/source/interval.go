package source

import (
	"fmt"
	"regexp"
	"time"

	"dormouse/codec/series"
	"dormouse/node/api"
	"dormouse/node/core/table"
)

// dormouse stores an amount at the end of its interval. This file handles the tables that date it in another way: by the
// start of the interval, or by the time of its end together with the date of its start.

// The values of Options.Midnight.
const (
	midnightStart = "start"
	midnightEnd   = "end"
)

func (s *settings) parseInterval() (err error) {
	if s.StartOfInterval == "" || s.StartOfInterval == noColumn {
		return nil
	}
	s.interval, err = series.ParseInterval(s.StartOfInterval)
	_, isFixed := fixedUnits[s.interval.Unit]
	switch {
	case err != nil:
		return badOption("%s is not valid for the option startOfInterval. Specify a length, such as 15m, 1h, 1d or 1M.", quote(s.StartOfInterval))
	case !isFixed && s.zone == nil:
		return badOption("The length of days and months depends on the time zone, so specify the option timeZone with the option startOfInterval.")
	case s.Midnight == midnightEnd:
		return badOption("The option startOfInterval says that times are starts, so do not set the option midnight to end.")
	}
	return nil
}

// These are the units of a series.Interval: those with a fixed length in milliseconds, and those of the calendar.
var (
	fixedUnits    = map[byte]int64{'s': 1000, 'm': 60_000, 'h': millisPerHour}
	daysOfUnits   = map[byte]int{'d': 1, 'w': 7}
	monthsOfUnits = map[byte]int{'M': 1, 'q': 3, 'y': 12}
)

// usualLength returns the approximate length of the intervals in milliseconds, or 0 if the times are no starts.
func (s *settings) usualLength() int64 {
	if s.interval.Count == 0 {
		return 0
	}
	days := daysOfUnits[s.interval.Unit] + 30*monthsOfUnits[s.interval.Unit]
	return s.fixedLength() + int64(s.interval.Count*days)*millisPerDay
}

// checkIntervalLength returns a cause if the distances between the rows of the file contradict the options.
func (r *Reader) checkIntervalLength() (cause string) {
	l := r.layout
	if l.interval.Count == 0 {
		return ""
	}
	q := r.sequence()
	switch {
	case q.overlapRow != 0:
		return fmt.Sprintf("intervals of %s would overlap, as row %d and the previous row of its series show: set the option startOfInterval "+
			"to the distance between the rows, and import rows with other distances from a file of their own", l.StartOfInterval, q.overlapRow)
	case q.shiftedRow != 0 && l.zone == nil:
		return fmt.Sprintf("the intervals of %s move by an hour in row %d, as they do when the clocks change: specify the option timeZone, "+
			"which can be UTC if all intervals have the same length", l.StartOfInterval, q.shiftedRow)
	}
	return ""
}

// fixedLength returns the length of the intervals in milliseconds, or 0 if it depends on the calendar.
func (s *settings) fixedLength() int64 { return int64(s.interval.Count) * fixedUnits[s.interval.Unit] }

// isShifted reports whether the step between two times of a series is an hour off a multiple of the intervals' length, at
// a time when the clocks may have changed.
func (s *settings) isShifted(from, to int64) bool {
	const margin = 5 * 60_000 // for times that are a little late
	length := s.fixedLength()
	if length <= millisPerHour {
		return false
	}
	from, to = min(from, to), max(from, to)
	rest := (to - from) % length
	shift := min(rest, length-rest)
	if shift < millisPerHour-margin || shift > millisPerHour+margin {
		return false
	}
	return s.zone == nil || offsetAt(from-millisPerDay, s.zone) != offsetAt(to+millisPerDay, s.zone)
}

// endOfFixedInterval returns the end of an interval of hours, minutes or seconds. If the clocks change within a long
// interval, it ends where the file begins the next one: either by the clock, or after the full length.
func (r *Reader) endOfFixedInterval(start int64) int64 {
	l := r.layout
	length := l.fixedLength()
	end := start + length
	if l.zone == nil || length <= millisPerHour {
		return end
	}
	offset := offsetAt(start, l.zone)
	shift := offsetAt(end, l.zone) - offset
	if shift == 0 {
		return end
	}
	// Local times with regular steps follow the clock, and so do absolute times whose steps shift.
	q := r.sequence()
	followsClock := q.hasLocalTimes != (q.shiftedRow != 0)
	if !q.hasLocalTimes && start >= q.lastTime { // no row shows the end
		grid := min(length, millisPerDay)
		followsClock = followsClock || (start+offset)%grid == 0 && start%grid != 0
	}
	if !followsClock {
		return end
	}
	_, change := time.UnixMilli(start).In(l.zone).ZoneBounds()
	return max(end-shift, change.UnixMilli()) // the clocks may have skipped the end
}

// endOfInterval returns the end of the interval that begins at start, or the cause why it has none.
func (r *Reader) endOfInterval(start int64) (end int64, cause string) {
	s := r.layout.settings
	count := s.interval.Count
	end = r.endOfFixedInterval(start)
	if end == start {
		from := time.UnixMilli(start).In(s.zone)
		months := count * monthsOfUnits[s.interval.Unit]
		days := count * daysOfUnits[s.interval.Unit]
		noon := time.Date(from.Year(), from.Month()+time.Month(months), from.Day()+days, 12, 0, 0, 0, s.zone)
		if months > 0 && noon.Day() != from.Day() {
			return 0, fmt.Sprintf("the interval that begins on %s would end on a day that its month does not have: check the option startOfInterval",
				from.Format(time.DateOnly))
		}
		end = from.AddDate(0, months, days).UnixMilli()
		oneDay := series.Interval{Count: 1, Unit: 'd'}
		if oneDay.StartIn(from, s.zone).Equal(from) { // clocks can skip or repeat midnight
			end = oneDay.StartIn(noon, s.zone).UnixMilli()
		}
	}
	if end > series.MaxTime {
		return 0, "the interval ends after the year 4199: check the option startOfInterval"
	}
	return end, ""
}

// namesStart matches the name of a column that holds the starts of intervals. The Dutch "van" also means "of", so no word
// may follow it.
var namesStart = regexp.MustCompile(`(?i:beginn|anfang|(^|\PL)(start|begin|począt|d[eé]but|in[ií][cz]i|alku|` +
	`(from|von|ab|od|vanaf|desde|dal|dalle|fra|från)($|\PL)|van *($|[(\[])))|\p{Ll}(Start|Begin|From|D[eé]but)`)

// checkIntervalStarts refuses a table whose header says that its times are starts, unless an option says what to do.
func (l *layout) checkIntervalStarts() error {
	if l.StartOfInterval != "" || !namesStart.MatchString(l.header[l.time]) {
		return nil
	}
	return refuse("The column %s seems to hold the start of an interval, but an amount is stored at the end of its interval. Specify the "+
		"length with the option startOfInterval, such as 15m or 1h. If the values were measured at these times, as the readings of a "+
		"counter are, set the option startOfInterval to -.", quote(l.header[l.time]))
}

// dayOfEnd returns the day on which the time of a row lies. That is the day after its date if the row ends an interval at or
// after midnight, and has the date of the interval's start. If the row seems to lie on that day and no option decides, the
// result is a cause.
func (r *Reader) dayOfEnd(cells []table.Value, s *stamp, day int64, text string) (_ int64, cause string) {
	l := r.layout
	if l.Midnight == midnightStart || l.isExport && l.Midnight == "" {
		return day, ""
	}
	mayBeEnd := l.interval.Count == 0
	endsDay := mayBeEnd && l.startsBeforeMidnight(cells, s)
	passes, isTwice, isKnown := false, false, true
	mayBeOdd := (!s.hasOffset || l.Midnight == midnightEnd) && r.watchSequence(cells, s.momentOn(day, r.reading.Row))
	if mayBeOdd {
		q := r.sequence()
		date := q.dateOf(q.seriesOf(l, cells), day)
		passes, isKnown = q.passesMidnight(date, r.reading.Row, s.clock)
		isTwice = s.hasClock && s.clock == 0 && q.twiceMidnights[date]
	}
	switch {
	case !isKnown:
		return 0, "the file passes midnight within a date too often to check its dates: split the file"
	case isTwice:
		return 0, fmt.Sprintf("several rows of the series have %s, so they cannot all end that date: remove the row that begins the "+
			"date, or give it the previous date", quote(text))
	case l.Midnight == midnightEnd && (s.clock == 0 || endsDay):
		return day + millisPerDay, ""
	case endsDay || passes && mayBeEnd && s.clock == 0:
		return 0, fmt.Sprintf("%s comes after a later time of the same date, so it may lie at or after the end of that day: set the option "+
			"midnight to end if so, and otherwise to start", quote(text))
	case passes:
		return 0, fmt.Sprintf("%s comes after a later time of the same date, so it may lie on the next day, as in a gas day: if so, give "+
			"the rows from midnight on their calendar date, and otherwise set the option midnight to start", quote(text))
	}
	return day, ""
}

// startsBeforeMidnight reports whether a row has the start of an interval in a column before its time, and that interval
// reaches midnight, as in 23:45;00:00.
func (l *layout) startsBeforeMidnight(cells []table.Value, end *stamp) bool {
	if l.date == absent {
		return false
	}
	column, start := l.lastUnusedClock(cells[:l.time])
	return column != absent && (end.clock == 0 || start-end.clock > millisPerDay/2)
}

// startOf returns the column before the time of a row that has the start of its interval, or absent.
func (l *layout) startOf(cells []table.Value) (column int, clock int64) {
	for i := l.time - 1; i >= 0; i-- {
		s, ok := parseStamp(l.timeText(&cells[i]))
		if l.uses[i] == "" && ok && s.hasClock && namesStart.MatchString(l.header[i]) {
			return i, s.clock
		}
	}
	if l.date == absent {
		return absent, 0
	}
	return l.lastUnusedClock(cells[:l.time])
}

// checkEndAtChange returns a cause if a row is dated by the end of an interval that touches a change of the clocks. Some
// systems write such an end in the time before the change, and others in the time after it. The start has only one spelling.
func (r *Reader) checkEndAtChange(cells []table.Value, s *stamp, day int64) (cause string) {
	l := r.layout
	if l.zone == nil || l.StartOfInterval != "" || s.hasOffset || !s.hasClock {
		return ""
	}
	end := day + s.clock
	before, after := r.offsets.around(end, l.zone)
	if before == after {
		return ""
	}
	column, clock := l.startOf(cells)
	if column == absent {
		return ""
	}
	start := day + clock
	if start > end {
		start -= millisPerDay
	}
	_, _, starts := api.ResolveLocalTime(time.UnixMilli(start).UTC(), l.zone)
	_, _, ends := api.ResolveLocalTime(time.UnixMilli(end).UTC(), l.zone)
	if starts == 1 && ends == 1 {
		return ""
	}
	return fmt.Sprintf("the end of an interval is ambiguous where the clocks change: name the column %s with the option timeColumn, "+
		"and the length of the intervals with the option startOfInterval; if that column has no starts, set the option startOfInterval to -",
		quote(l.columnName(column)))
}
