package changelog

import (
	"bytes"
	"cmp"
	"time"

	"dormouse/codec/ids"
	"dormouse/codec/wire"
)

// Writer logs the changes of one shard. The goroutine of the shard owns it. A nil Writer wants
// nothing.
//
// Append puts a change into the batch of the writes that it describes, as a write whose key is
// only the tenant. So the change is dropped wherever that batch is. The shell has MakeRows turn
// these writes into numbered rows before it proposes them, and tells Settle the outcome.
type Writer struct {
	logs map[string]*openLog // by the tenant's name in records; nil until the first reader comes
	last uint64              // the highest number that was given out, to any tenant
	ever Kinds               // that any tenant has wanted
	owes bool                // a log may have a loss to announce

	scratch []byte
	spare   wire.Batch // of MakeRows
	filling []*openLog // of MakeRows: the logs whose row has changes
}

// openLog is what a Writer knows of a tenant's log.
type openLog struct {
	tenant string
	wanted Kinds
	total  uint64
	// lost stays until its announcement is committed, so that a later one covers it too: that one
	// puts the voucher back. announced is the number of that row, 0 if none is on its way.
	lost      Gap
	announced uint64
	row       Row // that MakeRows fills
}

// Load reads what a new leader must know: the wanted kinds, the last number, and the losses that
// nobody has announced.
func (w *Writer) Load(s State, shard ids.Shard) error {
	readers, err := AllReaders(s, shard)
	if err != nil {
		return err
	}
	for _, p := range readers {
		w.ever |= p.Kinds
		if l := w.logs[p.Reader.Tenant]; l != nil {
			l.wanted |= p.Kinds
		} else if err := w.loadLog(Log{s, shard, p.Reader.Tenant}, p.Kinds); err != nil {
			return err
		}
	}
	return nil
}

func (w *Writer) loadLog(log Log, kinds Kinds) error {
	last, lastErr := log.Last()
	_, vouched, err := log.State.Get(log.Shard, wire.ClassChange, prefix(log.Tenant), nil)
	l := w.open(log.Tenant)
	l.wanted, l.total, w.last = kinds, last.Total, max(w.last, last.Number)
	if !vouched {
		w.noteLoss(l, Gap{AllKinds, DiskFull, 0})
	}
	return cmp.Or(lastErr, err)
}

func (w *Writer) open(tenant string) *openLog {
	if w.logs == nil {
		w.logs = map[string]*openLog{}
	}
	if w.logs[tenant] == nil {
		w.logs[tenant] = &openLog{tenant: tenant}
	}
	return w.logs[tenant]
}

// Want sets the kinds that are logged for a tenant.
func (w *Writer) Want(tenant string, kinds Kinds) {
	if kinds == 0 {
		delete(w.logs, tenant)
	} else {
		w.open(tenant).wanted, w.ever = kinds, w.ever|kinds
	}
}

// Wants reports that the tenant has a reader of the kind. Callers ask before they build a change.
func (w *Writer) Wants(tenant string, kind Kinds) bool {
	if w == nil || len(w.logs) == 0 {
		return false
	}
	l := w.logs[tenant]
	return l != nil && l.wanted&kind != 0
}

// MayWant is false if no tenant has a reader of the kinds. It spares a caller the read that finds
// the tenant.
func (w *Writer) MayWant(kinds Kinds) bool { return w.HasReaders() && w.ever&kinds != 0 }

// Append adds a change to a batch, if the tenant has a reader of its kind. It copies the change.
func (w *Writer) Append(b *wire.Batch, tenant string, c *Change) {
	if w.Wants(tenant, c.Kind) {
		w.scratch = c.append(w.scratch[:0])
		b.Put(wire.ClassChange, []byte(tenant), w.scratch)
	}
}

// Admit has a log hold the kinds of a new reader, besides those of its committed readers. It
// returns the cursor behind which no change of those kinds is missing. A kind that was not logged
// so far gets a gap before that cursor, for readers who go back.
func (w *Writer) Admit(b *wire.Batch, now time.Time, log Log, readers []Place, kinds Kinds) (Cursor, error) {
	last, lastErr := log.Last()
	floor, err := log.After(0)
	if err = cmp.Or(lastErr, err); err != nil {
		return Cursor{}, err
	}
	l, logged := w.open(log.Tenant), KindsOf(readers)
	l.wanted, w.last = logged|kinds, max(w.last, last.Number)
	w.ever |= l.wanted
	if logged == 0 { // rows that earlier readers have left lack what came since
		log.Delete(b)
		b.Put(wire.ClassChange, prefix(log.Tenant), nil)
		l.lost, l.announced, floor = Gap{}, 0, Row{}
	}
	if l.lost.Kinds != 0 { // the new reader is to begin behind it
		w.announceLoss(b, now, l)
		last.Number = w.last
	}
	if added := kinds &^ logged; added != 0 {
		w.putRow(b, now, l, &Row{Gap: Gap{added, NotLogged, floor.Number}})
		last.Number = w.last
	}
	return Behind(last.Number), nil
}

// EachAppended calls f for the changes that Append has added to a batch, in their order, also
// after MakeRows.
func EachAppended(b *wire.Batch, f func(tenant string, c Change)) error {
	return b.Each(func(w wire.Write) error {
		tenant, changes := w.Key, w.Value
		if name, row, ok := rowOf(w); ok {
			tenant, changes = name, row.changes
		} else if !isAppended(w) {
			return nil
		}
		fields := wire.NewFields(changes)
		for fields.Len() > 0 {
			f(string(tenant), readChange(&fields))
		}
		return fields.Err()
	})
}

// isAppended tells a change from a row, whose key has a zero byte after the tenant.
func isAppended(w wire.Write) bool {
	return w.Class == wire.ClassChange && w.Kind == wire.Put && bytes.IndexByte(w.Key, 0) < 0
}

// rowOf returns the row that a write puts, if it puts one.
func rowOf(w wire.Write) (tenant []byte, row Row, ok bool) {
	if w.Class != wire.ClassChange || w.Kind != wire.Put {
		return nil, Row{}, false
	}
	if tenant, _, ok = cutKey(w.Key); !ok {
		return nil, Row{}, false
	}
	row, err := parseRow(w.Key, w.Value)
	return tenant, row, err == nil
}
