package changelog

import (
	"encoding/binary"
	"time"

	"dormouse/codec/wire"
)

// MakeRows finalizes the change log entries in a write batch: it replaces the provisional entries that
// [Writer.Append] added with numbered log rows. It must be called for every batch of the shard, in the order
// in which the batches are proposed for replication.
//
// The callback full reports whether the store is so full that it accepts only deletions. A nil callback means
// never. While the store is full, a batch that contains only deletions is committed without its log rows.
// Once there is space again, a gap in the log tells readers about the loss.
func (w *Writer) MakeRows(b *wire.Batch, now time.Time, full func() bool) {
	if w.logs != nil {
		w.makeRows(b, now, full != nil && full())
	}
}

func (w *Writer) makeRows(b *wire.Batch, now time.Time, full bool) {
	appended := false
	puts := false
	_ = b.Each(func(write wire.Write) error { // a locally built batch is never malformed
		appended = appended || isAppended(write)
		puts = puts || write.Kind == wire.Put && !isAppended(write)
		return nil
	})
	if puts || appended && !full { // the batch needs disk space anyway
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
	out.Reset()
	if cap(out.Bytes()) > maxSpare {
		*out = wire.Batch{}
	}
}

// maxSpare is the largest capacity, in bytes, of a batch buffer that a Writer keeps for reuse.
const maxSpare = 256 << 10

// addChange adds a change to the log row that is being built for the change's tenant, starting a new row if
// the size limit MaxRow would be exceeded. If the argument drop is true, it discards the change and records
// the loss instead.
func (w *Writer) addChange(out *wire.Batch, now time.Time, change wire.Write, drop bool) {
	l := w.logs[string(change.Key)]
	kind, actionAt := binary.Uvarint(change.Value)
	switch {
	case l == nil: // the tenant's last reader was removed after the change was appended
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
	actionAt += len(l.row.changes)
	l.row.changes = append(l.row.changes, change.Value...)
	if w.isDated {
		l.row.changes[actionAt] |= flagDated
	}
}

func (w *Writer) finishRow(b *wire.Batch, now time.Time, l *openLog) {
	w.putRow(b, now, l, &l.row)
	l.row = (Row{changes: l.row.changes[:0]})
	if cap(l.row.changes) > MaxRow/4 { // free large buffers, as each tenant has one in each shard
		l.row.changes = nil
	}
}

// putRow adds a write of the change log row r to the batch, after filling in the row's number and the log's
// cumulative size in bytes.
func (w *Writer) putRow(b *wire.Batch, now time.Time, l *openLog, r *Row) {
	w.last = max(w.last+1, NumberAt(now))
	l.total += r.size()
	r.Number = w.last
	r.Total = l.total
	w.scratch = r.append(w.scratch[:0])
	b.Put(wire.ClassChange, recordKey(l.tenant, r.Number), w.scratch)
}

func (w *Writer) noteLoss(l *openLog, g Gap) {
	if l.lost.Kinds != 0 {
		g.Kinds = g.Kinds | l.lost.Kinds
		g.Since = min(g.Since, l.lost.Since)
	}
	l.lost = g
	l.announced = 0
	w.owes = true
}

// AnnounceLosses tells readers of the change log about changes that were not logged because the store was
// full. For each tenant with such a loss, it adds a row that marks the gap to the batch, unless that has
// already been done.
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

// Settle updates the Writer once a batch that was passed to [Writer.MakeRows] has been committed or has
// failed. The argument failed is the commit error, or nil on success.
//
// On success, the callback committed receives the tenant and the size of each log row. On failure, Settle
// subtracts the rows from the sizes of the logs, and arranges for the batch's gap markers (notices of lost
// changes) to be written again.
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
				l.lost = Gap{}
				l.announced = 0
			}
			committed(l.tenant, int(row.size()))
		}
		return nil
	})
}
