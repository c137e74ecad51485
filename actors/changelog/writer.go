package changelog

import (
	"bytes"
	"cmp"
	"time"

	"dormouse/codec/ids"
	"dormouse/codec/wire"
)

// Writer logs the changes of one shard. Only the goroutine that runs the shard may use it. A nil Writer
// reports that no changes are wanted.
//
// Append adds a change to the same batch as the writes that it describes, as a provisional write whose
// key is just the tenant. So if that batch is dropped, the change is dropped too. Before proposing the
// batch, actors/shell calls MakeRows to turn the provisional writes into numbered rows. Afterwards it
// passes the commit result to Settle.
type Writer struct {
	// KeepsFormerFacts reports whether the shard's batches pass through MakeDatedRows. If it is nil, they do not.
	KeepsFormerFacts func() bool

	logs map[string]*openLog // keyed by the tenant's stored name; nil until the first reader is added
	last uint64              // the highest row number assigned so far, across all tenants
	ever Kinds               // the kinds that any tenant has ever wanted
	owes bool                // some log may have a loss that has yet to be announced

	isDated bool // MakeDatedRows has been called

	scratch []byte
	spare   wire.Batch // a reusable buffer for MakeRows
	filling []*openLog // during MakeRows, the logs whose current row has changes
}

// openLog is a Writer's in-memory state for the change log of one tenant.
type openLog struct {
	tenant string
	wanted Kinds
	total  uint64
	// lost describes the changes that were dropped. It is kept until its gap row is committed, so that
	// a later gap row covers the same loss, because that later row also restores the voucher (see
	// prefix). announced is the number of the uncommitted gap row, or 0 if there is no such row.
	lost      Gap
	announced uint64
	row       Row // the row that MakeRows is filling
}

// Load initializes the Writer from the store when this node becomes the shard's leader. It reads which kinds
// of changes each tenant's readers want, the last row number, and whether changes were lost that readers have
// not been told about yet.
func (w *Writer) Load(s wire.Reader, shard ids.Shard) error {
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

// loadLog initializes the in-memory state of one tenant's change log from the store. If the log's marker
// record (the voucher; see the function prefix) is missing, changes were lost while the store was full.
func (w *Writer) loadLog(log Log, kinds Kinds) error {
	last, lastErr := log.Last()
	_, vouched, err := log.State.Get(log.Shard, wire.ClassChange, prefix(log.Tenant), nil)
	l := w.open(log.Tenant)
	l.wanted = kinds
	l.total = last.Total
	w.last = max(w.last, last.Number)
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

// Want sets the kinds of changes that are logged for a tenant. An empty set stops logging for the
// tenant.
func (w *Writer) Want(tenant string, kinds Kinds) {
	if kinds == 0 {
		delete(w.logs, tenant)
	} else {
		w.open(tenant).wanted = kinds
		w.ever = w.ever | kinds
	}
}

// Wants reports whether the tenant has a reader for the given kind of change. Callers check it to avoid
// building a change needlessly.
func (w *Writer) Wants(tenant string, kind Kinds) bool {
	if w == nil || len(w.logs) == 0 {
		return false
	}
	l := w.logs[tenant]
	return l != nil && l.wanted&kind != 0
}

// MayWant is a quick check that does not need to know the tenant. It returns false only if no tenant has a
// change log reader for the given kinds of changes. The caller can then skip looking up the tenant in the
// store.
func (w *Writer) MayWant(kinds Kinds) bool { return w.HasReaders() && w.ever&kinds != 0 }

// Append adds a copy of the change to the batch, if the tenant has a reader for that kind of change.
func (w *Writer) Append(b *wire.Batch, tenant string, c *Change) {
	if w.Wants(tenant, c.Kind) {
		w.scratch = c.append(w.scratch[:0])
		b.Put(wire.ClassChange, []byte(tenant), w.scratch)
	}
}

// Admit prepares a tenant's change log for a new reader that wants the given kinds of changes. It starts
// logging those kinds in addition to the kinds that the existing, committed readers want. It returns the new
// reader's starting cursor, after which no change of those kinds is missing.
//
// If some of the kinds were not logged until now, Admit writes a gap entry before that cursor. A reader that
// later seeks to an earlier position thus learns that changes are missing there.
func (w *Writer) Admit(b *wire.Batch, now time.Time, log Log, readers []Place, kinds Kinds) (Cursor, error) {
	last, lastErr := log.Last()
	floor, err := log.After(0)
	if err = cmp.Or(lastErr, err); err != nil {
		return Cursor{}, err
	}
	l := w.open(log.Tenant)
	logged := KindsOf(readers)
	l.wanted = logged | kinds
	w.last = max(w.last, last.Number)
	w.ever |= l.wanted
	if logged == 0 { // rows left by earlier readers lack the changes made since, so discard them
		log.Delete(b)
		b.Put(wire.ClassChange, prefix(log.Tenant), nil)
		l.lost = Gap{}
		l.announced = 0
		floor = Row{}
	}
	if l.lost.Kinds != 0 { // the new reader must start after this gap
		w.announceLoss(b, now, l)
		last.Number = w.last
	}
	if added := kinds &^ logged; added != 0 {
		w.putRow(b, now, l, &Row{Gap: Gap{added, NotLogged, floor.Number}})
		last.Number = w.last
	}
	return Behind(last.Number), nil
}

// EachAppended calls f, in order, for each change that Append has added to the batch. It works both
// before and after MakeRows.
func EachAppended(b *wire.Batch, f func(tenant string, c Change)) error {
	return b.Each(func(w wire.Write) error {
		tenant := w.Key
		changes := w.Value
		if name, row, ok := rowOf(w); ok {
			tenant = name
			changes = row.changes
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

// isAppended reports whether w is a provisional change log entry, which [Writer.Append] has added to a batch
// and MakeRows has not yet turned into a numbered row. The key of such a write is just the tenant, whereas
// the key of a row has a zero byte after the tenant.
func isAppended(w wire.Write) bool {
	return w.Class == wire.ClassChange && w.Kind == wire.Put && bytes.IndexByte(w.Key, 0) < 0
}

// rowOf decodes the log row that the write w stores, and its tenant. ok is false if w does not store a
// valid row.
func rowOf(w wire.Write) (tenant []byte, row Row, ok bool) {
	if w.Class != wire.ClassChange || w.Kind != wire.Put {
		return nil, Row{}, false
	}
	tenant, _, ok = cutKey(w.Key)
	if !ok {
		return nil, Row{}, false
	}
	row, err := parseRow(w.Key, w.Value)
	return tenant, row, err == nil
}
