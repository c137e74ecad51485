package lifecycle

import (
	"encoding/binary"
	"errors"
	"fmt"
	"time"

	"dormouse/codec/ids"
	"dormouse/codec/wire"
	"dormouse/internal/util/human"
)

// ErrEvent is returned for stored bytes, and for IDs, that are no event's.
var ErrEvent = errors.New("malformed event")

// Type is what happened. The numbers are stored.
type Type byte

// Types.
const (
	Registration Type = iota + 1
	DeRegistration
	RegistrationUpdate
	BootstrapStart
	BootstrapEnd
	BootstrapFailure
	types
)

// Types returns all types of events.
func Types() (all []Type) {
	for t := Registration; t < types; t++ {
		all = append(all, t)
	}
	return all
}

// names are the platform's, letter by letter (platform 5).
var names = [types]string{
	Registration: "c8y_LWM2MDeviceRegistration", DeRegistration: "c8y_LWM2MDeviceDeRegistration",
	RegistrationUpdate: "c8y_LWM2MDeviceRegistrationUpdate",
	BootstrapStart:     "c8y_LWM2MDeviceBootstrapStart", BootstrapEnd: "c8y_LWM2MDeviceBootstrapEnd",
	BootstrapFailure: "c8y_LWM2MDeviceBootstrapFailure",
}

// String is the platform's name of the type.
func (t Type) String() string {
	if t == 0 || t >= types {
		return fmt.Sprintf("type %d", byte(t))
	}
	return names[t]
}

// Ring is a part of the server that writes events. The numbers are stored.
type Ring byte

// Rings.
const (
	OfRegistration Ring = 1
	OfBootstrap    Ring = 2
)

// Ring is where events of the type are.
func (t Type) Ring() Ring {
	if t >= BootstrapStart {
		return OfBootstrap
	}
	return OfRegistration
}

// Places is how many events of a ring are kept.
const Places = 64

// maxText bounds the text of an event, in bytes.
const maxText = 512

// Event is one event.
type Event struct {
	Type   Type
	Number uint64 // of the events of its ring, from 0
	At     time.Time
	Text   string // for people; secrets are never in it
}

const eventVersion = 1

// Put writes an event of an endpoint, in the place of the one Places before it.
func (e *Event) Put(id ids.Endpoint, b *wire.Batch) {
	b.Put(wire.ClassEvent, Key(id, e.Type.Ring(), e.Number), e.append(nil))
}

// Key is the key of an event.
func Key(id ids.Endpoint, r Ring, number uint64) []byte {
	return append(wire.EndpointKey(id), byte(r), byte(number%Places))
}

func (e *Event) append(dst []byte) []byte {
	dst = binary.AppendUvarint(append(dst, eventVersion, byte(e.Type)), e.Number)
	return append(wire.AppendTime(dst, e.At), human.Truncate(e.Text, maxText)...)
}

// Parse reads what Put wrote.
func Parse(b []byte) (e Event, err error) {
	f := wire.NewFields(b)
	version := f.Byte()
	e.Type, e.Number, e.At = Type(f.Byte()), f.Uvarint(), f.Time()
	e.Text = string(f.Rest())
	if f.Err() != nil || version != eventVersion || e.Type == 0 || e.Type >= types {
		return Event{}, ErrEvent
	}
	return e, nil
}
