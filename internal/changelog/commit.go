package changelog

import (
	"encoding/binary"
	"time"

	"dormouse/codec/wire"
)

// MakeRows replaces the appended changes of a batch by rows. Each batch of the shard must pass it,
// in the order in which the batches are proposed. full reports that the store may take only
// deletions; nil means never. A batch of deletions then goes without its rows, and the loss is
// announced when there is room again.
func (w *Writer) MakeRows(b *wire.Batch, now time.Time, full func() bool) {
	if w.logs != nil {
		w.makeRows(b, now, full != nil && full())
	}
}

func (w *Writer) makeRows(b *wire.Batch, now time.Time, full bool) {
	appended, puts := false, false
	_ = b.Each(func(write wire.Write) error { // a batch that is made here is never malformed
		appended = appended || isAppended(write)
		puts = puts || write.Kind == wire.Put && !isAppended(write)
		return nil
	})
	if puts || appended && !full { // the batch needs room anyway
		w.AnnounceLosses(b, now)
	}
	if !appended {
		return
	}
	out := &w.spare
	_ = b.Each(func(write wire.Write) error {
		switch {
		case isAppended(write):
			w.addChange(out, now, write, full && !puts)
		case write.Kind == wire.Put:
			out.Put(write.Class, write.Key, write.Value)
		case write.Kind == wire.Delete:
			out.Delete(write.Class, write.Key)
		default:
			out.DeleteRange(write.Class, write.Key, write.Value)
		}
		return nil
	})
	for _, l := range w.filling {
		w.finishRow(out, now, l)
	}
	w.filling = w.filling[:0]
	*b, *out = *out, *b
	if out.Reset(); cap(out.Bytes()) > maxSpare {
		*out = wire.Batch{}
	}
}

// maxSpare bounds the memory of a batch that a Writer keeps for the next use.
const maxSpare = 256 << 10

// addChange adds an appended change to the row of its tenant, or drops it and notes the loss.
func (w *Writer) addChange(out *wire.Batch, now time.Time, change wire.Write, drop bool) {
	l := w.logs[string(change.Key)]
	kind, _ := binary.Uvarint(change.Value)
	switch {
	case l == nil: // its last reader has gone since
		return
	case drop:
		w.noteLoss(l, Gap{Kinds(kind), DiskFull, NumberAt(now)})
		out.Delete(wire.ClassChange, prefix(l.tenant))
		return
	case len(l.row.changes) == 0:
		w.filling = append(w.filling, l)
	case len(l.row.changes)+len(change.Value) > MaxRow:
		w.finishRow(out, now, l)
	}
	l.row.Kinds |= Kinds(kind)
	l.row.changes = append(l.row.changes, change.Value...)
}

func (w *Writer) finishRow(b *wire.Batch, now time.Time, l *openLog) {
	w.putRow(b, now, l, &l.row)
	if l.row = (Row{changes: l.row.changes[:0]}); cap(l.row.changes) > MaxRow/4 { // there is one for each tenant and shard
		l.row.changes = nil
	}
}

// putRow gives a row the next number, and adds it to a batch.
func (w *Writer) putRow(b *wire.Batch, now time.Time, l *openLog, r *Row) {
	w.last, l.total = max(w.last+1, NumberAt(now)), l.total+r.size()
	r.Number, r.Total = w.last, l.total
	w.scratch = r.append(w.scratch[:0])
	b.Put(wire.ClassChange, recordKey(l.tenant, r.Number), w.scratch)
}

func (w *Writer) noteLoss(l *openLog, g Gap) {
	if l.lost.Kinds != 0 {
		g.Kinds, g.Since = g.Kinds|l.lost.Kinds, min(g.Since, l.lost.Since)
	}
	l.lost, l.announced, w.owes = g, 0, true
}

// AnnounceLosses adds a gap to each log that has lost changes to a full store.
func (w *Writer) AnnounceLosses(b *wire.Batch, now time.Time) {
	if !w.owes {
		return
	}
	for _, l := range w.logs {
		if l.lost.Kinds != 0 && l.announced == 0 {
			w.announceLoss(b, now, l)
		}
	}
	w.owes = false
}

func (w *Writer) announceLoss(b *wire.Batch, now time.Time, l *openLog) {
	w.putRow(b, now, l, &Row{Gap: l.lost})
	b.Put(wire.ClassChange, prefix(l.tenant), nil)
	l.announced = w.last
}

// Settle takes the outcome of a batch that has passed MakeRows. If it was committed, Settle calls
// committed with the tenant and the size of each row. If it failed, its rows
// do not count, and the losses that it announced are announced again.
func (w *Writer) Settle(b *wire.Batch, failed error, committed func(tenant string, bytes int)) {
	if len(w.logs) == 0 {
		return
	}
	_ = b.Each(func(write wire.Write) error {
		tenant, row, ok := rowOf(write)
		if !ok {
			return nil
		}
		switch l := w.logs[string(tenant)]; {
		case l == nil:
		case failed != nil:
			l.total -= min(l.total, row.size())
			if row.Number == l.announced {
				w.noteLoss(l, row.Gap)
			}
		default:
			if row.Number == l.announced {
				l.lost, l.announced = Gap{}, 0
			}
			committed(l.tenant, int(row.size()))
		}
		return nil
	})
}
