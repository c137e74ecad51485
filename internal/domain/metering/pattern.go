package metering

import (
	"iter"
	"math"
	"slices"
	"sort"
)

const (
	dayMillis = 24 * 60 * 60 * 1000

	// patternDays is how many days before or after a step belong to its pattern. It is less than Reach, so that a step
	// has the same pattern in every query.
	patternDays = 30
	// A meter may count dayFactor usual days within one day, and gapFactor more for each further day between two readings.
	dayFactor, gapFactor = 20, 2
	// unscaledGapFactor replaces gapFactor if the unit is unknown, so that allowedInGap cannot account for a garden.
	unscaledGapFactor = 5
	// stepFactor is the number of usual steps beyond which a step is a jump.
	stepFactor = 4
	// spreadFactor limits the usual day to this many median days, so that an earlier leak cannot hide the next fault.
	spreadFactor = 4
	// absurdFactor is the number of median days beyond which a day does not become part of the pattern.
	absurdFactor = 1000
	// A pattern of fewer than few days is extended by distant days. One of many days needs no other evidence.
	few, many = 3, 14
)

// pattern holds one figure for each day in UTC on which a meter has moved, oldest first. Days without consumption
// are left out, so that a holiday does not change what is usual.
type pattern struct {
	days    []int64
	figures []float64
	idle    []int64 // the days that were left out
}

func (p *pattern) add(day int64, figure float64) {
	if figure > 0 {
		p.days = append(p.days, day)
		p.figures = append(p.figures, figure)
	} else {
		p.idle = append(p.idle, day)
	}
}

// between returns the figures from the first to the last day.
func (p *pattern) between(first, last int64) []float64 {
	from, _ := slices.BinarySearch(p.days, first)
	to, _ := slices.BinarySearch(p.days, last+1)
	return p.figures[from:to]
}

// isMostlyIdle reports whether the meter has moved so rarely around a day that all its movements may be faults.
func (p *pattern) isMostlyIdle(day int64) bool {
	from, _ := slices.BinarySearch(p.idle, day-patternDays)
	to, _ := slices.BinarySearch(p.idle, day+patternDays+1)
	moving := len(p.between(day-patternDays, day+patternDays))
	return moving < many && moving <= to-from
}

// usualOfHistory returns the usual movement on all days before the given one, or 0 if there are not many.
func (p *pattern) usualOfHistory(day int64) float64 {
	if before := p.between(0, day-1); len(before) >= many {
		return medianOf(before)
	}
	return 0
}

// byDay yields the steps that end on each day.
func byDay(steps []step) iter.Seq2[int64, []step] {
	return func(yield func(int64, []step) bool) {
		for rest := steps; len(rest) > 0; {
			day := rest[0].day()
			count := sort.Search(len(rest), func(i int) bool { return rest[i].day() > day })
			if !yield(day, rest[:count]) {
				return
			}
			rest = rest[count:]
		}
	}
}

// median sorts the values and returns their lower median, or 0 if there are none.
func median(values []float64) float64 {
	if len(values) == 0 {
		return 0
	}
	slices.Sort(values)
	return values[(len(values)-1)/2]
}

// medianOf is median for figures whose order must not change.
func medianOf(figures []float64) float64 {
	var buffer [2*patternDays + 1]float64
	return median(append(buffer[:0], figures...))
}

// usualHigh sorts the values and returns the one that a fifth of them reach. Of few values it returns the median,
// because a single fault could make up a fifth of them.
func usualHigh(values []float64) float64 {
	if middle := median(values); len(values) < 20 {
		return middle
	}
	return values[len(values)*4/5]
}

// sizesOf returns the magnitudes of the steps that are not 0 and that the predicate accepts.
func sizesOf(steps []step, accepts func(*step) bool) (sizes []float64) {
	for i := range steps {
		if s := &steps[i]; s.size != 0 && accepts(s) {
			sizes = append(sizes, math.Abs(s.size))
		}
	}
	return sizes
}

