package searchindex

import (
	"bytes"
	"cmp"
	"encoding/binary"
	"fmt"
	"slices"
	"sync"
	"time"

	"dormouse/actors/endpoint"
	"dormouse/actors/replacement"
	"dormouse/codec/ids"
	"dormouse/codec/wire"
	"dormouse/node/service/geo"
)

// Table is an immutable snapshot of the searchable attributes of a shard's devices, sorted by device
// ID.
type Table struct {
	rows  []row
	cards string // the texts of all rows; see facts.go
	waste int    // approximate number of bytes in cards that no row refers to

	// AsOf is the time at which the device statuses were read from the contact records. It is zero if
	// the table has no statuses.
	AsOf    time.Time
	columns Columns // the optional columns that were loaded at AsOf
	links   []link  // group memberships, if the Groups column is loaded
}

// row holds the attributes of one device in a Table.
type row struct {
	id      ids.Endpoint
	created uint32 // Unix seconds, like all times in a row; 0 if unknown
	own     uint32 // offset in Table.cards of the device's own texts
	shared  uint32 // offset in Table.cards of the texts shared with other devices
	status
	position geo.Point
	cut      bool // some texts were truncated

	isReplaced    bool // another device has taken this device's place
	hasAttributes bool // the own card has the device's attributes
	hasLine       bool // the own card ends with the device's predecessors
}

// Len returns the number of devices in the table.
func (t *Table) Len() int { return len(t.rows) }

// find returns the index of the device's row. If found is false, the index is where the row would be
// inserted.
func (t *Table) find(id ids.Endpoint) (at int, found bool) {
	return slices.BinarySearchFunc(t.rows, id, func(r row, id ids.Endpoint) int { return cmp.Compare(r.id, id) })
}

// maxShared is the maximum number of distinct sets of device attributes (shared cards) that are remembered
// while a Table is built, so that devices with equal attributes can share one copy.
const maxShared = 4096

// maker builds the rows and cards (encoded texts) of a Table from registration records.
type maker struct {
	rows   []row
	cards  []byte
	base   int // offset of cards within the cards of the table that is being updated
	shared map[string]uint32
	facts  facts
	card   []byte
}

// add parses a device's registration record, and appends the device's row and encoded texts to the table that
// is being built.
func (m *maker) add(id ids.Endpoint, record []byte) error {
	var g endpoint.Glimpse
	if err := g.Parse(record); err != nil {
		return fmt.Errorf("cannot read the registration of endpoint %016x: %w", uint64(id), err)
	}
	m.facts.read(&g)
	r := row{id: id, created: seconds(g.Created), own: m.place(), cut: m.facts.cut, position: m.facts.position}
	var links replacement.Record
	if g.Replacement != nil {
		links, _ = replacement.Parse(g.Replacement) // a malformed section is reported when the device is read
	}
	r.isReplaced = links.IsReplaced()
	r.hasLine = len(links.Previous.Line) > 0
	r.hasAttributes = len(m.facts.attributes) > 0
	m.cards = appendLine(m.facts.appendOwn(m.cards), links.Previous.Line)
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

// place returns the offset in the finished table's text storage at which the next list of texts (card) will
// be appended.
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

// tableBuilders is a pool of Table builders. It allows their buffers, which grow to hold all devices of a shard, to
// be reused.
var tableBuilders = sync.Pool{New: func() any { return &maker{shared: map[string]uint32{}} }}

// build returns a new Table without statuses, built from all registration records of the shard.
func build(s wire.Reader, shard ids.Shard) (*Table, error) {
	m := tableBuilders.Get().(*maker)
	defer tableBuilders.Put(m)
	m.rows = m.rows[:0]
	m.cards = m.cards[:0]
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

// renewed returns a copy of the table in which the rows of the changed devices have been added,
// reloaded or removed according to their current records.
func (t *Table) renewed(a *statusReader, changed []ids.Endpoint) (*Table, error) {
	slices.Sort(changed)
	changed = slices.Compact(changed)
	m := maker{base: len(t.cards), shared: map[string]uint32{}}
	next := *t
	next.rows = make([]row, 0, len(t.rows)+len(changed))
	from := 0
	for _, id := range changed {
		at, found := t.find(id)
		next.rows = append(next.rows, t.rows[from:at]...)
		from = at
		if found {
			next.waste += 2 * (len(t.cards) / len(t.rows)) // an estimate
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
	return &next, next.loadStatuses(a, changed)
}

// loadStatuses reads and sets the statuses of the given devices, which were added or changed after the table's
// statuses were last refreshed.
func (t *Table) loadStatuses(a *statusReader, changed []ids.Endpoint) error {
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

// needsRebuild reports whether so much of the table's text storage is unused that the table should be rebuilt.
func (t *Table) needsRebuild() bool { return t.waste > len(t.cards)/2+1<<12 }

// endpointOfKey returns the endpoint ID at the start of a storage key. It returns false if the key is too short
// to contain an ID.
func endpointOfKey(key []byte) (ids.Endpoint, bool) {
	if len(key) < 8 {
		return 0, false
	}
	return ids.Endpoint(binary.BigEndian.Uint64(key)), true
}

// endpointOfWrite returns the endpoint ID that a write's key has at the given offset. The result isSingle is false if the
// write may also affect other endpoints.
func endpointOfWrite(w *wire.Write, offset int) (id ids.Endpoint, isSingle bool) {
	id, isSingle = endpointOfKey(w.Key[min(offset, len(w.Key)):])
	if isSingle && w.Kind == wire.DeleteRange {
		isSingle = w.Value != nil && bytes.Equal(w.Value, wire.PrefixEnd(w.Key[:offset+8]))
	}
	return id, isSingle
}
