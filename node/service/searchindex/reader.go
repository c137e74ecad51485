package searchindex

import (
	"dormouse/codec/ids"
	"dormouse/codec/platform"
	"dormouse/codec/wire"
	"dormouse/internal/domain/search"
	"dormouse/node/service/groups"
)

// Reader computes the searchable attributes of individual devices in a shard from their current
// records, so its results are never stale, unlike a Table's. It is not safe for concurrent use.
type Reader struct {
	needs   search.Needs
	account *statusReader
	maker   maker
}

// NewReader returns a Reader for a shard that reads only the records required by needs.
func (r *Roster) NewReader(shard ids.Shard, needs search.Needs) *Reader {
	return &Reader{needs: needs, account: r.account(shard, ColumnsOf(needs)), maker: maker{shared: map[string]uint32{}}}
}

// Describe fills d as Entry.Device does, but from the device's stored registration and contact records.
func (r *Reader) Describe(id ids.Endpoint, registration, contact []byte, d *search.Device) (err error) {
	m := &r.maker
	m.rows = m.rows[:0]
	m.cards = m.cards[:0]
	clear(m.shared)
	if err := m.add(id, registration); err != nil {
		return err
	}
	e := Entry{table: &Table{rows: m.rows, cards: string(m.cards)}, row: &m.rows[0]}
	if e.row.status, err = r.account.statusOf(&e, contact); err != nil {
		return err
	}
	if r.needs.Has(search.Group) {
		prefix := groups.Prefix(id.Object(), platform.AssetParents)
		e.table.links, err = linkReader(r.account.state, r.account.shard)(nil, prefix, wire.PrefixEnd(prefix))
	}
	e.Device(r.needs, d)
	return err
}
