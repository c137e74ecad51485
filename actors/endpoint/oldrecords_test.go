package endpoint

import (
	"dormouse/codec/series"
	"dormouse/codec/wire"
)

// These helpers turn the stored records into what an earlier release left behind. The endpoint is then loaded again.

func (w *world) rewriteRecord(class wire.Class, change func(record []byte) ([]byte, error)) {
	w.t.Helper()
	w.start()
	key := wire.EndpointKey(w.e.id)
	record, _, _ := w.store.Get(w.shard.ID, class, key, nil)
	record, err := change(record)
	if err != nil {
		w.t.Fatal(err)
	}
	w.store.Put(w.shard.ID, class, key, record)
	w.e = nil
	w.start()
}

func (w *world) rewriteContact(change func(*Contact)) {
	w.t.Helper()
	w.rewriteRecord(wire.ClassContact, func(record []byte) ([]byte, error) {
		var c Contact
		err := c.Parse(record)
		change(&c)
		return c.Append(nil), err
	})
}

// dropLearnedSections removes the sections of the registration that format levels 1 and 2 did not have.
func (w *world) dropLearnedSections() {
	w.t.Helper()
	w.rewriteRecord(wire.ClassRegistration, func(record []byte) ([]byte, error) {
		r, err := ParseRegistration(record)
		if err != nil {
			return nil, err
		}
		r.learned = nil
		return r.Append(nil), nil
	})
}

// dropEventCauses removes the cause from all stored events, because format level 2 did not store it.
func (w *world) dropEventCauses() {
	var b wire.Batch
	_ = w.store.Scan(w.shard.ID, wire.ClassReport, nil, nil, false, func(key, value []byte) bool {
		event, _, _, _ := series.ParseReport(series.Key{}, value)
		if event != nil {
			event.Cause = 0
			b.Put(wire.ClassReport, key, event.Append(nil))
		}
		return true
	})
	w.store.Apply(w.shard.ID, &b)
}

// moveSecretIntoContact stores the secret of the session inside the contact record, as format levels 1 to 4 did. It
// reports whether there was a secret to move.
func (w *world) moveSecretIntoContact() bool {
	w.start()
	key := wire.EndpointKey(w.e.id)
	secret, found, _ := w.store.Get(w.shard.ID, wire.ClassSecret, key, nil)
	if found {
		w.store.Delete(w.shard.ID, wire.ClassSecret, key)
		w.rewriteContact(func(c *Contact) { c.Secret, c.SecretApart = secret, false })
	}
	return found
}
