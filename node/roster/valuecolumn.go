package roster

import (
	"bytes"
	"maps"
	"slices"
	"strconv"
	"strings"

	"dormouse/actors/endpoint"
	"dormouse/codec/ids"
	"dormouse/codec/lwm2m"
	"dormouse/codec/mapping"
	"dormouse/codec/nodes"
	"dormouse/codec/wire"
)

// A Resource names what a ValueColumn holds. A multiple resource counts with its lowest instance.
type Resource struct {
	Path    lwm2m.Path
	Reading bool // only what the function Reading accepts counts
	Numbers bool // a text that spells a number counts as that, unless the resource holds a version
}

// Key returns the sort key of a value of the resource.
func (r Resource) Key(v lwm2m.Value) SortKey {
	if r.Numbers && v.Kind() == lwm2m.KindString && !holdsVersion(r.Path) {
		if number, err := nodes.ParseNumber(strings.Trim(v.Text(), " \t\r\n\x00")); err == nil {
			v = number
		}
	}
	return ValueKey(v)
}

// ReadKey returns the key that a column has for a device, from its present records.
func (r Resource) ReadKey(s State, shard ids.Shard, id ids.Endpoint) (SortKey, error) {
	records := newResourceRecords(r)
	return records.readKey(s, shard, id)
}

// Reading returns a battery level (/3/0/9) or a signal strength (/4/0/2) as a number. known is false
// for a value by which a device says that it has none.
func Reading(path lwm2m.Path, v lwm2m.Value) (n int64, known bool) {
	if path == level {
		n = int64(Percent(v))
		return n, n >= 0
	}
	n, err := strconv.ParseInt(v.String(), 10, 64)
	return n, err == nil && !mapping.SignalUnset(float64(n))
}

// InstancePrefix returns what the keys of the values of a resource's instances begin with. It returns
// nil for a path that is an instance itself.
func InstancePrefix(id ids.Endpoint, path lwm2m.Path) []byte {
	if !path.IsResource() {
		return nil
	}
	key := wire.ValueKey(id, path.Child(0))
	return key[:len(key)-2]
}

// resourceRecords finds the records of a Resource among those of wire.ClassValue.
type resourceRecords struct {
	Resource
	path      []byte // as in keys, after the device
	instances []byte // the same for InstancePrefix; nil if instances do not count
}

func newResourceRecords(r Resource) resourceRecords {
	records := resourceRecords{Resource: r, path: lwm2m.AppendPath(nil, r.Path)}
	if prefix := InstancePrefix(0, r.Path); prefix != nil && !r.Reading {
		records.instances = prefix[8:]
	}
	return records
}

func (r *resourceRecords) isOwn(key []byte) bool { return bytes.Equal(key[8:], r.path) }

func (r *resourceRecords) isInstance(key []byte) bool {
	return r.instances != nil && bytes.HasPrefix(key[8:], r.instances)
}

// keyOf returns the sort key of a record. hasValue is false for an empty or malformed one.
func (r *resourceRecords) keyOf(record []byte) (key SortKey, hasValue bool) {
	last, err := endpoint.ParseLastValue(record)
	if err != nil || last.Value.Kind() == lwm2m.KindNone {
		return NoKey, false
	}
	if r.Reading {
		n, known := Reading(r.Path, last.Value)
		if !known {
			return NoKey, true
		}
		last.Value = lwm2m.Integer(n)
	}
	return r.Key(last.Value), true
}

// readKey looks up the sort key of one device.
func (r *resourceRecords) readKey(s State, shard ids.Shard, id ids.Endpoint) (SortKey, error) {
	key, hasValue := NoKey, false
	record, found, err := s.Get(shard, wire.ClassValue, wire.ValueKey(id, r.Path), nil)
	if found {
		key, hasValue = r.keyOf(record)
	}
	if err != nil || hasValue || r.instances == nil {
		return key, err
	}
	prefix := InstancePrefix(id, r.Path)
	err = s.Scan(shard, wire.ClassValue, prefix, wire.PrefixEnd(prefix), false, func(_, record []byte) bool {
		key, hasValue = r.keyOf(record)
		return !hasValue
	})
	return key, err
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
func readColumn(s State, shard ids.Shard, t *Table, r *resourceRecords) (*ValueColumn, error) {
	c := &ValueColumn{}
	var current ids.Endpoint
	budget, stopped, hasValue := 16*scanPerLookup, false, false
	err := s.Scan(shard, wire.ClassValue, nil, nil, false, func(key, record []byte) bool {
		id, ok := keyed(key)
		if ok && id != current {
			if current, stopped = id, budget < 0; stopped {
				return false
			}
			budget, hasValue = budget+scanPerLookup, false
		}
		if budget--; ok && !hasValue && (r.isOwn(key) || r.isInstance(key)) { // instances come later, the lowest first
			var sortKey SortKey
			sortKey, hasValue = r.keyOf(record)
			c.add(id, sortKey)
		}
		return true
	})
	if err != nil || !stopped {
		return c, err
	}
	from, _ := t.find(current)
	for i := from; i < len(t.rows); i++ {
		key, err := r.readKey(s, shard, t.rows[i].id)
		if err != nil {
			return nil, err
		}
		c.add(t.rows[i].id, key)
	}
	return c, nil
}
