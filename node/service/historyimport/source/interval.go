package source

import (
	"fmt"
	"hash/maphash"
	"regexp"
	"time"

	"dormouse/codec/series"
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
	fixedUnits    = map[byte]int64{'s': 1000, 'm': 60_000, 'h': 3_600_000}
	daysOfUnits   = map[byte]int{'d': 1, 'w': 7}
	monthsOfUnits = map[byte]int{'M': 1, 'q': 3, 'y': 12}
)

// endOfInterval returns the end of the interval that begins at start, or the cause why it has none.
func (s *settings) endOfInterval(start int64) (end int64, cause string) {
	count := s.interval.Count
	end = start + int64(count)*fixedUnits[s.interval.Unit]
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

// namesStart matches the name of a column that holds the starts of intervals, in the languages of timeNames.
var namesStart = regexp.MustCompile(`(?i:(^|\PL)(start|begin|począt|(from|von|od)($|\PL)))|\p{Ll}(Start|Begin|From)`)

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
// after midnight, and has the date of the interval's start. If the row seems to do so and no option decides, the result is
// a cause.
func (r *Reader) dayOfEnd(cells []table.Value, s *stamp, day int64, text string) (_ int64, cause string) {
	l := r.layout
	switch {
	case l.Midnight == midnightStart || l.interval.Count > 0:
		return day, ""
	case l.Midnight == midnightEnd && (s.clock == 0 || l.startsBeforeMidnight(cells, s)):
		return day + millisPerDay, ""
	case l.Midnight == midnightEnd || l.isExport:
		return day, ""
	}
	endsDay := !s.hasOffset && r.clocks.endsDay(nameAt(cells, l.device), nameAt(cells, l.series), day+s.clock)
	if endsDay || l.startsBeforeMidnight(cells, s) {
		return 0, fmt.Sprintf("%s follows a later time of the same date, so it may lie at or after the end of that day: set the option "+
			"midnight to end if so, and otherwise to start", quote(text))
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

// clockTracker follows the local times of each series. It has room for maxOrderedSeries, and then starts again.
type clockTracker struct {
	seed   maphash.Seed
	others map[uint64]latestClock // by a hash that saves the memory of the names

	device, series string // of the previous row
	key            uint64
	latest         latestClock
}

type latestClock struct {
	wall      int64 // in milliseconds, as if it were in UTC; 0 before the first row
	isFalling bool
}

// endsDay notes the time of a row. It reports whether that is 00:00 of the date through whose afternoon the series has
// just advanced.
func (t *clockTracker) endsDay(device, series string, wall int64) bool {
	if t.others == nil || len(t.others) == maxOrderedSeries {
		*t = clockTracker{seed: maphash.MakeSeed(), others: map[uint64]latestClock{}}
	}
	if device != t.device || series != t.series {
		t.others[t.key] = t.latest
		t.device = device
		t.series = series
		t.key = maphash.Comparable(t.seed, [...]string{device, series})
		t.latest = t.others[t.key]
	}
	elapsed := t.latest.wall - wall
	if wall%millisPerDay == 0 && !t.latest.isFalling && elapsed >= millisPerDay/2 && elapsed < millisPerDay {
		return true
	}
	if elapsed != 0 {
		t.latest = latestClock{wall, elapsed > 0}
	}
	return false
}
