package searchindex

import (
	"cmp"
	"iter"
	"strings"

	"dormouse/codec/ids"
	"dormouse/internal/domain/filter"
	"dormouse/internal/domain/search"
)

// Entry gives access to one device in a Table. It holds a subset of the properties of the device's managed
// object; the function [Knows] tells which. It implements filter.Partial.
type Entry struct {
	table *Table
	row   *row
	times *deviceTimes // nil unless a Cursor with Times has found the entry

	linkAt int // no membership of the device comes before this index in table.links
}

// ID returns the ID of the device's managed object.
func (e *Entry) ID() ids.Object { return e.row.id.Object() }

// Tenant returns the name of the device's tenant as it appears in stored records.
func (e *Entry) Tenant() string { return e.shared(sharedTenant) }

func (e *Entry) own(n int) string    { return textAt(e.table.cards, e.row.own, n) }
func (e *Entry) shared(n int) string { return textAt(e.table.cards, e.row.shared, n) }

// Name returns the name of the device's managed object, which defaults to the endpoint name.
func (e *Entry) Name() string {
	if name := e.own(ownName); name != "" {
		return name
	}
	return e.own(ownEndpoint)
}

// DeviceType is the default type of a device's managed object.
const DeviceType = search.DefaultType

func (e *Entry) kind() string {
	return cmp.Or(e.shared(sharedType), DeviceType)
}

// Knows implements filter.Partial.
func (e *Entry) Knows(name string) bool {
	if name == CreationTime || name == LastUpdated {
		return e.times != nil
	}
	return Knows(name) && !e.row.cut
}

// Knows reports whether a Table holds the managed object property with the given name, so that filters
// on that property can be evaluated without reading the device's record.
func Knows(name string) bool {
	return name == "name" || name == "type" || name == "lwm2mEndpoint" || name == "id" || name == isDevice
}

const isDevice = "c8y_IsDevice"

var empty = filter.JSONValue([]byte("{}"))

// Value implements filter.Object.
func (e *Entry) Value(name string) filter.Value {
	switch name {
	case "id":
		return filter.TextValue(e.ID().String())
	case "name":
		return filter.TextValue(e.Name())
	case "type":
		return filter.TextValue(e.kind())
	case "lwm2mEndpoint":
		return filter.TextValue(e.own(ownEndpoint))
	case isDevice:
		return empty
	}
	switch {
	case e.times == nil:
	case name == CreationTime:
		return timeValue(e.times.created)
	case name == LastUpdated:
		return timeValue(e.times.updated)
	}
	return filter.Value{}
}

// Begins reports, like filter.Managed.Begins, whether one of the managed object's texts begins with
// text. It returns filter.Maybe if the table holds only truncated texts and so cannot decide.
func (e *Entry) Begins(text string) filter.Verdict {
	if search.HasPrefix(e.Name(), text) || search.HasPrefix(e.own(ownEndpoint), text) || search.HasPrefix(e.kind(), text) {
		return filter.Yes
	}
	found := filter.No
	if e.row.cut {
		found = filter.Maybe
	}
	short := text[:min(len(text), maxOther)]
	othersAt(e.table.cards, e.row.shared, func(other string) bool {
		switch {
		case len(other) < maxOther && search.HasPrefix(other, text):
			found = filter.Yes
		case len(other) == maxOther && overlap(other, short):
			found = filter.Maybe
		}
		return found != filter.Yes
	})
	return found
}

// overlap reports whether a string might begin with text, given only its truncated start in the argument cut.
// It always returns true if either argument has non-ASCII characters, whose upper and lower case forms may
// differ in length.
func overlap(cut, text string) bool {
	return search.HasPrefix(cut, text) || strings.ContainsFunc(cut+text, func(r rune) bool { return r >= 0x80 })
}

// All returns an iterator over the table's devices in ascending order of ID. Each Entry is valid only
// until the next iteration.
func (t *Table) All() iter.Seq[*Entry] {
	return func(yield func(*Entry) bool) {
		e := Entry{table: t}
		for i := range t.rows {
			e.row = &t.rows[i]
			if !yield(&e) {
				return
			}
		}
	}
}

// Cursor looks up devices in a Table. It is fastest when the IDs are requested in ascending order.
type Cursor struct {
	Table *Table
	Times Times // optional; lets the entries know the properties CreationTime and LastUpdated
	at    int
	entry Entry
}

