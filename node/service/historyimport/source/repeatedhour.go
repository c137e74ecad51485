package source

import (
	"fmt"
	"hash/maphash"
)

// maxRepeatedHours bounds the combinations of a device and a series whose progress through a repeated hour is remembered.
const maxRepeatedHours = 1_000_000

// repeatedHours tells the two hours with the same local times apart, in a file that has each series in ascending order.
// The second hour begins where a series repeats a time or goes back.
type repeatedHours struct {
	seed   maphash.Seed
	latest map[uint64]int64 // the time of a series' latest reading in a repeated hour, by a hash that saves the memory of its names
}

func (h *repeatedHours) choose(r *Reading, at instant) (millis int64, cause string) {
	if h.latest == nil {
		h.seed = maphash.MakeSeed()
		h.latest = map[uint64]int64{}
	}
	key := maphash.Comparable(h.seed, [...]string{r.Device.Name, r.Series.Fragment, r.Series.Name})
	latest, isKnown := h.latest[key]
	switch {
	case !isKnown && len(h.latest) == maxRepeatedHours:
		return 0, fmt.Sprintf("more than %d series have a time that occurs twice: split the file", maxRepeatedHours)
	case at.first > latest:
		millis = at.first
	case at.second > latest:
		millis = at.second
	default:
		return 0, "the time occurs twice because the clocks went back, and the order of the rows does not show which one is meant"
	}
	h.latest[key] = millis
	return millis, ""
}
