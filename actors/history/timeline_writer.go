package history

import (
	"encoding/binary"

	"dormouse/codec/ids"
	"dormouse/codec/series"
	"dormouse/codec/wire"
)

// maxRangeReads limits the records that a TimelineWriter reads for the range deletions of one batch, because devices are
// waiting meanwhile. The entries of further records are left to the sweep.
const maxRangeReads = 8192

// TimelineWriter keeps the index of one shard during one leadership. It is used only on the shard's loop.
type TimelineWriter struct {
	State wire.Reader
	Shard ids.Shard

	watched map[TimelineEntry]bool // see Watch
	scratch []byte
	written [256]bool // by class: whether a record has been written during this leadership
}

// Index appends to b the changes of the index that follow from the writes in b. It must see every batch of the shard.
// It cannot fail: if a replaced or deleted record cannot be read, that record's entry stays until it is swept.
func (w *TimelineWriter) Index(b *wire.Batch) {
	readsLeft := maxRangeReads
	_ = b.Each(func(write wire.Write) error { // Each does not visit the writes that are appended meanwhile
		switch {
		case !isIndexed(write.Class):
		case write.Kind == wire.Put:
			w.indexPut(b, &write)
		case write.Kind == wire.Delete:
			w.indexDelete(b, &write)
		case !deleteBuckets(b, &write) && readsLeft > 0:
			readsLeft -= w.indexRangeDelete(b, &write, readsLeft)
		}
		return nil
	})
}

func (w *TimelineWriter) indexPut(b *wire.Batch, write *wire.Write) {
	if !w.written[write.Class] {
		w.written[write.Class] = true
		w.markCompleteIfEmpty(b, write.Class)
	}
	if write.Class == wire.ClassEvent {
		if _, hasWrapped, _ := parseLifecycleEvent(write.Key, write.Value); hasWrapped {
			w.indexDelete(b, write)
		}
	}
	if e, ok := entryOf(write.Class, write.Key, write.Value); ok {
		b.Put(wire.ClassTimeline, e.Bytes(), nil)
		delete(w.watched, e)
	}
}

// markCompleteIfEmpty makes the index of a class usable together with the shard's first record of that class. If a
// read or the batch fails, the background task that builds the index marks it later.
func (w *TimelineWriter) markCompleteIfEmpty(b *wire.Batch, class wire.Class) {
	isComplete, err := IsTimelineComplete(w.State, w.Shard, class)
	if err != nil || isComplete {
		return
	}
	first, err := firstKey(w.State, w.Shard, class, nil, nil)
	if err == nil && first == nil {
		MarkTimelineComplete(b, class)
	}
}

func (w *TimelineWriter) indexDelete(b *wire.Batch, write *wire.Write) {
	if write.Class == wire.ClassEvent {
		w.scratch, _, _ = w.State.Get(w.Shard, write.Class, write.Key, w.scratch[:0])
		deleteEntryOf(b, write.Class, write.Key, w.scratch)
	} else if k, tenant, err := series.ParseKey(write.Key); err == nil {
		for _, l := range listsOf(tenant) { // two deletions are cheaper than reading which one is needed
			b.Delete(wire.ClassTimeline, TimelineEntry{l, k}.Bytes())
		}
	}
}

// indexRangeDelete deletes the entries of up to limit records in a deleted range, and returns how many records it has read.
func (w *TimelineWriter) indexRangeDelete(b *wire.Batch, write *wire.Write, limit int) (reads int) {
	class := write.Class // capturing write would allocate for every write of every batch
	_ = w.State.Scan(w.Shard, class, write.Key, write.Value, false, func(key, record []byte) bool {
		deleteEntryOf(b, class, key, record)
		reads++
		return reads < limit
	})
	return reads
}

func listsOf(t series.Tenant) [2]TimelineList {
	return [...]TimelineList{{TimelineClearedAlarm, uint16(t)}, {TimelineEvent, uint16(t)}}
}

func deleteEntryOf(b *wire.Batch, class wire.Class, key, record []byte) {
	if e, ok := entryOf(class, key, record); ok {
		b.Delete(wire.ClassTimeline, e.Bytes())
	}
}

// deleteBuckets reports whether a range deletion covers whole time buckets of a tenant. If so, it writes the deletion
// of their entries to b.
func deleteBuckets(b *wire.Batch, write *wire.Write) bool {
	var from, to [4]byte // tenant(2) bucket(2)
	if write.Class != wire.ClassReport || copy(from[:], write.Key) < len(write.Key) || copy(to[:], write.Value) < len(write.Value) {
		return false
	}
	first := binary.BigEndian.Uint32(from[:])
	last := binary.BigEndian.Uint32(to[:]) - 1
	if first>>16 != last>>16 || first > last {
		return false
	}
	for _, l := range listsOf(series.Tenant(first >> 16)) {
		b.DeleteRange(wire.ClassTimeline, l.KeyAt(series.Bucket(first).Start()), l.KeyAt(series.Bucket(last).End()))
	}
	return true
}

// Watch begins the removal of entries that seem to have no record. After b is committed, the caller looks the records
// up again, and passes the entries that still have none to [TimelineWriter.DeleteWatched]. A record that is written
// before b is found by that lookup, and a record that is written later is noticed by the TimelineWriter.
func (w *TimelineWriter) Watch(b *wire.Batch, entries []TimelineEntry) {
	PutTimelineBarrier(b)
	w.watched = map[TimelineEntry]bool{}
	for _, e := range entries {
		w.watched[e] = true
	}
}

// DeleteWatched writes to b the deletion of those entries whose records have not been written since
// [TimelineWriter.Watch].
func (w *TimelineWriter) DeleteWatched(b *wire.Batch, entries []TimelineEntry) {
	for _, e := range entries {
		if w.watched[e] {
			b.Delete(wire.ClassTimeline, e.Bytes())
		}
	}
	w.watched = nil
}
