package changelog

import (
	"bytes"

	"dormouse/codec/wire"
)

// Writer logs the changes of one shard. The goroutine of the shard owns it. A nil Writer wants
// nothing.
//
// Append puts a change into the batch of the writes that it describes, as a write whose key is
// only the tenant. So the change is dropped wherever that batch is. The shell turns these writes
// into numbered rows before it proposes them.
type Writer struct {
	wanted  map[string]Kinds // by the tenant's name in records
	scratch []byte
}

// Want sets the kinds that are logged for a tenant.
func (w *Writer) Want(tenant string, kinds Kinds) {
	if kinds == 0 {
		delete(w.wanted, tenant)
		return
	}
	if w.wanted == nil {
		w.wanted = map[string]Kinds{}
	}
	w.wanted[tenant] = kinds
}

// Wants reports that the tenant has a reader of the kind. Callers ask before they build a change.
func (w *Writer) Wants(tenant string, kind Kinds) bool {
	return w != nil && len(w.wanted) > 0 && w.wanted[tenant]&kind != 0
}

// Append adds a change to a batch, if the tenant has a reader of its kind. It copies the change.
func (w *Writer) Append(b *wire.Batch, tenant string, c *Change) {
	if w.Wants(tenant, c.Kind) {
		w.scratch = c.append(w.scratch[:0])
		b.Put(wire.ClassChange, []byte(tenant), w.scratch)
	}
}

// EachAppended calls f for the changes that Append has added to a batch, in their order.
func EachAppended(b *wire.Batch, f func(tenant string, c Change)) error {
	return b.Each(func(w wire.Write) error {
		if !isAppended(w) {
			return nil
		}
		fields := wire.NewFields(w.Value)
		f(string(w.Key), readChange(&fields))
		return fields.Err()
	})
}

// isAppended tells a change from a row, whose key has a zero byte after the tenant.
func isAppended(w wire.Write) bool {
	return w.Class == wire.ClassChange && w.Kind == wire.Put && bytes.IndexByte(w.Key, 0) < 0
}
