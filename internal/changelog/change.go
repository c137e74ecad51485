// Package changelog is the log of changes that each shard keeps for data out: what a change is,
// how it gets into the batch that commits it, and the bytes of the log (docs/formats/changes.md).
//
// A shard has one log for each tenant. It logs only the kinds that a reader has asked for, so
// without readers nothing is written. The package has no clock, goroutine or I/O.
package changelog

import (
	"encoding/binary"
	"fmt"
	"slices"
	"strings"
	"time"

	"dormouse/codec/ids"
	"dormouse/codec/wire"
)

// Kinds is a set of kinds of changes. The bits are stored.
type Kinds uint16

// The kinds, each as a set of one.
const (
	Values Kinds = 1 << iota
	Measurements
	Events
	Alarms
	Operations
	Registrations
	CheckIns
	Devices // all managed objects

	AllKinds Kinds = 1<<iota - 1
)

var kindNames = []string{"values", "measurements", "events", "alarms", "operations", "registrations", "checkins", "devices"}

// ParseKinds reads names such as "alarms", in any case.
func ParseKinds(names ...string) (k Kinds, err error) {
	for _, name := range names {
		i := slices.Index(kindNames, strings.ToLower(strings.TrimSpace(name)))
		if i < 0 {
			return 0, fmt.Errorf("%.40q is none of %s", name, strings.Join(kindNames, ", "))
		}
		k |= 1 << i
	}
	return k, nil
}

// Names lists the kinds in the order of the constants.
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

// Action is what happened to the subject of a change. The numbers are stored.
type Action uint8

// The actions.
const (
	Created Action = iota + 1
	Updated
	Deleted
)

// Change is one thing that happened. It is complete: a reader needs no other record, because the
// device may be gone by then, or belong to another tenant. It never holds a secret.
type Change struct {
	Kind     Kinds // exactly one
	Action   Action
	Device   ids.Object
	Endpoint string    // empty for a managed object that is no LwM2M device
	Time     time.Time // of the server, in whole milliseconds
	Body     []byte    // its layout depends on Kind
	// Parents are the objects whose child device or child asset Device was. Only events and alarms have them.
	Parents []ids.Object
}

// withParents are the kinds whose changes have Parents.
const withParents = Events | Alarms

func (c *Change) append(dst []byte) []byte {
	dst = append(binary.AppendUvarint(dst, uint64(c.Kind)), byte(c.Action))
	dst = binary.BigEndian.AppendUint64(dst, uint64(c.Device))
	dst = wire.AppendTime(wire.AppendText(dst, c.Endpoint), c.Time)
	if dst = appendBytes(dst, c.Body); c.Kind&withParents != 0 {
		dst = binary.AppendUvarint(dst, uint64(len(c.Parents)))
		for _, parent := range c.Parents {
			dst = parent.Append(dst)
		}
	}
	return dst
}

// readChange reads what append wrote. Body aliases the input.
func readChange(f *wire.Fields) Change {
	c := Change{Kinds(f.Uvarint()), Action(f.Byte()), ids.Object(f.Uint64()), f.Text(), f.Time(), f.Bytes(), nil}
	if c.Kind&withParents != 0 {
		for n := f.Uvarint(); n > 0 && !f.CutOff(); n-- {
			c.Parents = append(c.Parents, ids.Object(f.Uint64()))
		}
	}
	return c
}
