package searchindex

import (
	"bytes"
	"maps"
	"slices"
	"strconv"
	"strings"

	"dormouse/actors/endpoint"
	"dormouse/codec/ids"
	"dormouse/codec/lwm2m"
	"dormouse/codec/nodes"
	"dormouse/codec/wire"
	"dormouse/internal/domain/devicetype"
)

// A Resource identifies the LwM2M resource whose values a ValueColumn holds, and how to interpret them.
// A multi-instance resource is represented by its lowest instance.
type Resource struct {
	Path    lwm2m.Path
	Reading bool // use only values that the function Reading accepts
	Numbers bool // treat numeric strings as numbers, unless the resource holds a version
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

// ReadKey reads a device's current value of the resource from the store, and returns the sort key that
// a ValueColumn would hold for it.
func (r Resource) ReadKey(s wire.Reader, shard ids.Shard, id ids.Endpoint) (SortKey, error) {
	records := newResourceRecords(r)
	return records.readKey(s, shard, id)
}

// Reading returns a battery level (/3/0/9) or a signal strength (/4/0/2) as a number. known is false if
// v is invalid, or is a placeholder with which the device indicates that it has no reading.
func Reading(path lwm2m.Path, v lwm2m.Value) (n int64, known bool) {
	if path == batteryLevelPath {
		n = int64(Percent(v))
		return n, n >= 0
	}
	n, err := strconv.ParseInt(v.String(), 10, 64)
	return n, err == nil && !devicetype.SignalUnset(float64(n))
}

// InstancePrefix returns the common prefix of the storage keys of a device's last known values for the
// instances of a resource. It returns nil if path is not a resource path, for example if it already
// names a resource instance.
func InstancePrefix(id ids.Endpoint, path lwm2m.Path) []byte {
	if !path.IsResource() {
		return nil
	}
	key := wire.ValueKey(id, path.Child(0))
	return key[:len(key)-2]
}

// resourceRecords recognizes and decodes the stored records (wire.ClassValue) that hold the devices' last
// known values of one LwM2M resource.
type resourceRecords struct {
	Resource
	path      []byte // the path as encoded in storage keys after the device ID
	instances []byte // InstancePrefix without the device ID; nil if instances are ignored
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

// keyOf returns the sort key of a stored last known value. hasValue is false if the record is malformed
// or holds no value.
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

// readKey reads one device's value of the resource, or of its lowest instance, from the store and
// returns its sort key. It returns NoKey if the device has no value.
func (r *resourceRecords) readKey(s wire.Reader, shard ids.Shard, id ids.Endpoint) (SortKey, error) {
	key := NoKey
	hasValue := false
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

// A ValueColumn is an immutable list of the sort keys of one resource for those devices in a shard that
// have a value. Each device takes 16 bytes, or 32 bytes plus its text if any value in the column is a
// text.
type ValueColumn struct {
	ids     []ids.Endpoint // ascending
	numbers []uint64
	texts   []string // may be shorter than ids: it ends at the last key that has a text
}

// add appends a device's sort key to the column, unless the key is NoKey. id must be greater than all
// IDs already in the column.
func (c *ValueColumn) add(id ids.Endpoint, key SortKey) {
	if key == NoKey {
		return
	}
	if key.text != "" {
		c.texts = append(append(c.texts, make([]string, len(c.ids)-len(c.texts))...), key.text)
	}
	c.ids = append(c.ids, id)
	c.numbers = append(c.numbers, key.number)
}

func (c *ValueColumn) keyAt(i int) SortKey {
	if i < len(c.texts) {
		return SortKey{c.numbers[i], c.texts[i]}
	}
	return SortKey{number: c.numbers[i]}
}

// withChanges returns a copy of the column in which the sort keys from changes have been added or
// replaced. A change to NoKey removes the device.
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

// A ValueCursor looks up sort keys in a ValueColumn. Devices must be requested in ascending order of
// ID.
type ValueCursor struct {
	Column *ValueColumn
	at     int
}

// Key returns the device's sort key, or NoKey if the device has no value in the column.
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

// scanPerLookup is the approximate number of records that a scan reads in the time of one point lookup.
const scanPerLookup = 24

// readColumn reads the last known values of one resource for all devices in t. The store groups values by
// device, so a sequential scan also passes over the values of all other resources. readColumn starts with
// such a scan, and switches to one lookup per device once the devices have so many values that lookups are
// cheaper.
func readColumn(s wire.Reader, shard ids.Shard, t *Table, r *resourceRecords) (*ValueColumn, error) {
	c := &ValueColumn{}
	var current ids.Endpoint
	budget := 16 * scanPerLookup
	stopped := false
	hasValue := false
	err := s.Scan(shard, wire.ClassValue, nil, nil, false, func(key, record []byte) bool {
		id, ok := endpointOfKey(key)
		if ok && id != current {
			current = id
			stopped = budget < 0
			if stopped {
				return false
			}
			budget += scanPerLookup
			hasValue = false
		}
		budget--
		if ok && !hasValue && (r.isOwn(key) || r.isInstance(key)) { // instances sort after the resource, lowest first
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
