package lwm2m

import (
	"cmp"
	"math"
	"slices"
	"time"
)

// Stamp is the time that a device gave to a value, in nanoseconds. 0 means
// none. Below RelativeBelow it counts from "now" at the receiver, as RFC 8428
// section 4.5.3 has it, and may be negative; from there on it counts from the
// Unix epoch.
type Stamp int64

// RelativeBelow is 2^28 s: the bound between relative and absolute times.
const RelativeBelow Stamp = (1 << 28) * Stamp(time.Second)

// Resolve turns a stamp into a point in time, given the time of reception.
// ok is false where the device gave none.
func (s Stamp) Resolve(now time.Time) (at time.Time, ok bool) {
	switch {
	case s == 0:
		return now, false
	case s < RelativeBelow:
		return now.Add(time.Duration(s)), true
	}
	return time.Unix(0, int64(s)), true
}

// Order is a number by which the values of a message that came at now are sorted, oldest first. A value
// without a time is the newest, also if the device's clock is fast.
func (s Stamp) Order(now time.Time) int64 {
	switch {
	case s == 0:
		return math.MaxInt64
	case s < RelativeBelow:
		return now.UnixNano() + int64(s)
	}
	return int64(s)
}

// Node is one value at a resource or resource instance, or an empty container
// (KindNone) at any path.
type Node struct {
	Path  Path
	Unit  Unit // the unit that the payload states for the value; it is not encoded with the value
	Value Value
	At    Stamp
}

// Types tells the data type of a resource. Path has at least three IDs; the
// fourth is ignored. Unknown resources are KindNone.
type Types interface {
	KindOf(Path) Kind
	// Multiple reports whether the resource has resource instances.
	Multiple(Path) bool
}

// Untyped knows no resource: every format falls back to what its bytes say.
type Untyped struct{}

func (Untyped) KindOf(Path) Kind   { return KindNone }
func (Untyped) Multiple(Path) bool { return false }

// SortNodes orders by path, then by time, oldest first; it is stable. No time is now
// (RFC 8428 section 4.5.3), and what counts from now is newer than a date.
func SortNodes(nodes []Node) {
	if len(nodes) > 256 {
		sortMany(nodes)
		return
	}
	slices.SortStableFunc(nodes, func(a, b Node) int {
		if c := a.Path.Compare(b.Path); c != 0 {
			return c
		}
		if dated := a.At >= RelativeBelow; dated != (b.At >= RelativeBelow) {
			if dated {
				return -1
			}
			return 1
		}
		return cmp.Compare(a.At, b.At)
	})
}

// sortMany is SortNodes by small keys. A stable sort in place would move each node many times.
func sortMany(nodes []Node) {
	type key struct {
		ids   uint64
		at    Stamp
		rest  uint32 // the path's length, then whether the time counts from now
		index int32
	}
	keys := make([]key, len(nodes))
	for i := range nodes {
		n := &nodes[i]
		k := key{at: n.At, rest: uint32(n.Path.n) << 1, index: int32(i)}
		for level, id := range n.Path.ids[:n.Path.n] {
			k.ids |= uint64(id) << (48 - 16*level)
		}
		if n.At < RelativeBelow {
			k.rest |= 1
		}
		keys[i] = k
	}
	slices.SortFunc(keys, func(a, b key) int {
		switch {
		case a.ids != b.ids:
			return cmp.Compare(a.ids, b.ids)
		case a.rest != b.rest:
			return cmp.Compare(a.rest, b.rest)
		case a.at != b.at:
			return cmp.Compare(a.at, b.at)
		}
		return cmp.Compare(a.index, b.index)
	})
	for start := range keys { // follows each cycle of the permutation once
		first, to := nodes[start], start
		for from := int(keys[to].index); from != start; from = int(keys[to].index) {
			nodes[to], keys[to].index, to = nodes[from], int32(to), from
		}
		nodes[to], keys[to].index = first, int32(to)
	}
}
