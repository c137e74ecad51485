package source

import (
	"hash/maphash"
	"io"
	"math"

	"dormouse/node/core/table"
)

// sequence is what the succession of each series' times shows about a whole file. The times are taken as they are written.
type sequence struct {
	seed    maphash.Seed
	lastRow int // the last row that has been noted

	hasClocks   bool // some time is not 00:00
	repeatedRow int  // while there are no clocks, the first row whose series already has its date, or 0
	overlapRow  int  // the first row that lies within the interval of its series' neighboring row, or the reverse, or 0

	hasLocalTimes bool  // some time has no offset
	shiftedRow    int   // the first row whose distance from the previous row of its series is an hour off, or 0
	lastTime      int64 // the greatest time

	rises, falls   int             // the steps to a later and to an earlier time, without the leaps
	leapsBack      map[uint64]int  // for a series and a date, the first row that goes back by half a day or more
	leapsForward   map[uint64]int  // for a series and a date, the last row after which it goes forward by that much
	twiceMidnights map[uint64]bool // the series and dates that have 00:00 in several rows

	dates  map[uint64]bool   // the series and dates so far, while they are needed
	latest map[uint64]moment // the previous row of each series
}

// moment is the time of a row, in milliseconds.
type moment struct {
	row        int
	day, clock int64
	offset     int64
	isLocal    bool
	midnight   int64 // the end of the latest date on which the series had 00:00, or 0
}

// millis returns the time in Unix milliseconds, as if a local time were in UTC.
func (m moment) millis() int64 { return m.day + m.clock - m.offset }

// openingRows is the number of rows that are surveyed in advance, unless the options or these rows call for the whole file.
const openingRows = 10_000

// sequence reads the file once more when the first row needs it.
func (r *Reader) sequence() *sequence {
	if r.succession == nil {
		r.succession = r.surveySequence(math.MaxInt)
		r.succession.dates = nil
		r.succession.latest = nil
	}
	return r.succession
}

// sequenceSoFar returns the sequence of the opening rows, and of those that watchSequence has added to them.
func (r *Reader) sequenceSoFar() *sequence {
	if r.soFar == nil {
		r.soFar = r.surveySequence(r.reading.Row + openingRows)
	}
	return r.soFar
}

func (r *Reader) surveySequence(lastRow int) *sequence {
	q := &sequence{
		seed: maphash.MakeSeed(), leapsBack: map[uint64]int{}, leapsForward: map[uint64]int{}, twiceMidnights: map[uint64]bool{},
		dates: map[uint64]bool{}, latest: map[uint64]moment{},
	}
	// An error is left to the pass that reads the values, which will meet it too.
	_ = r.eachDataRow(func(number int, cells []table.Value, fault string) error {
		if number > lastRow {
			return io.EOF
		}
		if fault != "" {
			return nil
		}
		now, ok := r.momentOf(cells)
		if ok {
			now.row = number
			q.note(r.layout, q.seriesOf(r.layout, cells), now)
		}
		return nil
	})
	return q
}

// watchSequence reports whether the current row must be checked against the sequence of the whole file. Most files have no
// odd dates, so they are only watched while they are read. If odd dates turn up too late for rows that have been accepted,
// it sets r.refusal.
func (r *Reader) watchSequence(cells []table.Value, now moment) bool {
	if r.succession != nil && r.soFar == nil || r.layout.Midnight == midnightEnd || r.layout.interval.Count > 0 {
		return r.sequence().hasOddDates()
	}
	isLate := r.hasWatched
	r.hasWatched = true
	q := r.sequenceSoFar()
	if now.row > q.lastRow {
		q.note(r.layout, q.seriesOf(r.layout, cells), now)
	}
	if r.succession == nil && !q.hasOddDates() {
		return false
	}
	r.soFar = nil
	if isLate && r.sequence().hasOddDateBefore(now.row) {
		r.refusal = refuse("Some rows have a time after midnight, but seem to have kept the earlier date. If 00:00 is the end of its date, set " +
			"the option midnight to end. Give later times their calendar date. If the dates are right, set the option midnight to start.")
	}
	return r.sequence().hasOddDates()
}

func (r *Reader) momentOf(cells []table.Value) (m moment, ok bool) {
	l := r.layout
	if l.unixDigits != absent {
		at, cause := readUnixTime(cells[l.time].Text, l.unixDigits)
		return moment{day: at.first - at.first%millisPerDay, clock: at.first % millisPerDay}, cause == ""
	}
	s, text, ok := l.stampOf(cells)
	if !ok {
		return m, false
	}
	day, cause := r.readDay(&s, text)
	return s.momentOn(day, 0), cause == ""
}

