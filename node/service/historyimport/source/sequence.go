package source

import (
	"hash/maphash"

	"dormouse/node/core/table"
)

// sequence is what the succession of each series' times shows about a whole file. The times are taken as they are written.
type sequence struct {
	seed maphash.Seed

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

// sequence reads the file once more when the first row needs it.
func (r *Reader) sequence() *sequence {
	if r.succession != nil {
		return r.succession
	}
	q := &sequence{
		seed: maphash.MakeSeed(), leapsBack: map[uint64]int{}, leapsForward: map[uint64]int{}, twiceMidnights: map[uint64]bool{},
		dates: map[uint64]bool{}, latest: map[uint64]moment{},
	}
	// An error is left to the pass that reads the values, which will meet it too.
	_ = r.eachDataRow(func(number int, cells []table.Value, fault string) error {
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
	q.dates = nil
	q.latest = nil
	r.succession = q
	return q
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
	return moment{day: day, clock: s.clock, offset: int64(s.offset) * 1000, isLocal: !s.hasOffset}, cause == ""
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

// hasOddDates reports whether any series leaps within a date, or has 00:00 twice.
func (q *sequence) hasOddDates() bool {
	return len(q.leapsBack)+len(q.leapsForward)+len(q.twiceMidnights) > 0
}

// passesMidnight reports whether a row lies where its series has passed midnight and has kept its date. That shows as a leap
// against the order of the file, so a file without an order shows nothing. If the file has nothing but leaps, only one back to
// 00:00 counts. isKnown is false if the file has too many leaps.
func (q *sequence) passesMidnight(date uint64, row int, clock int64) (passes, isKnown bool) {
	switch {
	case q.rises+q.falls == 0 && clock != 0:
	case q.rises >= 2*q.falls:
		leap := q.leapsBack[date]
		return leap != 0 && row >= leap, len(q.leapsBack) < maxRepeatedTimes
	case q.falls >= 2*q.rises:
		return row <= q.leapsForward[date], len(q.leapsForward) < maxRepeatedTimes
	}
	return false, true
}
