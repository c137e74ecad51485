package changelog

import (
	"encoding/binary"
	"math"
	"time"

	"dormouse/codec/ids"
	"dormouse/codec/wire"
)

// Former has the facts by which an object could be selected, as they were before a batch changed them. The log keeps them
// beside its rows, so that a reader can tell what a device was at the time of a change. The facts at a row are the first
// former ones with a number that is not lower, or else the present ones.
type Former struct {
	Tenant string
	Object ids.Object
	Facts  []byte // encoded by package feed
	// Leaves is true if the batch deletes the object or moves it to another tenant. The former facts then also hold for the
	// changes in that batch.
	Leaves bool
}

// formerPrefix returns the prefix of the keys of a tenant's former facts. These sort behind all rows.
func formerPrefix(tenant string) []byte { return recordKey(tenant, math.MaxUint64) }

func formerKey(tenant string, object ids.Object, number uint64) []byte {
	return binary.BigEndian.AppendUint64(object.Append(formerPrefix(tenant)), number)
}

// MakeDatedRows is MakeRows for a caller that passes the former facts of every object that the batch changes. It must not be
// used below format level 9. Once it has been used, it must be used for every batch.
func (w *Writer) MakeDatedRows(b *wire.Batch, now time.Time, full func() bool, formers []Former) {
	w.isDated = true
	mustDrop := len(formers) > 0 && full != nil && full() && hasOnlyDeletions(b)
	keep := func(leaves bool) {
		for _, f := range formers {
			if f.Leaves == leaves {
				w.putFormer(b, now, &f, mustDrop)
			}
		}
	}
	keep(false)
	w.MakeRows(b, now, full)
	keep(true)
}

func hasOnlyDeletions(b *wire.Batch) bool {
	puts := false
	_ = b.Each(func(write wire.Write) error { // a locally built batch is never malformed
		puts = puts || write.Kind == wire.Put && !isAppended(write)
		return nil
	})
	return !puts
}

// putFormer stores former facts under the number of an empty row. That row makes the next leader use higher numbers, even if
// its clock is behind.
func (w *Writer) putFormer(b *wire.Batch, now time.Time, f *Former, mustDrop bool) {
	switch l := w.logs[f.Tenant]; {
	case l == nil:
	case mustDrop:
		w.noteLoss(l, Gap{AllKinds, DiskFull, NumberAt(now)})
		b.Delete(wire.ClassChange, prefix(l.tenant))
	default:
		l.total += uint64(len(f.Facts))
		w.putRow(b, now, l, new(Row))
		b.Put(wire.ClassChange, formerKey(l.tenant, f.Object, w.last), f.Facts)
	}
}

// EachFormer visits the former facts of an object that hold for rows from the given number on, oldest first, until visit
// returns false. The argument until is the last row for which they hold. The facts are valid only during the call.
func (l Log) EachFormer(object ids.Object, from uint64, visit func(until uint64, facts []byte) bool) error {
	return l.State.Scan(l.Shard, wire.ClassChange, formerKey(l.Tenant, object, from), formerKey(l.Tenant, object, math.MaxUint64), false,
		func(key, value []byte) bool { return visit(formerNumber(key), value) })
}

func formerNumber(key []byte) uint64 { return binary.BigEndian.Uint64(key[len(key)-8:]) }

// NextWithFormer returns the first object from the given one on that has former facts, and the last row for which its oldest
// facts hold. That number is 0 if there is no such object.
func (l Log) NextWithFormer(from ids.Object) (object ids.Object, until uint64, err error) {
	err = l.State.Scan(l.Shard, wire.ClassChange, formerKey(l.Tenant, from, 0), wire.PrefixEnd(prefix(l.Tenant)), false, func(key, _ []byte) bool {
		object = ids.Object(binary.BigEndian.Uint64(key[len(key)-16:]))
		until = formerNumber(key)
		return false
	})
	return object, until, err
}

// ReplaceFormer adds a write to the batch that replaces the former facts which hold until a row.
func (l Log) ReplaceFormer(b *wire.Batch, object ids.Object, until uint64, facts []byte) {
	b.Put(wire.ClassChange, formerKey(l.Tenant, object, until), facts)
}

// DeleteFormer adds the deletion of the former facts that hold until a row to the batch. The object's next facts then hold in
// their place.
func (l Log) DeleteFormer(b *wire.Batch, object ids.Object, until uint64) {
	b.Delete(wire.ClassChange, formerKey(l.Tenant, object, until))
}
