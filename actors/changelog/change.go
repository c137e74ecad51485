// Package changelog implements the change log that each shard keeps for data forwarding. It defines the
// changes, adds each change to the batch that commits the underlying writes, and encodes the log
// (docs/formats/changes.md).
//
// A shard has one log for each tenant. It logs only the kinds of changes that a reader has asked for,
// so nothing is written if there are no readers. The package reads no clock, starts no goroutines and
// performs no I/O of its own.
package changelog

import (
	"encoding/binary"
	"fmt"
	"slices"
	"strings"
	"time"

	"dormouse/codec/ids"
	"dormouse/codec/wire"
	"dormouse/internal/domain/search"
)

// Kinds is a bit set of the kinds of entries in the change log, such as alarms or events. The bit values are
// stored, so they must not change.
type Kinds uint16

// The kinds of changes. Each constant is a set with a single element.
const (
	Values Kinds = 1 << iota
	Measurements
	Events
	Alarms
	Operations
	Registrations
	CheckIns
	Devices // covers all managed objects, not only devices

	AllKinds Kinds = 1<<iota - 1
)

var kindNames = []string{"values", "measurements", "events", "alarms", "operations", "registrations", "checkins", "devices"}

// ParseKinds returns the set of the kinds with the given names, such as "alarms". Case and surrounding
// spaces are ignored, and an unknown name is an error.
func ParseKinds(names ...string) (k Kinds, err error) {
	for _, name := range names {
		i := slices.Index(kindNames, strings.ToLower(strings.TrimSpace(name)))
		if i < 0 {
			return 0, fmt.Errorf("%.40q is not valid: it must be one of %s", name, strings.Join(kindNames, ", "))
		}
		k |= 1 << i
	}
	return k, nil
}

// Names returns the names of the kinds in the set, in the order of the constants.
func (k Kinds) Names() []string {
	names := []string{}
	for i, name := range kindNames {
		if k&(1<<i) != 0 {
			names = append(names, name)
		}
	}
	return names
}

func (k Kinds) String() string { return strings.Join(k.Names(), ",") }

// Action tells whether a change created, updated or deleted its subject. The numeric values are stored,
// so they must not change.
type Action uint8

// The actions of a change.
const (
	Created Action = iota + 1
	Updated
	Deleted
)

// Change is one entry in the change log, such as a new measurement or an updated alarm. It is
// self-contained, because the device may have been deleted or moved to another tenant by the time that
// the change is read. A Change never contains secrets.
type Change struct {
	Kind     Kinds // exactly one kind
	Action   Action
	Device   ids.Object
	Endpoint string    // the endpoint name; empty if the managed object is not an LwM2M device
	Time     time.Time // the server's time, in whole milliseconds
	Body     []byte    // the encoding depends on Kind
	// Parents lists the managed objects that had Device as a child device or child asset at the time of
	// the change. It is set only for events and alarms.
	Parents []ids.Object
	// Line has the ID and the endpoint name of each device in whose place Device served at the time of the change.
	Line search.Predecessors
	// IsDated is true if the log has kept the former facts of the tenant's objects since this change (see [Former]).
	IsDated bool
	// ItemTime decides which readers with a selection get the change. It is when the data of a created item arrived, if that
	// was in an earlier event. For a deletion, it is when the event was created, the cleared alarm last occurred, or the
	// measurement arrived. It is zero if the time of the change counts, or if Body has the time.
	ItemTime time.Time
}

// These flags share a byte with the action of a stored change, from format level 9 on.
const (
	flagItemTime = 0x20
	flagDated    = 0x40
	flagLine     = 0x80
)

// withParents is the set of change kinds whose log entries also list the device's parent objects, in the
// field Change.Parents.
const withParents = Events | Alarms

func (c *Change) append(dst []byte) []byte {
	action := byte(c.Action)
	if c.IsDated {
		action |= flagDated
	}
	if len(c.Line) > 0 {
		action |= flagLine
	}
	if !c.ItemTime.IsZero() {
		action |= flagItemTime
	}
	dst = append(binary.AppendUvarint(dst, uint64(c.Kind)), action)
	dst = binary.BigEndian.AppendUint64(dst, uint64(c.Device))
	dst = wire.AppendTime(wire.AppendText(dst, c.Endpoint), c.Time)
	dst = appendBytes(dst, c.Body)
	if c.Kind&withParents != 0 {
		dst = binary.AppendUvarint(dst, uint64(len(c.Parents)))
		for _, parent := range c.Parents {
			dst = parent.Append(dst)
		}
	}
	if len(c.Line) > 0 {
		dst = binary.AppendUvarint(dst, uint64(len(c.Line)))
		for _, p := range c.Line {
			dst = wire.AppendText(p.ID.Append(dst), p.Endpoint)
		}
	}
	if !c.ItemTime.IsZero() {
		dst = wire.AppendTime(dst, c.ItemTime)
	}
	return dst
}

// readChange decodes a Change that Change.append encoded. The Body of the result aliases the input.
func readChange(f *wire.Fields) Change {
	kind := Kinds(f.Uvarint())
	action := f.Byte()
	c := Change{
		Kind: kind, Action: Action(action &^ (flagItemTime | flagDated | flagLine)), IsDated: action&flagDated != 0,
		Device: ids.Object(f.Uint64()), Endpoint: f.Text(), Time: f.Time(), Body: f.Bytes(),
	}
	if c.Kind&withParents != 0 {
		for n := f.Uvarint(); n > 0 && !f.CutOff(); n-- {
			c.Parents = append(c.Parents, ids.Object(f.Uint64()))
		}
	}
	if action&flagLine != 0 {
		for n := f.Uvarint(); n > 0 && !f.CutOff(); n-- {
			c.Line = append(c.Line, search.Predecessor{ID: ids.Object(f.Uint64()), Endpoint: f.Text()})
		}
	}
	if action&flagItemTime != 0 {
		c.ItemTime = f.Time()
	}
	return c
}
