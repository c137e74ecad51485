package source

import (
	"cmp"
	"fmt"
	"math/bits"
	"slices"
	"strconv"
	"strings"
	"time"

	"dormouse/codec/series"
	"dormouse/internal/domain/tabletext"
	"dormouse/node/api"
	"dormouse/node/core/table"
)

// instant is the time of a row in Unix milliseconds. The two fields differ for a local time that occurs twice.
type instant struct{ first, second int64 }

// stampOf returns what the cells of a row say about its time. The result text is for messages.
func (l *layout) stampOf(cells []table.Value) (s stamp, text string, ok bool) {
	text = l.timeText(&cells[l.time])
	s, ok = parseStamp(text)
	if l.date == absent {
		return s, text, ok && s.possible != 0
	}
	if ok && s.possible != 0 && s.hasClock { // the time includes its date
		return s, text, true
	}
	isClock := ok && s.possible == 0 || len(text) == len("150405") && tabletext.CountDigits(text) == len(text)
	date := l.timeText(&cells[l.date])
	for _, midnight := range [...]string{" 00:00:00", " 00:00", " 0:00", "T00:00:00"} { // databases add it to every date
		date = strings.TrimSuffix(date, midnight)
	}
	text = date + " " + text
	s, ok = parseStamp(text)
	return s, text, ok && isClock && s.possible != 0
}

// formatExcel is the value of Options.TimeFormat for the serial dates of spreadsheets.
const formatExcel = "excel"

// timeText returns the text of a cell with a date or a time, in which a serial date has been converted.
func (l *layout) timeText(cell *table.Value) string {
	if l.TimeFormat != formatExcel {
		return cell.Text
	}
	days, err := strconv.ParseFloat(tabletext.Spell(strings.Replace(cell.Text, ",", ".", 1), '.').JSON, 64)
	if err != nil {
		return cell.Text
	}
	return cmp.Or(table.FormatSerialDate(days), cell.Text)
}

// readTime returns the time of a row, or the cause why it has none.
func (r *Reader) readTime(cells []table.Value) (at instant, cause string) {
	l := r.layout
	cell := &cells[l.time]
	switch {
	case cell.Kind == table.NoValue:
		return at, "the cell " + cell.Fault.Reason()
	case cell.Text == "":
		return at, "the time is missing"
	case l.date != absent && cells[l.date].Text == "":
		return at, "the date is missing"
	case l.unixDigits != absent:
		return readUnixTime(cell.Text, l.unixDigits)
	}
	s, text, ok := l.stampOf(cells)
	switch {
	case !ok && tabletext.CountDigits(text) >= 9:
		return at, fmt.Sprintf("%s is not a date and time: if it counts seconds or parts of a second since 1970, specify the option timeFormat", quote(text))
	case !ok && tabletext.CountDigits(text) == len("45658") && l.TimeFormat != formatExcel:
		return at, fmt.Sprintf("%s is not a date and time: if it is the serial date of a spreadsheet, set the option timeFormat to excel", quote(text))
	case !ok && l.date != absent:
		return at, fmt.Sprintf("%s is not a date and time: write the date like 2025-01-31 or 31.01.2025, and the time of day as one time "+
			"with a colon, like 14:00, and not as the number of an hour or as a period", quote(text))
	case !ok:
		return at, fmt.Sprintf("%s is not a date and time, such as 2025-01-31 14:00 or 31.01.2025 14:00", quote(text))
	case !s.hasClock:
		cause = l.checkBareDate(cells, text)
		r.lacksClock = cause != ""
	default:
		cause = l.checkHalfOfDay(cells, &s, text)
	}
	if cause == "" && s.clock == 0 && !s.hasOffset {
		cause = r.checkRepeatedDates()
		r.lacksClock = cause != ""
	}
	if cause != "" {
		return at, cause
	}
	day, cause := r.readDay(&s, text)
	if cause == "" {
		day, cause = r.dayOfEnd(cells, &s, day, text)
	}
	if cause == "" {
		cause = cmp.Or(r.checkEndAtChange(cells, &s, day), r.checkRowZone(cells, &s, day))
	}
	if cause != "" {
		return at, cause
	}
	return r.instantOf(&s, day, text)
}

// mayLackClock reports whether the table may have its times of day in a column that is not imported.
func (l *layout) mayLackClock() bool {
	return l.date == absent && !l.isExport && l.TimeColumn != noColumn && l.DateColumn != noColumn && slices.Contains(l.uses, "")
}

// clockAdvice returns the words that say how to name the column with the time of day, and how to import the dates alone.
func (l *layout) clockAdvice() (naming, declining string) {
	if l.TimeColumn == "" && l.uses[l.time] == "date" {
		return "name that column with the option timeColumn", "set the option timeColumn to -"
	}
	return "name that column with the option timeColumn and this one with the option dateColumn", "set the option dateColumn to -"
}