// jumpLimits returns, for each day, the size beyond which a step is a jump.
func jumpLimits(steps []step) map[int64]float64 {
	var p pattern
	count := 0
	for day, ofDay := range byDay(steps) {
		sizes := sizesOf(ofDay, func(s *step) bool { return !s.drastic && !s.wide })
		p.add(day, usualHigh(sizes))
		count += len(sizes)
	}
	limits := map[int64]float64{}
	for day, ofDay := range byDay(steps) {
		usual := medianOf(p.between(day-patternDays, day+patternDays))
		if dial := ofDay[0].dial; count <= 2 && dial > 0 { // both steps may belong to one wrong reading
			usual = min(usual, dial/100)
		}
		limits[day] = stepFactor * usual
	}
	return limits
}

// dailyPattern returns how far the meter has moved on each day, in either direction.
func dailyPattern(steps []step) (p pattern) {
	for day, ofDay := range byDay(steps) {
		var peak, peaks, rest float64 // the largest step, the sum of the steps of that size, and the sum of the others
		for i := range ofDay {
			switch size := math.Abs(ofDay[i].size); {
			case ofDay[i].isRestart():
			case size > peak:
				peak, peaks, rest = size, size, rest+peaks
			case size == peak:
				peaks += size
			default:
				rest += size
			}
		}
		days := lengthInDays(ofDay)
		if rest > 0 && peak > dayFactor*rest/min(days, 1) { // an error code must not become usual by coming every day
			peaks = 0
		}
		p.add(day, (rest+peaks)/days)
	}
	return p
}

// lengthInDays returns the time that the steps take, but at least an hour.
func lengthInDays(steps []step) float64 {
	var length int64
	for i := range steps {
		length += steps[i].length
	}
	return max(float64(length)/dayMillis, 1.0/24)
}

// usualDay returns the usual movement per day with which a day is compared, or 0 if the meter has moved on no other
// day. It prefers the preceding days, so that a fault does not become plausible by lasting.
func (p *pattern) usualDay(day int64) float64 {
	before := p.between(day-patternDays, day-1)
	after := p.between(day+1, day+patternDays)
	switch {
	case len(before) >= many, len(before) >= few && len(after) < many:
		after = nil
	case len(before)+len(after) < few:
		before = p.between(0, day-1)
		after = p.between(day+1, math.MaxInt32)
	}
	around := p.between(day-patternDays, day+patternDays)
	usualOf := func(figures ...[]float64) float64 {
		days := slices.Concat(figures...)
		high := usualHigh(days)
		mayBeExceeded := func(x float64) bool { return days[len(days)-1] > absurdFactor*x }
		if len(days) > 0 && slices.ContainsFunc(around, mayBeExceeded) { // this is rare, and the median is expensive
			ceiling := absurdFactor * medianOf(around)
			days = slices.DeleteFunc(days, func(x float64) bool { return x > ceiling })
			high = usualHigh(days)
		}
		return min(high, spreadFactor*median(days))
	}
	usual := usualOf(before, after)
	if earlier := p.between(day-2*patternDays, day-patternDays-1); len(earlier) >= many { // a tap may drip during a long absence
		usual = max(usual, usualOf(earlier))
	}
	return usual
}

// usualOfOnlyDay replaces usualDay for a meter that has moved only in the given steps of one day. A single step may
// be the small amount. If the meter has no other steps, it may also double the total.
func (m *Meter) usualOfOnlyDay(steps []step) float64 {
	small := m.smallAmount()
	sizes := sizesOf(steps, func(s *step) bool { return !s.isRestart() })
	switch s := &steps[0]; {
	case len(sizes) > 1:
		return median(sizes) * float64(len(steps)) / lengthInDays(steps)
	case len(m.steps) > 1:
		return small / dayFactor
	case s.dial > 0:
		return max(small, s.dial) / m.allowedDays(max(s.length, dayMillis))
	}
	return math.Inf(1)
}

// allowedDays returns how many usual days a meter may count in the given time.
func (m *Meter) allowedDays(length int64) float64 {
	days := float64(length) / dayMillis
	switch {
	case days <= 1:
		return dayFactor * days
	case m.scale.household == 0:
		return dayFactor + unscaledGapFactor*(days-1)
	}
	return dayFactor + gapFactor*(days-1)
}
