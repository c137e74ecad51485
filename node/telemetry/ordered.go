package telemetry

import "slices"

// ordered keeps the first items of a list that come in spans of time, one span after the
// other, in any order within a span.
type ordered[T any] struct {
	limit  int
	revert bool
	keys   []position
	items  []T
	done   int // items of earlier spans, which stay
	worst  position
	whole  bool // nothing behind worst has room
}

// slack is how many items more than it needs a list takes before it puts them in order.
const slack = 1000

func (o *ordered[T]) add(k position, item T) {
	o.keys, o.items = append(o.keys, k), append(o.items, item)
	if len(o.items) > o.done+2*o.limit+slack {
		o.cut()
	}
}

// beyond reports an item that has no room, so that nobody need make it.
func (o *ordered[T]) beyond(k position) bool { return o.whole && compare(k, o.worst, o.revert) > 0 }

func (o *ordered[T]) full() bool { return len(o.items) >= o.limit }

// end is the end of a span.
func (o *ordered[T]) end() {
	o.cut()
	o.done = len(o.items)
}

// cut puts the items of the span in order and drops those that have no room. What is being
// packed was seen twice.
func (o *ordered[T]) cut() {
	order := make([]int, len(o.keys)-o.done)
	for i := range order {
		order[i] = o.done + i
	}
	slices.SortFunc(order, func(a, b int) int { return compare(o.keys[a], o.keys[b], o.revert) })
	keys, items := make([]position, 0, len(order)), make([]T, 0, len(order))
	for _, i := range order {
		if len(keys) > 0 && keys[len(keys)-1] == o.keys[i] {
			continue
		}
		if o.done+len(items) >= o.limit {
			break
		}
		keys, items = append(keys, o.keys[i]), append(items, o.items[i])
	}
	o.keys, o.items = append(o.keys[:o.done], keys...), append(o.items[:o.done], items...)
	if len(o.keys) > 0 && len(o.keys) >= o.limit {
		o.whole, o.worst = true, o.keys[len(o.keys)-1]
	}
}
