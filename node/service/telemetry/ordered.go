package telemetry

import "slices"

// ordered sorts items by time and keeps only the first ones, up to a limit. Items are added one time span
// after another, in list order of the spans. Within a span, they may be added in any order.
type ordered[T any] struct {
	limit  int
	revert bool
	keys   []position
	items  []T
	done   int // number of items from earlier spans, which are final
	worst  position
	whole  bool // the list is full, so no item after worst can be added
}

// slack is the number of surplus items that the type [ordered] buffers before it sorts its items and drops
// those beyond its limit.
const slack = 1000

func (o *ordered[T]) add(k position, item T) {
	o.keys = append(o.keys, k)
	o.items = append(o.items, item)
	if len(o.items) > o.done+2*o.limit+slack || !o.whole && len(o.items) == o.limit {
		o.cut()
	}
}

// beyond reports whether an item at the position k cannot be part of the list, so that the caller can
// avoid building the item.
func (o *ordered[T]) beyond(k position) bool { return o.whole && compare(k, o.worst, o.revert) > 0 }

func (o *ordered[T]) full() bool { return len(o.items) >= o.limit }

// end finishes the current time span. It sorts and trims the span's items, which are then final.
func (o *ordered[T]) end() {
	o.cut()
	o.done = len(o.items)
}

// cut sorts the items of the current time span, and drops the items beyond the limit. It also removes
// duplicates: a measurement that is just being packed into a chunk can be read both in its old and in its new
// form.
func (o *ordered[T]) cut() {
	order := make([]int, len(o.keys)-o.done)
	for i := range order {
		order[i] = o.done + i
	}
	slices.SortFunc(order, func(a, b int) int { return compare(o.keys[a], o.keys[b], o.revert) })
	keys := make([]position, 0, len(order))
	items := make([]T, 0, len(order))
	for _, i := range order {
		if len(keys) > 0 && keys[len(keys)-1] == o.keys[i] {
			continue
		}
		if o.done+len(items) >= o.limit {
			break
		}
		keys = append(keys, o.keys[i])
		items = append(items, o.items[i])
	}
	o.keys = append(o.keys[:o.done], keys...)
	o.items = append(o.items[:o.done], items...)
	if len(o.keys) > 0 && len(o.keys) >= o.limit {
		o.whole = true
		o.worst = o.keys[len(o.keys)-1]
	}
}

// merge adds items to a sorted list. It reuses the memory of the list, and may reorder the added items.
func merge[T any](sorted, added []T, compare func(a, b *T) int) []T {
	for i := 1; i < len(added); i++ {
		if compare(&added[i-1], &added[i]) > 0 {
			slices.SortFunc(added, func(a, b T) int { return compare(&a, &b) })
			break
		}
	}
	old := len(sorted)
	sorted = append(sorted, added...)
	for left := len(added); left > 0; {
		if old > 0 && compare(&sorted[old-1], &added[left-1]) > 0 {
			sorted[old+left-1] = sorted[old-1]
			old--
		} else {
			sorted[old+left-1] = added[left-1]
			left--
		}
	}
	return sorted
}