// checkBareDate returns a cause if a row has a date without a time, and seems to have the time in a column that is not imported.
func (l *layout) checkBareDate(cells []table.Value, text string) (cause string) {
	if l.TimeColumn == noColumn || l.DateColumn == noColumn {
		return ""
	}
	column, _ := l.lastUnusedClock(cells)
	naming, declining := l.clockAdvice()
	start, _ := l.lastUnusedClock(cells[:max(column, 0)])
	switch {
	case start != absent:
		return fmt.Sprintf("%s has no time of day: if the column %s has the start of an interval, %s, and specify the length with the "+
			"option startOfInterval, and otherwise %s", quote(text), quote(l.columnName(start)), naming, declining)
	case l.unusedClock != absent:
		column = l.unusedClock
	case column == absent:
		return ""
	}
	return fmt.Sprintf("%s has no time of day: if the column %s has it, %s, and otherwise %s", quote(text), quote(l.columnName(column)), naming, declining)
}

// checkRepeatedDates returns a cause if the file has only dates, and a series has one of them in several rows. Another column
// then probably tells these rows apart, in whatever form.
func (r *Reader) checkRepeatedDates() (cause string) {
	if !r.layout.mayLackClock() || r.succession == nil && r.sequenceSoFar().hasClocks {
		return ""
	}
	q := r.sequence()
	if q.hasClocks || q.repeatedRow == 0 {
		return ""
	}
	naming, declining := r.layout.clockAdvice()
	return fmt.Sprintf("the dates have no time of day, but a series has several rows for one date, as row %d shows: if another column has "+
		"the time of day, write it like 14:00 and %s; to store all rows of a date at the same time, %s", q.repeatedRow, naming, declining)
}

// checkHalfOfDay returns a cause if the cell after the time has an AM or a PM that would change the time.
func (l *layout) checkHalfOfDay(cells []table.Value, s *stamp, text string) (cause string) {
	next := l.time + 1
	if next >= min(len(cells), len(l.uses)) || l.uses[next] != "" || s.hasOffset {
		return ""
	}
	hour := int(s.clock / millisPerHour)
	c := scanner{rest: cells[next].Text}
	if c.halfOfDay(hour) == hour || c.isWrong || c.rest != "" {
		return ""
	}
	return fmt.Sprintf("%s is followed by %s in the column %s: put both into one cell, or remove that column if it is not part of the time",
		quote(text), quote(cells[next].Text), quote(l.columnName(next)))
}

// lastUnusedClock returns the last of the cells that is not imported and holds a time of day, or absent.
func (l *layout) lastUnusedClock(cells []table.Value) (column int, clock int64) {
	for i := min(len(cells), len(l.uses)) - 1; i >= 0; i-- {
		if l.uses[i] != "" {
			continue
		}
		text := cells[i].Text
		if l.date != absent { // only then is a fraction likely to be a serial time
			text = l.timeText(&cells[i])
		}
		if !strings.Contains(text, ":") {
			continue
		}
		s, ok := parseStamp(text)
		if ok && s.possible == 0 {
			return i, s.clock
		}
	}
	return absent, 0
}

// readDeviceTime returns the time that a row of an export has from the device's clock, or 0 if it has none.
func (r *Reader) readDeviceTime(cells []table.Value) (ms int64, cause string) {
	if r.layout.deviceTime == absent {
		return 0, ""
	}
	cell := &cells[r.layout.deviceTime]
	switch {
	case cell.Kind == table.NoValue:
		return 0, "the cell " + cell.Fault.Reason()
	case cell.Text == "":
		return 0, ""
	}
	s, ok := parseStamp(cell.Text)
	if !ok || s.possible == 0 {
		return 0, fmt.Sprintf("%s is not a date and time, such as 2025-01-31T14:00:00Z", quote(cell.Text))
	}
	day, cause := r.readDay(&s, cell.Text)
	if cause != "" {
		return 0, cause
	}
	at, cause := r.instantOf(&s, day, cell.Text)
	switch {
	case cause != "" || at.first == at.second || r.layout.RepeatedHour == hourFirst:
		return at.first, cause
	case r.layout.RepeatedHour == hourSecond:
		return at.second, ""
	}
	return 0, fmt.Sprintf("%s occurs twice in %s, so it needs its offset from UTC", quote(cell.Text), r.layout.zone)
}

// instantOf returns the instant that a stamp stands for on a day, which is a result of readDay.
func (r *Reader) instantOf(s *stamp, day int64, text string) (at instant, cause string) {
	at, cause = r.place(s, day+s.clock, text)
	if cause == "" && (at.first < 0 || at.second > series.MaxTime) {
		cause = outOfRange(text)
	}
	return at, cause
}

func outOfRange(text string) string {
	return fmt.Sprintf("the time %s is not between 1970 and 4199", quote(text))
}

func readUnixTime(text string, digits int) (at instant, cause string) {
	const year1973 = 100_000_000_000 // any date before it, in milliseconds, is more likely to be a recent one in seconds
	millis, ok := parseUnix(text, digits)
	if !ok || millis < year1973 || millis > series.MaxTime {
		return at, fmt.Sprintf("%s is not a time between 1973 and 4199 in the unit of the option timeFormat", quote(text))
	}
	return instant{millis, millis}, ""
}

