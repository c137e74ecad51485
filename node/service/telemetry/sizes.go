package telemetry

import (
	"dormouse/codec/ids"
	"dormouse/node/api"
)

// These constants limit memory use and the size of calls between nodes when a list of measurements, events or
// alarms is read. A list is read in two steps. First, each shard returns the positions and sizes of its first
// items, and the content of the small ones. Then the large items that belong on the page are loaded in
// batches.
const (
	// inlineBytes is the maximum total size of the item contents that a shard holds in memory for its first
	// response to a list request. Large items are fetched separately.
	inlineBytes = 2 << 20
	// batchBytes is the maximum total size of the large list items that are fetched from a shard in one call.
	// A single item that exceeds this size is fetched alone.
	batchBytes = 2 << 20
)

// inlineSize returns the size up to which a shard includes an item's content in its first response to a list
// request for limit items. Larger items are fetched separately.
func inlineSize(limit int) int { return inlineBytes / (2*limit + slack) }

// pageLength returns how many of the items belong on the page. The result cut is true if the size limit
// Page.MaxBytes ends the page early.
func pageLength[T any](all []T, p api.Page, size func(*T) int) (n int, cut bool) {
	most := min(len(all), p.Size)
	for bytes := 0; n < most && (p.MaxBytes == 0 || bytes < p.MaxBytes); n++ {
		bytes += size(&all[n])
	}
	return n, n < most
}

// batch is a group of large list items that are loaded from one shard in a single call. The items are
// in list order.
type batch[T any] struct {
	shard    ids.Shard
	items    []*T
	from, to int64 // the time range of the items; to is exclusive
	bytes    int
}

// batchesOf groups the list items whose content still has to be loaded into batches by shard. The function
// missing returns an item's position and size, or the size 0 if the item's content is already present.
func batchesOf[T any](all []T, shards ids.Shards, missing func(*T) (position, int)) (batches []*batch[T]) {
	open := map[ids.Shard]*batch[T]{}
	for i := range all {
		at, size := missing(&all[i])
		if size == 0 {
			continue
		}
		shard := shards.OfObject(at.Device)
		b := open[shard]
		if b == nil || b.bytes+size > batchBytes {
			b = &batch[T]{shard: shard, from: at.Time}
			open[shard] = b
			batches = append(batches, b)
		}
		b.items = append(b.items, &all[i])
		b.bytes += size
		b.from, b.to = min(b.from, at.Time), max(b.to, at.Time+1)
	}
	return batches
}

// setOf returns the strings in list as a set, or nil if list is empty.
func setOf(list []string) (set map[string]bool) {
	for _, id := range list {
		if set == nil {
			set = make(map[string]bool, len(list))
		}
		set[id] = true
	}
	return set
}
