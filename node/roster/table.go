package roster

import (
	"bytes"
	"cmp"
	"encoding/binary"
	"fmt"
	"slices"
	"sync"
	"time"

	"dormouse/actors/endpoint"
	"dormouse/codec/ids"
	"dormouse/codec/wire"
	"dormouse/node/internal/devicedata/geo"
)

// Table is the devices of a shard at one moment, by their IDs. It never changes.
type Table struct {
	rows  []row
	cards string // the texts of the rows
	waste int    // bytes of cards that belong to no row any more

	// AsOf is when the contact records were read, zero where none were.
	AsOf       time.Time
	columns    Columns // that were read then
	links      []link  // of Groups
	linkWrites int64   // slot.linkWrites before they were read
}

// row is one device.
type row struct {
	id      ids.Endpoint
	created uint32 // Unix seconds, as all times here; 0: none
	own     uint32 // where its card is
	shared  uint32 // where that is which it shares with others
	status
	position geo.Point
	cut      bool // the cards have less than the record
}

// find is the place of a device, or of the next one.
func (t *Table) find(id ids.Endpoint) (at int, found bool) {
	return slices.BinarySearchFunc(t.rows, id, func(r row, id ids.Endpoint) int { return cmp.Compare(r.id, id) })
}

// maxShared bounds the cards of which a maker remembers that they are there.
const maxShared = 4096

// maker writes rows.
type maker struct {
	rows   []row
	cards  []byte
	base   int // of cards, in those of the table that is renewed
	shared map[string]uint32
	facts  facts
	card   []byte
}

// add takes a registration record.
func (m *maker) add(id ids.Endpoint, record []byte) error {
	var g endpoint.Glimpse
	if err := g.Parse(record); err != nil {
		return fmt.Errorf("roster: registration of endpoint %016x: %w", uint64(id), err)
	}
	m.facts.read(&g)
	r := row{id: id, created: seconds(g.Created), own: m.place(), cut: m.facts.cut, position: m.facts.position}
	m.cards = m.facts.appendOwn(m.cards)
	m.card = m.facts.appendShared(m.card[:0])
	at, found := m.shared[string(m.card)]
	if !found {
		at = m.place()
		m.cards = append(m.cards, m.card...)
		if len(m.shared) < maxShared {
			m.shared[string(m.card)] = at
		}
	}
	r.shared = at
	m.rows = append(m.rows, r)
	return nil
}

// place is that of the next card.
func (m *maker) place() uint32 { return uint32(m.base + len(m.cards)) }

func seconds(t time.Time) uint32 {
	if t.IsZero() {
		return 0
	}
	return uint32(min(max(t.Unix(), 1), 1<<32-1))
}

func fromSeconds(s uint32) time.Time {
	if s == 0 {
		return time.Time{}
	}
	return time.Unix(int64(s), 0)
}

// makers are used again: they have room for a shard then.
var makers = sync.Pool{New: func() any { return &maker{shared: map[string]uint32{}} }}

// build reads all registrations of a shard.
func build(s State, shard ids.Shard) (*Table, error) {
	m := makers.Get().(*maker)
	defer makers.Put(m)
	m.rows, m.cards = m.rows[:0], m.cards[:0]
	clear(m.shared)
	var failed error
	err := s.Scan(shard, wire.ClassRegistration, nil, nil, false, func(key, value []byte) bool {
		if len(key) == 8 {
			failed = m.add(ids.Endpoint(binary.BigEndian.Uint64(key)), value)
		}
		return failed == nil
	})
	if err = cmp.Or(err, failed); err != nil {
		return nil, err
	}
	return &Table{rows: slices.Clone(m.rows), cards: string(m.cards)}, nil
}

// renewed is the table with those devices as their records are now.
func (t *Table) renewed(a *account, changed []ids.Endpoint) (*Table, error) {
	slices.Sort(changed)
	changed = slices.Compact(changed)
	m := maker{base: len(t.cards), shared: map[string]uint32{}}
	next := *t
	next.rows = make([]row, 0, len(t.rows)+len(changed))
	from := 0
	for _, id := range changed {
		at, found := t.find(id)
		next.rows = append(next.rows, t.rows[from:at]...)
		if from = at; found {
			next.waste += 2 * (len(t.cards) / len(t.rows)) // about
			from++
		}
		record, there, err := a.state.Get(a.shard, wire.ClassRegistration, wire.EndpointKey(id), nil)
		if err == nil && there {
			err = m.add(id, record)
		}
		if err != nil {
			return nil, err
		}
		if there {
			next.rows = append(next.rows, m.rows[len(m.rows)-1])
		}
	}
	next.rows = append(next.rows, t.rows[from:]...)
	next.cards = t.cards + string(m.cards)
	if t.AsOf.IsZero() {
		return &next, nil
	}
	return &next, next.greet(a, changed)
}

// greet gives devices their statuses that the last pass has not seen as they are.
func (t *Table) greet(a *account, changed []ids.Endpoint) error {
	cursor := Cursor{Table: t}
	for _, id := range changed {
		e := cursor.Find(id.Object())
		if e == nil {
			continue
		}
		record, found, err := a.state.Get(a.shard, wire.ClassContact, wire.EndpointKey(id), nil)
		if err == nil && found {
			e.row.status, err = a.statusOf(e, record)
		}
		if err != nil {
			return err
		}
	}
	return nil
}

// spent reports that it is time to build the table anew.
func (t *Table) spent() bool { return t.waste > len(t.cards)/2+1<<12 }

// keyed is the endpoint that a key begins with; ok is false for none.
func keyed(key []byte) (ids.Endpoint, bool) {
	if len(key) < 8 {
		return 0, false
	}
	return ids.Endpoint(binary.BigEndian.Uint64(key)), true
}

// one is the endpoint whose records a range holds, and no others; ok is false for more.
func one(from, to []byte) (ids.Endpoint, bool) {
	id, ok := keyed(from)
	return id, ok && to != nil && bytes.Equal(to, wire.PrefixEnd(from[:8]))
}