// readDay returns the beginning of the stamp's date, as if it were in UTC. The stamp must have a date.
func (r *Reader) readDay(s *stamp, text string) (day int64, cause string) {
	if s.writtenDate == r.lastDate {
		return r.lastDay, ""
	}
	day, cause = r.resolveDay(s, text)
	if cause == "" {
		r.lastDate = s.writtenDate
		r.lastDay = day
	}
	return day, cause
}

// resolveDay decides about the order of the day, the month and the year.
func (r *Reader) resolveDay(s *stamp, text string) (day int64, cause string) {
	chosen := orderNames[r.layout.TimeFormat]
	among := s.usual
	isSelfEvident := s.usual == ymd || s.usual != 0 && (s.digits[0] == 0 || s.digits[1] == 0) && s.possible&chosen == 0
	switch {
	case isSelfEvident:
	case chosen != 0:
		among = s.possible & chosen
	case s.usual == 0:
		return 0, fmt.Sprintf("the format of %s is not evident: specify the option timeFormat", quote(text))
	}
	valid := s.existing(among)
	if valid == 0 || s.hasDots && valid == mdy && chosen == 0 && s.digits[0] != 0 {
		return 0, fmt.Sprintf("the date of %s does not exist, or needs another value of the option timeFormat", quote(text))
	}
	day, isClear := s.soleDay(valid)
	if isClear {
		return day, ""
	}
	e := r.evidence()
	shown := e.orders & valid
	if s.hasDots { // no country puts the month first in such a date
		shown &^= mdy
	}
	if shown != 0 {
		day, isClear = s.soleDay(shown)
	}
	if !isClear {
		return 0, fmt.Sprintf("the order of day, month and year in %s is ambiguous: specify the option timeFormat", quote(text))
	}
	r.conclusions.order = conclusion{orderWords[shown], e.orderRow}
	return day, ""
}

var orderWords = [anyOrder + 1]string{dmy: "day, month, year", mdy: "month, day, year", ymd: "year, month, day"}

// soleDay returns the date, and whether it is the same in all the given orders.
func (s *stamp) soleDay(among orders) (day int64, isClear bool) {
	first := orders(1 << bits.TrailingZeros8(uint8(among)))
	day, _ = s.day(first)
	if among == first {
		return day, true
	}
	other, isClear := s.soleDay(among &^ first)
	return day, isClear && other == day
}

// place converts the reading of a clock, in milliseconds as if it were in UTC, into an instant.
func (r *Reader) place(s *stamp, wall int64, text string) (at instant, cause string) {
	zone := r.layout.zone
	written := wall - int64(s.offset)*1000
	switch {
	case s.hasOffset && !s.isNickname:
		return instant{written, written}, ""
	case zone == nil:
		return at, fmt.Sprintf("%s has no offset from UTC: specify the option timeZone", quote(text))
	case s.isNickname && offsetAt(written, zone) != wall-written:
		return at, fmt.Sprintf("the zone in %s is not the one that %s has at that time", quote(text), zone)
	case s.isNickname:
		return instant{written, written}, ""
	}
	cause = r.layout.checkHeaderZone(wall)
	if cause != "" {
		return at, cause
	}
	r.conclusions.hasLocalTimes = true
	if !s.hasClock { // clocks can skip or repeat midnight, but not noon
		noon := wall + millisPerDay/2
		start := series.Interval{Count: 1, Unit: 'd'}.StartIn(time.UnixMilli(noon-offsetAt(noon, zone)), zone).UnixMilli()
		r.conclusions.hasBareDates = true
		return instant{start, start}, ""
	}
	before, after := r.offsets.around(wall, zone)
	if before == after {
		return instant{wall - before, wall - before}, ""
	}
	first, second, count := api.ResolveLocalTime(time.UnixMilli(wall).UTC(), zone)
	at = instant{first.UnixMilli(), second.UnixMilli()}
	switch {
	case count == 0:
		return at, fmt.Sprintf("%s does not exist in %s, because the clocks skipped it: if the file ignores summer time, "+
			"give the option timeZone a fixed offset such as +01:00", quote(text), zone)
	case count == 1:
		return instant{at.first, at.first}, ""
	case r.layout.RepeatedHour == "":
		return at, fmt.Sprintf("%s occurs twice in %s, because the clocks went back: specify the option repeatedHour", quote(text), zone)
	}
	return at, ""
}

// offsetAt returns a zone's offset from UTC at a time. Both are in milliseconds.
func offsetAt(millis int64, zone *time.Location) int64 {
	_, seconds := time.UnixMilli(millis).In(zone).Zone()
	return int64(seconds) * 1000
}

// dayOffsets caches a zone's offsets before and after one day, because looking them up is slow.
type dayOffsets struct {
	day           int64 // since 1970
	before, after int64
	isKnown       bool
}

// around returns the offsets, in milliseconds, that the zone has one or two days before and after a local time.
func (o *dayOffsets) around(wall int64, zone *time.Location) (before, after int64) {
	day := wall / millisPerDay
	if !o.isKnown || o.day != day {
		*o = dayOffsets{day, offsetAt((day-1)*millisPerDay, zone), offsetAt((day+2)*millisPerDay, zone), true}
	}
	return o.before, o.after
}
