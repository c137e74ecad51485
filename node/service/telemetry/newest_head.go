package telemetry

import (
	"cmp"
	"slices"

	"dormouse/codec/series"
)

const (
	// headKeys is the number of newest measurement keys that are kept for one tenant in one shard.
	headKeys = 512
	// maxBufferedKeys is the number of new measurement keys that are buffered before they are merged into the sorted
	// list of newest keys.
	maxBufferedKeys = 256
)

// head holds the keys of one tenant's newest measurements in one shard. It is complete for all measurements
// that are newer than the key in its field floor.
type head struct {
	tenant series.Tenant
	filled chan struct{} // closed when the initial scan of the store has finished

	sorted []series.Key // the newest first
	shared bool         // a reader holds sorted, so its memory must not be reused
	spare  []series.Key // reusable memory for the next version of sorted
	noted  []series.Key // new keys that are not sorted yet, in commit order
	floor  series.Key
	edits  int // how many times noted has been merged into sorted
}

// compareNewest orders measurement keys newest first, and breaks ties by descending device ID and sequence number.
// This is the order in which the measurements of all devices are listed.
func compareNewest(a, b series.Key) int {
	if a.Time != b.Time {
		return cmp.Compare(b.Time, a.Time)
	}
	return cmp.Or(cmp.Compare(b.Device, a.Device), cmp.Compare(b.N, a.N))
}

func (h *head) add(k series.Key) {
	if compareNewest(k, h.floor) >= 0 {
		return
	}
	h.noted = append(h.noted, k)
	if len(h.noted) == maxBufferedKeys {
		h.trim()
	}
}

func (h *head) addChunk(first series.Key, chunk []byte) error {
	points, err := series.ParseChunkBetween(chunk, first.Time, h.floor.Time, series.MaxTime+1, func(uint32, int) bool { return false })
	for i := range slices.Backward(points) {
		h.add(series.Key{Device: first.Device, Time: points[i].Time, N: points[i].N})
	}
	return err
}

// trim merges the buffered measurement keys into the sorted list, and keeps only the newest headKeys keys. If
// it drops keys, it sets h.floor to the newest dropped key, because the list is now complete only above that
// key.
func (h *head) trim() {
	if len(h.noted) == 0 {
		return
	}
	slices.SortFunc(h.noted, compareNewest)
	old := h.sorted
	noted := h.noted
	merged := slices.Grow(h.spare[:0], min(len(old)+len(noted), headKeys))
	for len(old)+len(noted) > 0 {
		var k series.Key
		if len(old) == 0 || len(noted) > 0 && compareNewest(noted[0], old[0]) < 0 {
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
			h.floor = k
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
	slices.SortFunc(gone, compareNewest)
	h.sorted = slices.DeleteFunc(slices.Clone(h.sorted), func(k series.Key) bool {
		_, found := slices.BinarySearchFunc(gone, k, compareNewest)
		return found
	})
}

// isDrained reports whether the cached list of newest measurement keys should be rebuilt. That is the case if
// fewer than headKeys/2 keys are left, although the store has older measurements.
func (h *head) isDrained() bool {
	return h.floor != series.Key{} && len(h.sorted)+len(h.noted) < headKeys/2
}
