package roster

import (
	"dormouse/codec/ids"
	"dormouse/codec/platform"
	"dormouse/codec/wire"
	"dormouse/codec/words"
	"dormouse/node/relations"
)

// Reader describes single devices of a shard by their present records, as a table would that is
// never out of date. It serves one goroutine.
type Reader struct {
	needs   words.Needs
	account *account
	maker   maker
}

// NewReader returns a Reader that reads no more than needs asks for.
func (r *Roster) NewReader(shard ids.Shard, needs words.Needs) *Reader {
	return &Reader{needs: needs, account: r.account(shard, ColumnsOf(needs)), maker: maker{shared: map[string]uint32{}}}
}

// Describe sets d as Entry.Device does, from a device's two records.
func (r *Reader) Describe(id ids.Endpoint, registration, contact []byte, d *words.Device) (err error) {
	m := &r.maker
	m.rows, m.cards = m.rows[:0], m.cards[:0]
	clear(m.shared)
	if err := m.add(id, registration); err != nil {
		return err
	}
	e := Entry{&Table{rows: m.rows, cards: string(m.cards)}, &m.rows[0]}
	if e.row.status, err = r.account.statusOf(&e, contact); err != nil {
		return err
	}
	if r.needs.Has(words.Group) {
		prefix := relations.Prefix(id.Object(), platform.AssetParents)
		e.table.links, err = linksBetween(r.account.state, r.account.shard, prefix, wire.PrefixEnd(prefix))
	}
	e.Device(r.needs, d)
	return err
}
