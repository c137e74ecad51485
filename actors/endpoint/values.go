package endpoint

import (
	"encoding/binary"
	"time"

	"dormouse/codec/lwm2m"
	"dormouse/codec/wire"
	"dormouse/internal/domain/reading"
)

// maxValues bounds the resources of a device whose last value is kept.
const maxValues = 10000

// LastValue is the record of wire.ClassValue.
type LastValue struct {
	Value    lwm2m.Value
	At       time.Time // by the device's clock where Stamped, else of reception
	Stamped  bool
	Received time.Time
	// Outdated says that a command may have changed the value since.
	Outdated bool
	// doubt says why the next reading may have the same stamp.
	doubt reading.Doubt
	// setback describes the later messages whose readings were dated before this value.
	setback reading.Setback
}

// The bits of the first byte of a stored LastValue.
const (
	valueStamped = 1 << iota
	valueOutdated
	valueDoubt // and the next bit
	_
	valueSetback // from format level 9 on
)

// Time is when the device had the value: its own stamp, unless that is one which a
// clock that was never set gives, before 2001 or more than a day ahead. The time of
// reception stands in its place then, and where there is none: no time means now
// (RFC 8428 section 4.5.3).
func (v *LastValue) Time() time.Time {
	if !v.Stamped || !reading.Trusted(v.At, v.Received) {
		return v.Received
	}
	return v.At
}

// IsDisputed reports whether the device's latest reading of the resource was dated before this value. That reading
// was treated as old, but it is the current one if the device's clock is wrong.
func (v *LastValue) IsDisputed() bool { return v.setback.Messages > 0 }

// HasStoppedClock reports whether the value has the timestamp of a clock that is known to stand still.
func (v *LastValue) HasStoppedClock() bool { return v.Stamped && v.doubt == reading.Still }

// Append appends the stored form (docs/formats/endpoint.md).
func (v *LastValue) Append(dst []byte) []byte {
	flags := byte(v.doubt)*valueDoubt | flagIf(v.Stamped, valueStamped) | flagIf(v.Outdated, valueOutdated)
	dst = append(dst, flags|flagIf(v.IsDisputed(), valueSetback))
	dst = wire.AppendTime(dst, v.Received)
	if v.Stamped {
		dst = binary.AppendVarint(dst, v.At.UnixNano())
	}
	if v.IsDisputed() {
		dst = append(dst, v.setback.Messages)
		dst = binary.AppendVarint(dst, v.setback.First.Stamp)
		dst = binary.AppendVarint(dst, v.setback.First.Arrival)
		dst = append(dst, byte(v.setback.Doubt))
		dst = binary.AppendVarint(dst, int64(v.setback.Sum))
	}
	return lwm2m.AppendValue(dst, v.Value)
}

// ParseLastValue reads what Append wrote; it copies what it keeps.
func ParseLastValue(b []byte) (v LastValue, err error) {
	f := wire.NewFields(b)
	flags := f.Byte()
	v.Stamped, v.Outdated, v.doubt = flags&valueStamped != 0, flags&valueOutdated != 0, reading.Doubt(flags/valueDoubt&3)
	v.Received = f.Time()
	v.At = v.Received
	if v.Stamped {
		v.At = time.Unix(0, f.Varint())
	}
	if flags&valueSetback != 0 {
		v.setback.Messages = f.Byte()
		v.setback.First = reading.Time{Stamp: f.Varint(), Arrival: f.Varint()}
		v.setback.Doubt = reading.Doubt(f.Byte())
		v.setback.Sum = uint32(f.Varint())
	}
	value, n, err := lwm2m.ParseValue(f.Peek())
	if err != nil {
		return v, ErrRecord
	}
	f.Cut(n)
	v.Value = value
	if f.Err() != nil {
		return v, ErrRecord
	}
	return v, nil
}

func (e *Endpoint) dropValue(p lwm2m.Path, fx *Effects) {
	if k := e.profile().kept(); k != nil {
		k.Forget(p)
	}
	e.observer().NoteValue(p, lwm2m.Value{})
	delete(e.values, p)
	e.countValues()
	fx.Batch.Delete(wire.ClassValue, wire.ValueKey(e.id, p))
}

func (e *Endpoint) countValues() {
	e.at.Values = uint32(len(e.values) + len(e.listed.resources))
	e.saveContact = true
}

// readValues makes sure that e.values is read; false: the store failed.
func (e *Endpoint) readValues() bool { return e.loadValues(false) }

// loadValues is readValues for a message. If timed is true, the message has times of the device.
func (e *Endpoint) loadValues(timed bool) bool {
	if e.values != nil {
		return true
	}
	e.values = make(map[lwm2m.Path]knownValue, e.at.Values)
	if e.at.Values > 0 && e.scanValues(timed) != nil {
		e.values = nil
		return false
	}
	for i := range e.listed.recent {
		e.values[e.listed.recent[i].path] = newKnownValue(&e.listed.recent[i].LastValue)
	}
	e.listed = listing{}
	return true
}

func (e *Endpoint) scanValues(timed bool) error {
	prefix := wire.EndpointKey(e.id)
	add := func(key, value []byte) {
		p, _, malformed := lwm2m.ParseStoredPath(key[len(prefix):])
		if v, err := ParseLastValue(value); err == nil && malformed == nil {
			e.values[p] = newKnownValue(&v)
		}
	}
	if e.shard.ScanValues != nil && timed { // as its next message will be
		err := e.shard.ScanValues(e.id, add)
		e.shard.NoteReadError(err)
		return err
	}
	return e.shard.state().Scan(e.shard.ID, wire.ClassValue, prefix, wire.PrefixEnd(prefix), false, func(key, value []byte) bool {
		add(key, value)
		return true
	})
}
