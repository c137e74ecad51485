package source

import (
	"hash/maphash"
	"time"
)

// This file tells the two hours with the same local times apart. Each value of Options.RepeatedHour claims something about
// the whole series, such as that it is in order and has both hours, so a survey of the file precedes the first choice.

// The values of Options.RepeatedHour.
const (
	hourFirst   = "first"
	hourSecond  = "second"
	hourInOrder = "in-order" // the second hour begins where a series repeats a time or goes back
	hourInPairs = "in-pairs" // a series has each time twice, and the first of them lies in the first hour
)

// These limits bound the combinations of a device and a series whose order in the file is remembered, and the times that
// they have in repeated hours.
const (
	maxOrderedSeries = 1_000_000
	maxRepeatedTimes = 4 * maxOrderedSeries
)

const (
	hourNotShown = "the time occurs twice because the clocks went back, and the order of the rows does not show which one is meant: " +
		"sort the file with the oldest row first, and set the option repeatedHour to in-order if one hour follows the other, " +
		"or to in-pairs if equal times follow each other; otherwise add the offset from UTC to this time"
	hourHasBoth = "the time occurs twice because the clocks went back, and several rows have it, so they cannot all lie in the same hour: " +
		"set the option repeatedHour to in-order if one hour follows the other, or to in-pairs if equal times follow each other"
	hourUnchecked = "the file has too many series or times in a repeated hour to check their order: split the file"
)

// orderSurvey is what the whole file shows about the order of its series.
type orderSurvey struct {
	seed         maphash.Seed
	series       map[uint64]seriesOrder // by a hash that saves the memory of the names
	hasBothHours map[seriesHour]bool
	rowsAtTimes  map[uint64]uint8 // by a hash of the series and the time; it counts up to 3
	isFinished   bool
}

type seriesOrder struct {
	latest      int64 // the time of the latest reading so far
	isUnordered bool
}

type seriesHour struct {
	series uint64
	change int64 // when the clocks went back, in Unix seconds
}

// keyOf returns the key of a reading's series. ok is false if the survey has no room for that series.
func (s *orderSurvey) keyOf(r *Reading) (key uint64, ok bool) {
	key = maphash.Comparable(s.seed, [...]string{r.Device.Name, r.Series.Fragment, r.Series.Name})
	_, isKnown := s.series[key]
	return key, isKnown || len(s.series) < maxOrderedSeries
}

func (s *orderSurvey) note(r *Reading) error {
	key, ok := s.keyOf(r)
	if ok {
		order := s.series[key]
		s.series[key] = seriesOrder{r.Time, order.isUnordered || r.Time < order.latest}
	}
	return nil
}

// surveyOrder reads the file once more, with a copy of r that fills r.order.
func (r *Reader) surveyOrder() {
	r.order = &orderSurvey{seed: maphash.MakeSeed(), series: map[uint64]seriesOrder{}, hasBothHours: map[seriesHour]bool{}, rowsAtTimes: map[uint64]uint8{}}
	surveyor := *r
	surveyor.description.Examples = nil
	surveyor.description.UnknownSeries = nil
	surveyor.lastTimedRow = 0
	surveyor.otherHeader = 0
	surveyor.chosenHours = map[uint64]int64{}
	// Errors and problems are left to the pass that reads the values, which will meet them too.
	_ = surveyor.Read(r.order.note, func(Problem) error { return nil })
	r.order.isFinished = true
	r.chosenHours = map[uint64]int64{}
}

// chooseHour returns the one of two instants that r.reading has, or the cause why the file does not show it.
func (r *Reader) chooseHour(at instant) (millis int64, cause string) {
	if r.order == nil {
		r.surveyOrder()
	}
	key, ok := r.order.keyOf(&r.reading)
	switch {
	case !ok:
		return 0, hourUnchecked
	case r.layout.RepeatedHour == hourInOrder:
		return r.chooseByOrder(key, at)
	}
	return r.chooseByCount(key, at)
}

// chooseByCount handles the options that say how often a series has each time: once or twice.
func (r *Reader) chooseByCount(key uint64, at instant) (millis int64, cause string) {
	survey := r.order
	timeKey := maphash.Comparable(survey.seed, [...]uint64{key, uint64(at.first)})
	rows := survey.rowsAtTimes[timeKey]
	if !survey.isFinished {
		if rows > 0 || len(survey.rowsAtTimes) < maxRepeatedTimes {
			survey.rowsAtTimes[timeKey] = min(rows+1, 3)
		}
		return at.first, "" // the survey checks the order of the local times
	}
	choice := r.layout.RepeatedHour
	switch {
	case rows == 0:
		return 0, hourUnchecked
	case choice == hourInPairs && (rows != 2 || survey.series[key].isUnordered):
		return 0, hourNotShown
	case choice != hourInPairs && rows > 1:
		return 0, hourHasBoth
	case choice == hourSecond || choice == hourInPairs && r.chosenHours[key] == at.first:
		millis = at.second
	default:
		millis = at.first
	}
	r.chosenHours[key] = millis
	return millis, ""
}

// chooseByOrder handles a series that has one hour after the other.
func (r *Reader) chooseByOrder(key uint64, at instant) (millis int64, cause string) {
	survey := r.order
	change, _ := time.UnixMilli(at.second).In(r.layout.zone).ZoneBounds()
	hour := seriesHour{key, change.Unix()}
	previous := r.chosenHours[key]
	millis = at.first
	if millis <= previous {
		millis = at.second
	}
	r.chosenHours[key] = millis
	if survey.isFinished && (!survey.hasBothHours[hour] || survey.series[key].isUnordered) {
		return 0, hourNotShown
	}
	if !survey.isFinished {
		survey.hasBothHours[hour] = millis == at.second
		order := survey.series[key]
		order.isUnordered = order.isUnordered || millis <= previous
		survey.series[key] = order
	}
	return millis, ""
}
