package contactcache

import "dormouse/codec/ids"

// index is a hash table with linear probing that finds the slots of records. A lookup usually reads one cache line of
// it, whereas a Go map of this size reads four, and needs twice the memory. It holds only a hash of each ID, because
// the slot has the whole ID.
type index struct {
	entries []entry // a power of two, or none
	count   int
}

// entry is free if its place is zero.
type entry struct {
	hash  uint32
	place place
}

const leastEntries = 64

// hashOf folds an ID, which is already a keyed hash.
func hashOf(id ids.Endpoint) uint32 { return uint32(id>>32) ^ uint32(id) }

func (x *index) mask() uint32 { return uint32(len(x.entries) - 1) }

// find returns the position of the entry with the hash for whose place matches is true.
func (x *index) find(hash uint32, matches func(place) bool) (position uint32, found bool) {
	if x.count == 0 {
		return 0, false
	}
	for i := hash & x.mask(); x.entries[i].place != 0; i = (i + 1) & x.mask() {
		if e := x.entries[i]; e.hash == hash && matches(e.place) {
			return i, true
		}
	}
	return 0, false
}

// add inserts an entry, and doubles the table first if three quarters of it are taken.
func (x *index) add(e entry) {
	if 4*x.count >= 3*len(x.entries) {
		x.grow()
	}
	i := e.hash & x.mask()
	for x.entries[i].place != 0 {
		i = (i + 1) & x.mask()
	}
	x.entries[i] = e
	x.count++
}

func (x *index) grow() {
	old := x.entries
	*x = index{entries: make([]entry, max(leastEntries, 2*len(old)))}
	for _, e := range old {
		if e.place != 0 {
			x.add(e)
		}
	}
}

// remove frees the entry at a position. A search ends at a free entry, so the entries whose search passes the gap move
// into it.
func (x *index) remove(gap uint32) {
	mask := x.mask()
	for i := (gap + 1) & mask; x.entries[i].place != 0; i = (i + 1) & mask {
		fromStart := (i - x.entries[i].hash) & mask
		if fromStart >= (i-gap)&mask {
			x.entries[gap] = x.entries[i]
			gap = i
		}
	}
	x.entries[gap] = entry{}
	x.count--
}
