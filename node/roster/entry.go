package roster

import (
	"cmp"
	"iter"
	"strings"

	"dormouse/codec/filter"
	"dormouse/codec/ids"
	"dormouse/codec/words"
	"dormouse/internal/devicetexts"
)

// Entry is a device of a table, at hand: what it says under the names that it knows is what
// the managed object shows. It implements filter.Partial.
type Entry struct {
	table *Table
	row   *row
}

// ID is that of the device's managed object.
func (e *Entry) ID() ids.Object { return e.row.id.Object() }

// Tenant is whose it is, by the name that records have for the tenant.
func (e *Entry) Tenant() string { return e.shared(sharedTenant) }

func (e *Entry) own(n int) string    { return textAt(e.table.cards, e.row.own, n) }
func (e *Entry) shared(n int) string { return textAt(e.table.cards, e.row.shared, n) }

// Name is that of the managed object.
func (e *Entry) Name() string {
	if name := e.own(ownName); name != "" {
		return name
	}
	return e.own(ownEndpoint)
}

// DeviceType is the type of devices to which nobody gave another one.
const DeviceType = devicetexts.DefaultType

func (e *Entry) kind() string {
	return cmp.Or(e.shared(sharedType), DeviceType)
}

// Knows implements filter.Partial.
func (e *Entry) Knows(name string) bool { return Knows(name) && !e.row.cut }

// Knows reports that tables tell devices apart by what they say under a name.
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
	return filter.Value{}
}

// Begins is filter.Managed.Begins of the managed object, as far as it is known.
func (e *Entry) Begins(text string) filter.Verdict {
	if words.HasPrefix(e.Name(), text) || words.HasPrefix(e.own(ownEndpoint), text) || words.HasPrefix(e.kind(), text) {
		return filter.Yes
	}
	found := filter.No
	if e.row.cut {
		found = filter.Maybe
	}
	short := text[:min(len(text), maxOther)]
	othersAt(e.table.cards, e.row.shared, func(other string) bool {
		switch {
		case len(other) < maxOther && words.HasPrefix(other, text):
			found = filter.Yes
		case len(other) == maxOther && overlap(other, short):
			found = filter.Maybe
		}
		return found != filter.Yes
	})
	return found
}

// overlap reports that a text which was cut may begin with another one. Where letters other
// than those of ASCII are in it, their cases may be of different lengths.
func overlap(cut, text string) bool {
	return words.HasPrefix(cut, text) || strings.ContainsFunc(cut+text, func(r rune) bool { return r >= 0x80 })
}

// All visits the devices in the order of their IDs. An Entry is good until the next one.
func (t *Table) All() iter.Seq[*Entry] {
	return func(yield func(*Entry) bool) {
		e := Entry{table: t}
		for i := range t.rows {
			if e.row = &t.rows[i]; !yield(&e) {
				return
			}
		}
	}
}

// Cursor finds devices whose IDs ascend.
type Cursor struct {
	Table *Table
	at    int
	entry Entry
}

// Find is a device of the table until the next call; nil where it is not there.
func (c *Cursor) Find(id ids.Object) *Entry {
	e := id.Endpoint()
	if c.at >= len(c.Table.rows) || c.Table.rows[c.at].id != e {
		c.at, _ = c.Table.find(e)
	}
	if c.at == len(c.Table.rows) || c.Table.rows[c.at].id != e {
		return nil
	}
	c.at++
	c.entry = Entry{c.Table, &c.Table.rows[c.at-1]}
	return &c.entry
}

// Stream is the IDs of a table from one on, as node/listing has them of records.
type Stream struct {
	Table *Table
	at    int
}

// NewStream begins at an ID.
func NewStream(t *Table, from ids.Object) *Stream {
	at, _ := t.find(from.Endpoint())
	return &Stream{t, at}
}

// Head is the next ID; ok is false at the end.
func (s *Stream) Head() (id ids.Object, ok bool, err error) {
	if s.at == len(s.Table.rows) {
		return 0, false, nil
	}
	return s.Table.rows[s.at].id.Object(), true, nil
}

// Take is the ID that Head showed.
func (s *Stream) Take() ids.Object {
	s.at++
	return s.Table.rows[s.at-1].id.Object()
}

// Device is what filter words look at: those parts of d are set that a search needs
// (words.Search.Needs), but for its node and its values. Groups are put behind one another in d.Groups.
func (e *Entry) Device(needs words.Needs, d *words.Device) {
	if needs.Has(words.Free) {
		d.Name, d.Endpoint, d.Serial = e.own(ownName), e.own(ownEndpoint), e.own(ownSerial)
	}
	if needs.Has(words.Type) {
		d.Type = e.kind()
	}
	if needs.Has(words.Cell) {
		d.Cell = e.shared(sharedCell)
	}
	if needs.Has(words.Firmware) {
		d.Firmware = e.shared(sharedFirmware)
	}
	if needs.Has(words.Hardware) {
		d.Hardware = e.shared(sharedHardware)
	}
	if needs.Has(words.Revision) {
		d.Revision = e.shared(sharedHardwareVersion)
	}
	if needs.Has(words.Group) {
		d.Groups = e.table.groups(e.ID(), d.Groups[:0])
	}
	if needs.Has(words.Refused) {
		d.Refused = e.Refused()
	}
	s := &e.row.status
	d.State, d.Waiting, d.Battery, d.Alarms = int(s.state), int64(s.waiting), int64(s.battery), s.alarms
	d.Desired = int(s.desired)
	if needs.Has(words.Seen) {
		d.Heard = fromSeconds(s.heard)
	}
}

// ColumnsOf are those that a search looks at.
func ColumnsOf(needs words.Needs) (c Columns) {
	for key, column := range map[words.Key]Columns{words.Battery: Batteries, words.Alarm: Alarms, words.Group: Groups} {
		if needs.Has(key) {
			c |= column
		}
	}
	return c
}

// Groups are those in which the device is, where the table knows them.
func (e *Entry) Groups() []ids.Object { return e.table.groups(e.ID(), nil) }

// Each visits what devices are counted by.
func (e *Entry) Each(visit func(words.Key, string)) {
	visit(words.State, words.States[e.row.status.state])
	visit(words.Type, e.kind())
	if cause := e.Refused(); cause != "" {
		visit(words.Refused, cause)
	}
	if e.row.desired != 0 {
		visit(words.Desired, words.DesiredStates[e.row.desired])
	}
	for key, place := range counted {
		if place > 0 {
			if value := e.shared(place); value != "" {
				visit(words.Key(key), value)
			}
		}
	}
}

// counted are the keys whose values lie in cards.
var counted = [...]int{words.Cell: sharedCell, words.Firmware: sharedFirmware, words.Hardware: sharedHardware}
