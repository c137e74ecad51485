package history

import (
	"slices"

	"dormouse/codec/series"
	"dormouse/codec/wire"
)

// sequenceName identifies the measurements of a device that have the same type and time. They form a sequence, in the
// order in which they were stored.
type sequenceName struct {
	kind string
	ms   int64
}

// sequence lists the measurements of one sequenceName.
type sequence[T any] struct {
	contents []string // see contentOf
	places   []T      // where each measurement is found
}

func (s sequence[T]) with(content string, place T) sequence[T] {
	return sequence[T]{append(s.contents, content), append(s.places, place)}
}

// MeasureRest is like [Recorder.MeasureEvery] for measurements of which an earlier request may have stored some. It
// skips the longest leading part of each sequence (the measurements with one type and time) with which the stored
// sequence ends. The key of a skipped measurement is that of the stored one.
//
// For example, if the values 1, 2 are stored, then 2, 3 adds only 3, whereas 1 is a correction and is added.
func (r *Recorder) MeasureRest(all []Measurement, b *wire.Batch) ([]series.Key, error) {
	var times []int64
	for i := range all {
		if ms := all[i].Time.UnixMilli(); !r.isNewest(ms) {
			times = append(times, ms)
		}
	}
	stored, err := r.sequencesAt(times)
	if err != nil {
		return nil, err
	}
	wanted := map[sequenceName]sequence[int]{}
	for i := range all {
		m := &all[i]
		name := sequenceName{m.Shape.Type, m.Time.UnixMilli()}
		if len(stored[name].places) > 0 {
			wanted[name] = wanted[name].with(contentOf(&m.Shape, m.Values, m.Other), i)
		}
	}
	keys := make([]series.Key, len(all))
	isStored := make([]bool, len(all))
	for name, w := range wanted {
		s := stored[name]
		n := overlap(s.contents, w.contents)
		for i, key := range s.places[len(s.places)-n:] {
			keys[w.places[i]] = key
			isStored[w.places[i]] = true
		}
	}
	var rest []Measurement
	var restIndexes []int
	for i := range all {
		if !isStored[i] {
			rest = append(rest, all[i])
			restIndexes = append(restIndexes, i)
		}
	}
	added, err := r.MeasureEvery(rest, b)
	for i, key := range added {
		keys[restIndexes[i]] = key
	}
	return keys, err
}

// sequencesAt reads the stored sequences at the given times, which it sorts.
func (r *Recorder) sequencesAt(times []int64) (map[sequenceName]sequence[series.Key], error) {
	if len(times) == 0 {
		return nil, nil
	}
	place := r.view()
	shapes, err := place.ShapeTable()
	if err != nil {
		return nil, err
	}
	slices.Sort(times)
	stored := map[sequenceName]sequence[series.Key]{}
	for len(times) > 0 {
		inBucket, _ := slices.BinarySearch(times, series.BucketOf(times[0]).End())
		inBucket = max(inBucket, 1) // a time that cannot be stored has no bucket
		for p, err := range place.Points(times[0], times[inBucket-1]+1, false, nil) {
			if err != nil {
				return nil, err
			}
			if _, isWanted := slices.BinarySearch(times, p.Time); !isWanted {
				continue
			}
			shape, err := shapes.Of(&p.Row)
			if err != nil {
				return nil, err
			}
			if shape != nil {
				name := sequenceName{shape.Type, p.Time}
				stored[name] = stored[name].with(contentOf(shape, p.Values, p.Other), positionOf(p.Time, p.N).key(place))
			}
		}
		times = times[inBucket:]
	}
	return stored, nil
}

// contentOf returns a text that is the same for equal measurements.
func contentOf(shape *series.Shape, values []series.Number, other []byte) string {
	row := series.Row{Inline: shape.Append(nil), Values: values}
	return string(append(row.Append(nil), other...))
}

// overlap returns the length of the longest leading part of wanted with which stored ends. It takes linear time, by the
// algorithm of Knuth, Morris and Pratt, because a request can have thousands of equal measurements.
func overlap(stored, wanted []string) int {
	// fallback[n] is the length of the longest proper leading part of wanted[:n] with which wanted[:n] ends.
	fallback := make([]int, len(wanted)+1)
	extend := func(matched int, next string) int {
		for matched > 0 && (matched == len(wanted) || wanted[matched] != next) {
			matched = fallback[matched]
		}
		if matched < len(wanted) && wanted[matched] == next {
			matched++
		}
		return matched
	}
	for n := 2; n <= len(wanted); n++ {
		fallback[n] = extend(fallback[n-1], wanted[n-1])
	}
	matched := 0
	for _, content := range stored {
		matched = extend(matched, content)
	}
	return matched
}
