package newest

import (
	"cmp"
	"slices"

	"dormouse/codec/series"
)

const (
	// headKeys is how many keys a head keeps.
	headKeys = 512
	// maxNoted is how many more it notes before it sorts them in.
	maxNoted = 256
)

// head is the keys of a tenant's newest measurements in a shard: all that lie above floor.
type head struct {
	tenant series.Tenant
	filled chan struct{} // closed when the sweep has ended

	sorted []series.Key // the newest first
	shared bool         // a reader has sorted, so its memory must not be used again
	spare  []series.Key // memory for the next sorted
	noted  []series.Key // in the order of their commits
	floor  series.Key
	edits  int // how often noted keys were sorted in
}

// compare is the order of a list of all devices, the newest first.
func compare(a, b series.Key) int {
	if a.Time != b.Time {
		return cmp.Compare(b.Time, a.Time)
	}
	return cmp.Or(cmp.Compare(b.Device, a.Device), cmp.Compare(b.N, a.N))
}

func (h *head) add(k series.Key) {
	if compare(k, h.floor) >= 0 {
		return
	}
	if h.noted = append(h.noted, k); len(h.noted) == maxNoted {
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

// trim sorts the noted keys in, and raises the floor to the newest key that has no room.
func (h *head) trim() {
	if len(h.noted) == 0 {
		return
	}
	slices.SortFunc(h.noted, compare)
	old, noted := h.sorted, h.noted
	merged := slices.Grow(h.spare[:0], min(len(old)+len(noted), headKeys))
	for len(old)+len(noted) > 0 {
		var k series.Key
		if len(old) == 0 || len(noted) > 0 && compare(noted[0], old[0]) < 0 {
			k, noted = noted[0], noted[1:]
		} else {
			k, old = old[0], old[1:]
		}
		if len(merged) > 0 && merged[len(merged)-1] == k { // a row that was packed
			continue
		}
		if len(merged) == headKeys {
			h.floor = k
			break
		}
		merged = append(merged, k)
	}
	if h.spare = h.sorted; h.shared {
		h.spare = nil
	}
	h.sorted, h.noted, h.shared = merged, h.noted[:0], false
	h.edits++
}

// remove drops keys from sorted. One that is noted again stays.
func (h *head) remove(gone []series.Key) {
	slices.SortFunc(gone, compare)
	h.sorted = slices.DeleteFunc(slices.Clone(h.sorted), func(k series.Key) bool {
		_, found := slices.BinarySearchFunc(gone, k, compare)
		return found
	})
}

// isDrained reports that the head has few keys left, while the store has more.
func (h *head) isDrained() bool {
	return h.floor != series.Key{} && len(h.sorted)+len(h.noted) < headKeys/2
}
