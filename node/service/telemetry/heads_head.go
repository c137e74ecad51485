package telemetry

import (
	"slices"

	"dormouse/actors/history"
	"dormouse/codec/series"
	"dormouse/codec/wire"
)

const (
	// headKeys is the number of measurement keys that one head keeps.
	headKeys = 512
	// maxBufferedKeys is the number of new measurement keys that are buffered before they are merged into the sorted
	// list.
	maxBufferedKeys = 256
)

// HeadOf identifies a head: a tenant's oldest measurements, or its newest ones if Reverse is true.
type HeadOf struct {
	Tenant  series.Tenant
	Reverse bool
}

// compare orders two keys as the head does.
func (of HeadOf) compare(a, b series.Key) int { return compareKeys(a, b, of.Reverse) }

// head holds the first keys of the list of one tenant's measurements in one shard. It is complete for all measurements
// that come before the key in its field end, or for all measurements if end is the zero Key.
type head struct {
	HeadOf
	filled chan struct{} // closed when the initial scan of the store has finished

	sorted []series.Key // in list order
	shared bool         // a reader holds sorted, so its memory must not be reused
	spare  []series.Key // reusable memory for the next version of sorted
	noted  []series.Key // new keys that are not sorted yet, in commit order
	end    series.Key
	edits  int // how many times noted has been merged into sorted
}

// window returns the time range in which a measurement can still belong to the head.
func (h *head) window() history.Window {
	w := history.Window{To: series.MaxTime + 1, Reverse: h.Reverse}
	if h.end != (series.Key{}) {
		w.EndAt(h.end.Time)
	}
	return w
}

func (h *head) add(k series.Key) {
	if h.end != (series.Key{}) && h.compare(k, h.end) >= 0 {
		return
	}
	h.noted = append(h.noted, k)
	if len(h.noted) == maxBufferedKeys {
		h.trim()
	}
}

// addRecord adds the measurements of a row or a chunk whose key is first.
func (h *head) addRecord(first series.Key, record *wire.Write) error {
	w := h.window()
	if first.Time >= w.To {
		return nil
	}
	if record.Class == wire.ClassMeasurement {
		for range series.CountRows(record.Value) {
			h.add(first)
			first.N++
		}
		return nil
	}
	points, err := series.ParseChunkBetween(record.Value, first.Time, w.From, w.To, func(uint32, int) bool { return false })
	for i := range points {
		h.add(series.Key{Device: first.Device, Time: points[i].Time, N: points[i].N})
	}
	return err
}

// trim merges the buffered measurement keys into the sorted list, and keeps only the first headKeys keys. If
// it drops keys, it sets h.end to the first dropped key, because the list is now complete only before that key.
func (h *head) trim() {
	if len(h.noted) == 0 {
		return
	}
	slices.SortFunc(h.noted, h.compare)
	old := h.sorted
	noted := h.noted
	merged := slices.Grow(h.spare[:0], min(len(old)+len(noted), headKeys))
	for len(old)+len(noted) > 0 {
		var k series.Key
		if len(old) == 0 || len(noted) > 0 && h.compare(noted[0], old[0]) < 0 {
			k = noted[0]
			noted = noted[1:]
		} else {
			k = old[0]
			old = old[1:]
		}
		if len(merged) > 0 && merged[len(merged)-1] == k { // a duplicate, from a row that was later packed into a chunk
			continue
		}
		if len(merged) == headKeys {
			h.end = k
			break
		}
		merged = append(merged, k)
	}
	h.spare = h.sorted
	if h.shared {
		h.spare = nil
	}
	h.sorted = merged
	h.noted = h.noted[:0]
	h.shared = false
	h.edits++
}

// remove deletes the given measurement keys from the sorted list. It leaves the buffer of newly written keys
// alone, so a measurement that was deleted and then written again stays indexed.
func (h *head) remove(gone []series.Key) {
	slices.SortFunc(gone, h.compare)
	h.sorted = slices.DeleteFunc(slices.Clone(h.sorted), func(k series.Key) bool {
		_, found := slices.BinarySearchFunc(gone, k, h.compare)
		return found
	})
}

// isDrained reports whether the head should be rebuilt. That is the case if
// fewer than headKeys/2 keys are left, although the store has further measurements.
func (h *head) isDrained() bool {
	return h.end != series.Key{} && len(h.sorted)+len(h.noted) < headKeys/2
}
