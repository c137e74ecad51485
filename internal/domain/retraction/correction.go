package retraction

import (
	"cmp"
	"slices"

	"dormouse/codec/series"
)

// Reading is one value of a source.
type Reading struct {
	Series SeriesPrint
	Time   int64 // Unix milliseconds
	Value  series.Number
}

// Mark returns the mark of the reading's value.
func (r Reading) Mark() Mark { return r.Series.MarkValue(r.Time, r.Value) }

// AppendReadings appends the readings of a measurement to dst.
func AppendReadings(dst []Reading, ms int64, shape *series.Shape, values []series.Number) []Reading {
	for i, name := range PrintsOf(shape)[:min(len(shape.Series), len(values))] {
		dst = append(dst, Reading{name, ms, values[i]})
	}
	return dst
}

// Correct returns the marks for the entries of the kinds Replaced and Redated when a payload has produced newer readings
// in place of old ones. An old reading is replaced by those with its series and time. If there are none, but its series
// has as many readings as before, it is paired with the one at the same position in time. Otherwise it gets no mark.
func Correct(old, newer []Reading) (replaced, redated []Mark) {
	successors := map[Mark][]Mark{}
	for _, r := range newer {
		at := r.Series.MarkAll(r.Time)
		successors[at] = append(successors[at], r.Mark())
	}
	oldSeries, newSeries := bySeries(old), bySeries(newer)
	positions := map[SeriesPrint]int{}
	for _, r := range byTime(old) {
		at := r.Series.MarkAll(r.Time)
		marks, isReplaced := successors[at]
		switch {
		case isReplaced:
			replaced = append(append(replaced, r.Mark()), marks...)
			successors[at] = nil // they are listed once
		case len(oldSeries[r.Series]) == len(newSeries[r.Series]):
			redated = append(redated, r.Mark(), newSeries[r.Series][positions[r.Series]].Mark())
		}
		positions[r.Series]++
	}
	return replaced, redated
}

func byTime(all []Reading) []Reading {
	return slices.SortedStableFunc(slices.Values(all), func(a, b Reading) int { return cmp.Compare(a.Time, b.Time) })
}

// bySeries returns the readings of each series, oldest first.
func bySeries(all []Reading) map[SeriesPrint][]Reading {
	groups := map[SeriesPrint][]Reading{}
	for _, r := range byTime(all) {
		groups[r.Series] = append(groups[r.Series], r)
	}
	return groups
}
