package source

import (
	"fmt"
	"hash/maphash"
	"time"
)

// This file tells the two hours with the same local times apart, in a file that has each series in ascending order. The
// second hour begins where a series repeats a time or goes back. That is a proof only if the whole series is in order and
// has both hours, so a survey of the file precedes the first choice.

// maxOrderedSeries bounds the combinations of a device and a series whose order in the file is remembered.
const maxOrderedSeries = 1_000_000

const hourNotShown = "the time occurs twice because the clocks went back, and the order of the rows does not show which one is meant: " +
	"sort the file with the oldest row first, or add the offset from UTC to this time"

// orderSurvey is what the whole file shows about the order of its series.
type orderSurvey struct {
	seed         maphash.Seed
	series       map[uint64]seriesOrder // by a hash that saves the memory of the names
	hasBothHours map[seriesHour]bool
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
	r.order = &orderSurvey{seed: maphash.MakeSeed(), series: map[uint64]seriesOrder{}, hasBothHours: map[seriesHour]bool{}}
	surveyor := *r
	surveyor.description.Examples = nil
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
	survey := r.order
	key, ok := survey.keyOf(&r.reading)
	if !ok {
		return 0, fmt.Sprintf("the order of more than %d series cannot be checked: split the file", maxOrderedSeries)
	}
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
