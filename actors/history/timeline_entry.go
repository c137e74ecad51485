package history

import (
	"encoding/binary"

	"dormouse/codec/ids"
	"dormouse/codec/series"
	"dormouse/codec/wire"
)

// TimelineKind identifies what an entry refers to. It is the first byte of the entry's key.
type TimelineKind byte

// These are the kinds of entries.
const (
	TimelineClearedAlarm   TimelineKind = 'a'
	TimelineEvent          TimelineKind = 'e'
	TimelineLifecycleEvent TimelineKind = 'l'
)

// TimelineList identifies a sequence of entries that is ordered by time, and then by device.
type TimelineList struct {
	Kind TimelineKind
	// Number is the tenant's number. For lifecycle events, whose records name no tenant, it is the event's type.
	Number uint16
}

// TimelineEntry is the index entry of one record. For a lifecycle event, N holds the ring and the slot in that ring.
type TimelineEntry struct {
	TimelineList
	series.Key
}

const entryLength = 19

// Bytes returns the entry's key in wire.ClassTimeline.
func (e TimelineEntry) Bytes() []byte { return e.appendKey(make([]byte, 0, entryLength)) }

func (e TimelineEntry) appendKey(dst []byte) []byte {
	dst = binary.BigEndian.AppendUint64(append(dst, byte(e.Kind)), uint64(e.Number)<<48|uint64(e.Time))
	return binary.BigEndian.AppendUint16(e.Device.Append(dst), e.N)
}

// KeyAt returns the lowest possible key of the list's entries with the given time, in Unix milliseconds.
func (l TimelineList) KeyAt(ms int64) []byte {
	return TimelineEntry{l, series.Key{Time: min(max(ms, 0), series.MaxTime+1)}}.Bytes()
}

// ParseTimelineEntry decodes a key of wire.ClassTimeline. It returns false if the key is not that of an entry.
func ParseTimelineEntry(key []byte) (TimelineEntry, bool) {
	if len(key) != entryLength {
		return TimelineEntry{}, false
	}
	f := wire.NewFields(key)
	kind := TimelineKind(f.Byte())
	numberAndTime := f.Uint64()
	return TimelineEntry{
		TimelineList{kind, uint16(numberAndTime >> 48)},
		series.Key{Time: int64(numberAndTime & (1<<48 - 1)), Device: ids.Object(f.Uint64()), N: f.Uint16()},
	}, true
}

// entryOf returns the entry for a record of wire.ClassReport or wire.ClassEvent, or false if the record needs none.
func entryOf(class wire.Class, key, record []byte) (TimelineEntry, bool) {
	if class == wire.ClassEvent {
		e, _, ok := parseLifecycleEvent(key, record)
		return e, ok
	}
	k, tenant, err := series.ParseKey(key)
	e := TimelineEntry{TimelineList{TimelineEvent, uint16(tenant)}, k}
	isEvent, isAlarm := series.ClassifyReport(record)
	if isAlarm {
		e.Kind = TimelineClearedAlarm
	}
	return e, err == nil && (isEvent || isAlarm)
}

// parseLifecycleEvent decodes the beginning of a lifecycle event (docs/formats/lifecycle.md). The result hasWrapped
// reports whether the event's ring is full, so that the event takes the slot of an older one.
func parseLifecycleEvent(key, record []byte) (e TimelineEntry, hasWrapped, ok bool) {
	k := wire.NewFields(key)
	f := wire.NewFields(record)
	_ = f.Byte()
	eventType := f.Byte()
	number := f.Uvarint()
	at := f.Time()
	e = TimelineEntry{TimelineList{TimelineLifecycleEvent, uint16(eventType)}, series.Key{Device: ids.Object(k.Uint64()), Time: at.UnixMilli(), N: k.Uint16()}}
	return e, number != uint64(byte(e.N)), k.Err() == nil && !f.CutOff() && e.Time >= 0 && e.Time <= series.MaxTime
}

// ReadRecord returns the record to which the entry refers, or nil if the record has been deleted or replaced.
func (e TimelineEntry) ReadRecord(state wire.Reader, shard ids.Shard) ([]byte, error) {
	class := wire.ClassReport
	key := e.Append(nil, series.Tenant(e.Number))
	if e.Kind == TimelineLifecycleEvent {
		class = wire.ClassEvent
		key = binary.BigEndian.AppendUint16(e.Device.Append(key[:0]), e.N)
	}
	record, _, err := state.Get(shard, class, key, nil)
	if current, ok := entryOf(class, key, record); err != nil || !ok || current != e {
		return nil, err
	}
	return record, nil
}

// PutTimelineEntry writes the index entry of a record to b. It writes nothing for a record that is not indexed. Only code that
// stores records without a [TimelineWriter], or indexes existing records, needs to call it.
func PutTimelineEntry(b *wire.Batch, class wire.Class, key, record []byte) {
	if !isIndexed(class) {
		return
	}
	if e, ok := entryOf(class, key, record); ok {
		b.Put(wire.ClassTimeline, e.Bytes(), nil)
	}
}

func isIndexed(class wire.Class) bool { return class == wire.ClassReport || class == wire.ClassEvent }
