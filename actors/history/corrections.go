package history

import (
	"cmp"
	"iter"
	"maps"
	"slices"
	"time"

	"dormouse/codec/series"
	"dormouse/codec/wire"
)

// If a series has several values with the same time, the value that was stored last takes effect, which is how a value
// is corrected. Decoding an old payload again stores its results last, and would thereby undo later corrections. This
// file finds these corrections beforehand and restores them afterwards.

// Corrections holds measurement values that were stored later to override values decoded from a device's payload. They
// must stay in effect when the payload is decoded again. See [Recorder.FindCorrections].
type Corrections map[seriesAt]storedValue

// seriesAt identifies a series at one time.
type seriesAt struct {
	ms             int64
	fragment, name string
}

// storedValue is one value of a stored measurement.
type storedValue struct {
	at     position
	entry  receipted
	number float64
}

// eachValueAt visits the stored values at the given times, in the order in which they were stored.
func (r *Recorder) eachValueAt(times []int64, visit func(seriesAt, storedValue)) error {
	place := r.view()
	shapes, err := place.ShapeTable()
	if err != nil {
		return err
	}
	slices.Sort(times)
	for len(times) > 0 {
		inBucket, _ := slices.BinarySearch(times, series.BucketOf(times[0]).End())
		for p, err := range place.Points(times[0], times[inBucket-1]+1, false, nil) {
			if err != nil {
				return err
			}
			shape, err := shapes.Of(&p.Row)
			if err != nil {
				return err
			}
			if _, wanted := slices.BinarySearch(times, p.Time); !wanted || shape == nil || len(shape.Series) != len(p.Values) {
				continue
			}
			entry := measurementEntry(p.Time, shape, p.Values)
			for i, s := range shape.Series {
				visit(seriesAt{p.Time, s.Fragment, s.Name}, storedValue{positionOf(p.Time, p.N), entry, p.Values[i].Float64()})
			}
		}
		times = times[inBucket:]
	}
	return nil
}

// lastValues returns the value that was stored last for each series at each of the given times.
func (r *Recorder) lastValues(times []int64) (map[seriesAt]storedValue, error) {
	last := map[seriesAt]storedValue{}
	err := r.eachValueAt(times, func(key seriesAt, v storedValue) { last[key] = v })
	return last, err
}

// measurementTimesOf returns the times of the measurements in an encoded [Receipt].
func measurementTimesOf(receipt []byte) (times []int64) {
	for x := range entriesOf(receipt) {
		if !x.isEvent {
			times = append(times, x.ms)
		}
	}
	return times
}

// deleteListed deletes the entries that the encoded [Receipt] own or one of the others lists.
func deleteListed[V any](entries map[receipted]V, own []byte, others iter.Seq[[]byte]) {
	exclude := func(receipt []byte) (someLeft bool) {
		for x := range entriesOf(receipt) {
			delete(entries, x)
		}
		return len(entries) > 0
	}
	if exclude(own) {
		others(exclude)
	}
}

// FindCorrections returns the stored measurement values that decoding a payload again must not override. The caller
// stores the new results, and then passes these values to [Recorder.Uphold] to restore them.
//
// The arguments are encoded [Receipt] values. They list the payload's previous results, its new results, and the
// results of earlier payloads. The error is ErrPacking if a running compaction would make Uphold fail.
func (r *Recorder) FindCorrections(old, newer []byte, earlier iter.Seq[[]byte]) (Corrections, error) {
	last, err := r.lastValues(measurementTimesOf(newer))
	// Every value in effect at the time of a new result is a correction, unless it came from this payload or an earlier
	// one.
	foreign := map[receipted]bool{}
	for _, v := range last {
		foreign[v.entry] = true
	}
	deleteListed(foreign, old, earlier)
	maps.DeleteFunc(last, func(_ seriesAt, v storedValue) bool { return !foreign[v.entry] })
	if len(last) > 0 && r.packer.isStepping() {
		return nil, ErrPacking
	}
	return last, err
}

// Uphold restores corrected measurement values that were overridden by decoding a payload again. Each restored
// measurement gets a new ID. After an error, b must not be committed.
func (r *Recorder) Uphold(corrections Corrections, b *wire.Batch) error {
	if len(corrections) == 0 {
		return nil
	}
	var times []int64
	for key := range corrections {
		times = append(times, key.ms)
	}
	last, err := r.lastValues(times)
	displaced := map[position]bool{}
	for key, v := range corrections {
		if last[key].number != v.number {
			displaced[v.at] = true
		}
	}
	if err != nil || len(displaced) == 0 {
		return err
	}
	// Among values of a series with the same time, the one stored last wins, so delete the overridden measurements and
	// store them again.
	return r.storeLast(slices.Sorted(maps.Keys(displaced)), b)
}

// storeLast deletes the measurements at the given positions and stores them again, so that they come after the other
// measurements with the same time. positions must be sorted and must not be empty.
func (r *Recorder) storeLast(positions []position, b *wire.Batch) (err error) {
	moved := map[position]Measurement{}
	takes := func(p *series.Point, shape *series.Shape) bool {
		at := positionOf(p.Time, p.N)
		if _, found := slices.BinarySearch(positions, at); !found {
			return false
		}
		m := Measurement{
			Shape: *shape, Time: time.UnixMilli(p.Time), Unproven: true, Values: slices.Clone(p.Values), Other: slices.Clone(p.Other),
		}
		if p.Device != 0 {
			m.Device = time.UnixMilli(p.Device)
		}
		moved[at] = m
		return true
	}
	from := positions[0].key(&r.place).Time
	to := positions[len(positions)-1].key(&r.place).Time + 1
	for goesOn := true; goesOn; goesOn = from != 0 {
		if from, err = r.Remove(from, to, takes, b); err != nil {
			return err
		}
	}
	var all []Measurement
	for _, at := range slices.Sorted(maps.Keys(moved)) {
		all = append(all, moved[at])
		r.log.LogMeasurementDeletion(b, at.key(&r.place), moved[at].Shape.Type)
	}
	var refused error
	err = r.MeasureAll(&Message{}, all, b, func(_ int, o Outcome) { refused = cmp.Or(refused, o.Refused) })
	return cmp.Or(err, refused)
}