// Find returns the device with the given ID, or nil if it is not in the table. The Entry is valid until
// the next call.
func (c *Cursor) Find(id ids.Object) *Entry {
	e := id.Endpoint()
	if c.at >= len(c.Table.rows) || c.Table.rows[c.at].id != e {
		c.at, _ = c.Table.find(e)
	}
	if c.at == len(c.Table.rows) || c.Table.rows[c.at].id != e {
		return nil
	}
	c.at++
	c.entry = Entry{table: c.Table, row: &c.Table.rows[c.at-1], times: c.Times.find(id, c.at-1)}
	return &c.entry
}

// Stream yields the device IDs of a Table in ascending order, in the same way as the streams that
// node/core/listing reads from stored records.
type Stream struct {
	Table *Table
	at    int
}

// NewStream returns a Stream over the device IDs in t that are greater than or equal to from.
func NewStream(t *Table, from ids.Object) *Stream {
	at, _ := t.find(from.Endpoint())
	return &Stream{t, at}
}

// Head returns the next ID without consuming it. ok is false at the end of the stream.
func (s *Stream) Head() (id ids.Object, ok bool, err error) {
	if s.at == len(s.Table.rows) {
		return 0, false, nil
	}
	return s.Table.rows[s.at].id.Object(), true, nil
}

// Take consumes and returns the ID that Head returned.
func (s *Stream) Take() ids.Object {
	s.at++
	return s.Table.rows[s.at-1].id.Object()
}

// Device fills d with the device's attributes for evaluating a search filter. The argument needs selects the
// fields to set (see search.Search.Needs). The device's node and its resource values are never set. Device
// reuses the memory of d.Groups and d.Predecessors.
func (e *Entry) Device(needs search.Needs, d *search.Device) {
	if needs.Has(search.Free) {
		d.Name = e.own(ownName)
		d.Endpoint = e.own(ownEndpoint)
		d.Serial = e.own(ownSerial)
		d.Attributes = e.Attributes()
		d.ID = e.ID()
		d.Predecessors = e.appendPredecessors(d.Predecessors[:0])
	}
	if needs.Has(search.Type) {
		d.Type = e.kind()
	}
	if needs.Has(search.Cell) {
		d.Cell = e.shared(sharedCell)
	}
	if needs.Has(search.Firmware) {
		d.Firmware = e.shared(sharedFirmware)
	}
	if needs.Has(search.Hardware) {
		d.Hardware = e.shared(sharedHardware)
	}
	if needs.Has(search.Revision) {
		d.Revision = e.shared(sharedHardwareVersion)
	}
	if needs.Has(search.Group) {
		d.Groups = e.appendGroups(d.Groups[:0])
	}
	if needs.Has(search.Refused) {
		d.Refused = e.Refused()
	}
	s := &e.row.status
	d.State = int(s.state)
	d.Replaced = e.row.isReplaced
	d.Waiting = int64(s.waiting)
	d.Battery = int64(s.battery)
	d.Alarms = s.alarms
	d.OpenAlarms = int64(s.openAlarms)
	d.Desired = int(s.desired)
	d.KeyState = int(s.keys)
	if needs.Has(search.Seen) {
		d.Heard = fromSeconds(s.heard)
		d.Next = fromSeconds(s.next)
		d.Created = fromSeconds(e.row.created)
	}
}

// ColumnsOf returns the optional table columns that are required to evaluate a search with the given
// needs.
func ColumnsOf(needs search.Needs) (c Columns) {
	for key, column := range map[search.Key]Columns{search.Battery: Batteries, search.Alarm: Alarms, search.Group: Groups, search.PreSharedKey: Keys} {
		if needs.Has(key) {
			c |= column
		}
	}
	return c
}

// Groups returns the IDs of the groups that contain the device. The result is empty unless the table
// has the Groups column.
func (e *Entry) Groups() []ids.Object { return e.appendGroups(nil) }

// Each calls visit with the key and value of each attribute by which devices are counted: state, type,
// rejection cause, desired state, radio cell, firmware and hardware. Empty attributes are skipped.
func (e *Entry) Each(visit func(search.Key, string)) {
	visit(search.State, search.States[e.row.status.state])
	visit(search.Type, e.kind())
	if cause := e.Refused(); cause != "" {
		visit(search.Refused, cause)
	}
	if e.row.desired != 0 {
		visit(search.Desired, search.DesiredStates[e.row.desired])
	}
	for key, place := range counted {
		if place > 0 {
			if value := e.shared(place); value != "" {
				visit(search.Key(key), value)
			}
		}
	}
}

// counted maps each text attribute used in device statistics to the index of its text in the shared card, the
// list of strings that devices with equal attributes share.
var counted = [...]int{search.Cell: sharedCell, search.Firmware: sharedFirmware, search.Hardware: sharedHardware}

// Endpoint returns the endpoint name, which may be truncated like the name.
func (e *Entry) Endpoint() string { return e.own(ownEndpoint) }
