package telemetry

import (
	"slices"
	"time"

	"dormouse/codec/series"
	"dormouse/codec/wire"
)

// ReadAheadList identifies a list of measurements. Queries for equal lists share their stretches.
type ReadAheadList struct {
	Tenant                 series.Tenant
	Type, Fragment, Series string // the filter that the ReadAheadScan applies
	Reverse                bool   // the newest measurement comes first
}

// Compare orders two keys as the list does: by time, device and sequence number.
func (l *ReadAheadList) Compare(a, b series.Key) int { return compareKeys(a, b, l.Reverse) }

// ReadAheadQuery asks for the next keys of a list.
type ReadAheadQuery struct {
	ReadAheadList
	// After and Before are exclusive. A key with only a Time stands for the beginning of that millisecond.
	After, Before series.Key
	Need          int  // the number of keys that is enough
	IsFirstPage   bool // most lists end after their first page, so few keys are read beyond Need
}

// stretch has the keys of all measurements between After and Before. Before moves closer when there are too many.
type stretch struct {
	ReadAheadQuery
	capacity int
	filled   bool // the scan has finished
	used     time.Time

	sorted []series.Key // readers share it, so it is replaced and never modified
	added  []series.Key // not merged into sorted yet
}

func (r *stretch) add(k series.Key) {
	if r.Compare(k, r.After) <= 0 || r.Compare(k, r.Before) >= 0 {
		return
	}
	r.added = append(r.added, k)
	if len(r.added) >= r.capacity/4 {
		r.merge()
	}
}

// addRecord adds the measurements of a row or a chunk.
func (r *stretch) addRecord(w *wire.Write) error {
	key, tenant, err := series.ParseKey(w.Key)
	from := min(r.After.Time, r.Before.Time)
	last := max(r.After.Time, r.Before.Time)
	if err != nil || tenant != r.Tenant || key.Time > last || series.BucketOf(key.Time).End() <= from {
		return err
	}
	if w.Class == wire.ClassMeasurement {
		for range series.CountRows(w.Value) {
			r.add(key)
			key.N++
		}
		return nil
	}
	points, err := series.ParseChunkBetween(w.Value, key.Time, from, last+1, func(uint32, int) bool { return false })
	for i := range points {
		r.add(series.Key{Device: key.Device, Time: points[i].Time, N: points[i].N})
	}
	return err
}

// merge moves the added keys into the sorted ones, and shortens the stretch to its capacity.
func (r *stretch) merge() {
	if len(r.added) == 0 {
		return
	}
	slices.SortFunc(r.added, r.Compare)
	merged := make([]series.Key, 0, len(r.sorted)+len(r.added))
	rest := r.sorted
	for _, k := range r.added {
		n, _ := slices.BinarySearchFunc(rest, k, r.Compare)
		merged = append(append(merged, rest[:n]...), k)
		rest = rest[n:]
	}
	merged = slices.Compact(append(merged, rest...)) // packing writes a measurement a second time
	if len(merged) > r.capacity {
		r.Before = merged[r.capacity]
		merged = merged[:r.capacity]
	}
	r.sorted = merged
	r.added = r.added[:0]
}

// between returns the keys between two positions, and the position up to which they are complete.
func (r *stretch) between(after, before series.Key) (keys []series.Key, end series.Key) {
	r.merge()
	if r.Compare(r.Before, before) < 0 {
		before = r.Before
	}
	first, found := slices.BinarySearchFunc(r.sorted, after, r.Compare)
	if found {
		first++
	}
	keys = r.sorted[first:]
	n, _ := slices.BinarySearchFunc(keys, before, r.Compare)
	return keys[:n], before
}
