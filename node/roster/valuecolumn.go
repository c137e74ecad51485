package roster

import (
	"bytes"
	"maps"
	"slices"
	"strconv"

	"dormouse/actors/endpoint"
	"dormouse/codec/ids"
	"dormouse/codec/lwm2m"
	"dormouse/codec/wire"
)

// A Resource names what a ValueColumn holds.
type Resource struct {
	Path     lwm2m.Path
	Integers bool // any other value counts as missing
}

// keyOf returns the sort key of a record of wire.ClassValue. A malformed record has none.
func (r Resource) keyOf(record []byte) SortKey {
	last, err := endpoint.ParseLastValue(record)
	if err != nil {
		return NoKey
	}
	if r.Integers && last.Value.Kind() != lwm2m.KindInteger {
		n, err := strconv.ParseInt(last.Value.String(), 10, 64)
		if err != nil {
			return NoKey
		}
		last.Value = lwm2m.Integer(n)
	}
	return ValueKey(last.Value)
}

// A ValueColumn holds the sort keys of one resource for the devices of a shard that have a value.
// It never changes. A device takes 16 bytes, or 32 and its text if any value is a text.
type ValueColumn struct {
	ids     []ids.Endpoint // ascending
	numbers []uint64
	texts   []string // as long as is needed for the last key that has a text
}

// add appends a device whose ID is higher than all others.
func (c *ValueColumn) add(id ids.Endpoint, key SortKey) {
	if key == NoKey {
		return
	}
	if key.text != "" {
		c.texts = append(append(c.texts, make([]string, len(c.ids)-len(c.texts))...), key.text)
	}
	c.ids, c.numbers = append(c.ids, id), append(c.numbers, key.number)
}

func (c *ValueColumn) keyAt(i int) SortKey {
	if i < len(c.texts) {
		return SortKey{c.numbers[i], c.texts[i]}
	}
	return SortKey{number: c.numbers[i]}
}

// withChanges returns a copy in which some devices have other keys.
func (c *ValueColumn) withChanges(changes map[ids.Endpoint]SortKey) *ValueColumn {
	size := len(c.ids) + len(changes)
	next := &ValueColumn{ids: make([]ids.Endpoint, 0, size), numbers: make([]uint64, 0, size)}
	changed := slices.Sorted(maps.Keys(changes))
	for i, id := range c.ids {
		replaced := false
		for ; len(changed) > 0 && changed[0] <= id; changed = changed[1:] {
			next.add(changed[0], changes[changed[0]])
			replaced = changed[0] == id
		}
		if !replaced {
			next.add(id, c.keyAt(i))
		}
	}
	for _, id := range changed {
		next.add(id, changes[id])
	}
	return next
}

// A ValueCursor reads the keys of devices whose IDs ascend.
type ValueCursor struct {
	Column *ValueColumn
	at     int
}

// Key returns the key of a device, or NoKey.
func (c *ValueCursor) Key(id ids.Object) SortKey {
	list := c.Column.ids
	for c.at < len(list) && list[c.at] < id.Endpoint() {
		c.at++
	}
	if c.at == len(list) || list[c.at] != id.Endpoint() {
		return NoKey
	}
	return c.Column.keyAt(c.at)
}

// scanPerLookup is about how many records a scan passes in the time of one look-up.
const scanPerLookup = 24

// readColumn reads one resource of all devices of a table. The values lie sorted by device, so it
// scans them while devices have few values, and looks the rest up one by one once they have many.
func readColumn(s State, shard ids.Shard, t *Table, r Resource) (*ValueColumn, error) {
	c, path := &ValueColumn{}, lwm2m.AppendPath(nil, r.Path)
	var current ids.Endpoint
	budget, stopped := 16*scanPerLookup, false
	err := s.Scan(shard, wire.ClassValue, nil, nil, false, func(key, record []byte) bool {
		id, ok := keyed(key)
		if ok && id != current {
			if current, stopped = id, budget < 0; stopped {
				return false
			}
			budget += scanPerLookup
		}
		if budget--; ok && bytes.Equal(key[8:], path) {
			c.add(id, r.keyOf(record))
		}
		return true
	})
	if err != nil || !stopped {
		return c, err
	}
	var record []byte
	from, _ := t.find(current)
	for i := from; i < len(t.rows); i++ {
		id, found := t.rows[i].id, false
		if record, found, err = s.Get(shard, wire.ClassValue, wire.ValueKey(id, r.Path), record[:0]); err != nil {
			return nil, err
		} else if found {
			c.add(id, r.keyOf(record))
		}
	}
	return c, nil
}