func (s *stamp) momentOn(day int64, row int) moment {
	return moment{row: row, day: day, clock: s.clock, offset: int64(s.offset) * 1000, isLocal: !s.hasOffset}
}

// seriesOf returns a hash of the device and the series of a row, which saves the memory of the names.
func (q *sequence) seriesOf(l *layout, cells []table.Value) uint64 {
	device, _ := l.deviceColumnOf(cells)
	return maphash.Comparable(q.seed, [...]string{nameAt(cells, device), nameAt(cells, l.series)})
}

func (q *sequence) dateOf(series uint64, day int64) uint64 {
	return maphash.Comparable(q.seed, [...]uint64{series, uint64(day)})
}

func (q *sequence) note(l *layout, series uint64, now moment) {
	q.lastRow = now.row
	previous, hasPrevious := q.latest[series]
	if !hasPrevious && len(q.latest) == maxOrderedSeries {
		clear(q.latest)
	}
	date := q.dateOf(series, now.day)
	q.hasClocks = q.hasClocks || now.clock != 0
	q.hasLocalTimes = q.hasLocalTimes || now.isLocal
	q.lastTime = max(q.lastTime, now.millis())
	if !q.hasClocks && q.repeatedRow == 0 {
		q.noteDate(date, now.row)
	}
	now.midnight = previous.midnight
	if now.clock == 0 {
		now.midnight = now.day + millisPerDay
	}
	if now.clock == 0 && now.midnight == previous.midnight && l.Midnight == midnightEnd && len(q.twiceMidnights) < maxRepeatedTimes {
		q.twiceMidnights[date] = true
	}
	q.latest[series] = now
	if hasPrevious {
		q.noteStep(l, date, previous, now)
	}
}

// noteDate looks for a repeated date. One is enough, so it may forget the dates when it has no more room.
func (q *sequence) noteDate(date uint64, row int) {
	if q.dates[date] {
		q.repeatedRow = row
	}
	if len(q.dates) == maxOrderedSeries {
		clear(q.dates)
	}
	q.dates[date] = true
}

func (q *sequence) noteStep(l *layout, date uint64, previous, now moment) {
	step := now.day + now.clock - previous.day - previous.clock
	isLeap := now.day == previous.day && max(step, -step) >= millisPerDay/2
	switch {
	case isLeap && step < 0:
		if q.leapsBack[date] == 0 && len(q.leapsBack) < maxRepeatedTimes {
			q.leapsBack[date] = now.row
		}
	case isLeap:
		if len(q.leapsForward) < maxRepeatedTimes {
			q.leapsForward[date] = previous.row
		}
	case step > 0:
		q.rises++
	case step < 0:
		q.falls++
	}
	if l.interval.Count == 0 {
		return
	}
	elapsed := now.millis() - previous.millis()
	// The margin admits short months, changes of the clocks, and times that are a little late.
	if q.overlapRow == 0 && elapsed != 0 && max(step, -step, elapsed, -elapsed) < l.usualLength()*3/4 {
		q.overlapRow = now.row
	}
	if q.shiftedRow == 0 && l.isShifted(previous.millis(), now.millis()) {
		q.shiftedRow = now.row
	}
}

func (q *sequence) isAscending() bool { return q.rises >= 2*q.falls }

func (q *sequence) isDescending() bool { return !q.isAscending() && q.falls >= 2*q.rises }

// hasOddDates reports whether any series leaps against the order of the file within a date, or has 00:00 twice.
func (q *sequence) hasOddDates() bool {
	return q.isAscending() && len(q.leapsBack) > 0 || q.isDescending() && len(q.leapsForward) > 0 || len(q.twiceMidnights) > 0
}

// hasOddDateBefore reports whether passesMidnight may hold for a row above the given one.
func (q *sequence) hasOddDateBefore(row int) bool {
	for _, leap := range q.leapsBack {
		if q.isAscending() && leap < row {
			return true
		}
	}
	return q.isDescending() && len(q.leapsForward) > 0
}

// passesMidnight reports whether a row lies where its series has passed midnight and has kept its date. That shows as a leap
// against the order of the file, so a file without an order shows nothing. If the file has nothing but leaps, only one back to
// 00:00 counts. isKnown is false if the file has too many leaps.
func (q *sequence) passesMidnight(date uint64, row int, clock int64) (passes, isKnown bool) {
	switch {
	case q.rises+q.falls == 0 && clock != 0:
	case q.isAscending():
		leap := q.leapsBack[date]
		return leap != 0 && row >= leap, len(q.leapsBack) < maxRepeatedTimes
	case q.isDescending():
		return row <= q.leapsForward[date], len(q.leapsForward) < maxRepeatedTimes
	}
	return false, true
}
