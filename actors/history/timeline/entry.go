package timeline

import (
	"encoding/binary"

	"dormouse/codec/ids"
	"dormouse/codec/series"
	"dormouse/codec/wire"
)

// State reads the committed records of a shard.
type State interface {
	Get(shard ids.Shard, class wire.Class, key, dst []byte) (value []byte, found bool, err error)
	Scan(shard ids.Shard, class wire.Class, from, to []byte, reverse bool, f func(key, value []byte) bool) error
}

// Kind identifies what an entry refers to. It is the first byte of the entry's key.
type Kind byte

// These are the kinds of entries.
const (
	ClearedAlarm   Kind = 'a'
	Event          Kind = 'e'
	LifecycleEvent Kind = 'l'
)

// List identifies a sequence of entries that is ordered by time, and then by device.
type List struct {
	Kind Kind
	// Number is the tenant's number. For lifecycle events, whose records name no tenant, it is the event's type.
	Number uint16
}

// Entry is the index entry of one record. For a lifecycle event, N holds the ring and the slot in that ring.
type Entry struct {
	List
	series.Key
}

const entryLength = 19

// Bytes returns the entry's key in wire.ClassTimeline.
func (e Entry) Bytes() []byte { return e.appendKey(make([]byte, 0, entryLength)) }

func (e Entry) appendKey(dst []byte) []byte {
	dst = binary.BigEndian.AppendUint64(append(dst, byte(e.Kind)), uint64(e.Number)<<48|uint64(e.Time))
	return binary.BigEndian.AppendUint16(e.Device.Append(dst), e.N)
}

// KeyAt returns the lowest possible key of the list's entries with the given time, in Unix milliseconds.
func (l List) KeyAt(ms int64) []byte {
	return Entry{l, series.Key{Time: min(max(ms, 0), series.MaxTime+1)}}.Bytes()
}

// ParseEntry decodes a key of wire.ClassTimeline. It returns false if the key is not that of an entry.
func ParseEntry(key []byte) (Entry, bool) {
	if len(key) != entryLength {
		return Entry{}, false
	}
	f := wire.NewFields(key)
	kind := Kind(f.Byte())
	numberAndTime := f.Uint64()
	return Entry{
		List{kind, uint16(numberAndTime >> 48)},
		series.Key{Time: int64(numberAndTime & (1<<48 - 1)), Device: ids.Object(f.Uint64()), N: f.Uint16()},
	}, true
}

// entryOf returns the entry for a record of wire.ClassReport or wire.ClassEvent, or false if the record needs none.
func entryOf(class wire.Class, key, record []byte) (Entry, bool) {
	if class == wire.ClassEvent {
		e, _, ok := parseLifecycleEvent(key, record)
		return e, ok
	}
	k, tenant, err := series.ParseKey(key)
	e := Entry{List{Event, uint16(tenant)}, k}
	isEvent, isAlarm := series.ClassifyReport(record)
	if isAlarm {
		e.Kind = ClearedAlarm
	}
	return e, err == nil && (isEvent || isAlarm)
}

// parseLifecycleEvent decodes the beginning of a lifecycle event (docs/formats/lifecycle.md). The result hasWrapped
// reports whether the event's ring is full, so that the event takes the slot of an older one.
func parseLifecycleEvent(key, record []byte) (e Entry, hasWrapped, ok bool) {
	k := wire.NewFields(key)
	f := wire.NewFields(record)
	_ = f.Byte()
	eventType := f.Byte()
	number := f.Uvarint()
	at := f.Time()
	e = Entry{List{LifecycleEvent, uint16(eventType)}, series.Key{Device: ids.Object(k.Uint64()), Time: at.UnixMilli(), N: k.Uint16()}}
	return e, number != uint64(byte(e.N)), k.Err() == nil && !f.CutOff() && e.Time >= 0 && e.Time <= series.MaxTime
}

// ReadRecord returns the record to which the entry refers, or nil if the record has been deleted or replaced.
func (e Entry) ReadRecord(state State, shard ids.Shard) ([]byte, error) {
	class := wire.ClassReport
	key := e.Append(nil, series.Tenant(e.Number))
	if e.Kind == LifecycleEvent {
		class = wire.ClassEvent
		key = binary.BigEndian.AppendUint16(e.Device.Append(key[:0]), e.N)
	}
	record, _, err := state.Get(shard, class, key, nil)
	if current, ok := entryOf(class, key, record); err != nil || !ok || current != e {
		return nil, err
	}
	return record, nil
}

// Put writes the index entry of a record to b. It writes nothing for a record that is not indexed. Only code that
// stores records without a [Writer], or indexes existing records, needs to call it.
func Put(b *wire.Batch, class wire.Class, key, record []byte) {
	if !isIndexed(class) {
		return
	}
	if e, ok := entryOf(class, key, record); ok {
		b.Put(wire.ClassTimeline, e.Bytes(), nil)
	}
}

func isIndexed(class wire.Class) bool { return class == wire.ClassReport || class == wire.ClassEvent }
