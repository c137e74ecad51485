package history

import (
	"iter"
	"maps"

	"dormouse/codec/series"
)

// Replacements holds the values that a user has stored in place of the measurements of a decoded payload, either by
// deleting a measurement and posting another, or by an import. Decoding the payload again must not store a second value
// beside them. If an import has replaced only a part of a measurement, the rest counts as a replacement too, because a
// [Receipt] identifies only whole measurements.
type Replacements struct {
	series map[seriesAt]bool
	stored map[receipted]bool // the other measurements at the times of the payload's previous results
}

// FindReplacements returns the values that no payload has produced, at the times at which one of a payload's
// measurements is no longer stored. The arguments are the encoded [Receipt] values of that payload and of other payloads.
func (r *Recorder) FindReplacements(old []byte, others iter.Seq[[]byte]) (Replacements, error) {
	found := Replacements{series: map[seriesAt]bool{}, stored: map[receipted]bool{}}
	foreign := map[receipted][]seriesAt{}
	err := r.eachValueAt(measurementTimesOf(old), func(key seriesAt, v storedValue) {
		found.stored[v.entry] = true
		foreign[v.entry] = append(foreign[v.entry], key)
	})
	if err != nil {
		return Replacements{}, err
	}
	vacated := map[int64]bool{}
	for x := range entriesOf(old) {
		if !x.isEvent && !found.stored[x] {
			vacated[x.ms] = true
		}
	}
	maps.DeleteFunc(foreign, func(x receipted, _ []seriesAt) bool { return !vacated[x.ms] })
	deleteListed(foreign, old, others)
	for x, keys := range foreign {
		delete(found.stored, x)
		for _, key := range keys {
			found.series[key] = true
		}
	}
	return found, nil
}

// Omit returns the series and values of a newly decoded measurement without those that have been replaced. A measurement
// that is still stored as the result of a payload stays whole, so that it is recognized as a duplicate.
func (p Replacements) Omit(ms int64, shape *series.Shape, values []series.Number) (kept []series.Series, keptValues []series.Number) {
	if len(p.series) == 0 || p.stored[measurementEntry(ms, shape, values)] {
		return shape.Series, values
	}
	for i, s := range shape.Series {
		if !p.series[seriesAt{ms, s.Fragment, s.Name}] {
			kept = append(kept, s)
			keptValues = append(keptValues, values[i])
		}
	}
	return kept, keptValues
}
