package history

import (
	"cmp"
	"encoding/binary"
	"hash/crc32"
	"iter"
	"maps"
	"slices"

	"dormouse/codec/series"
	"dormouse/codec/wire"
)

// Receipt lists the measurements and events that were recorded for one decoded payload, so that they
// can be deleted later (docs/formats/decoders.md). It identifies each item by time and content rather
// than by key, because the key of a deleted item can be reused.
type Receipt struct {
	Bytes []byte
	last  int64
}

// receipted is an entry in a Receipt: an item's time, its kind and a checksum of its content.
type receipted struct {
	ms      int64
	isEvent bool
	content uint32
}

func measurementEntry(ms int64, shape *series.Shape, values []series.Number) receipted {
	b := shape.Append(make([]byte, 0, 128))
	for _, v := range values {
		b = v.Append(b)
	}
	return receipted{ms, false, crc32.ChecksumIEEE(b)}
}

// eventEntry returns the time and checksum by which a [Receipt] identifies an event. The checksum excludes the event's
// custom fields, because users may add to them.
func eventEntry(ms int64, e *series.Event) receipted {
	return receipted{ms, true, crc32.ChecksumIEEE(binary.BigEndian.AppendUint64(wire.AppendText(wire.AppendText(nil, e.Type), e.Text), e.Cause))}
}

// AddMeasurement adds a measurement with the time ms (Unix milliseconds) to the receipt.
func (r *Receipt) AddMeasurement(ms int64, shape *series.Shape, values []series.Number) {
	r.add(measurementEntry(ms, shape, values))
}

// AddEvent adds an event with the time ms (Unix milliseconds) to the receipt.
func (r *Receipt) AddEvent(ms int64, e *series.Event) { r.add(eventEntry(ms, e)) }

func (r *Receipt) add(x receipted) {
	step := (x.ms - r.last) << 1
	r.last = x.ms
	if x.isEvent {
		step |= 1
	}
	r.Bytes = binary.BigEndian.AppendUint32(binary.AppendVarint(r.Bytes, step), x.content)
}

// entriesOf returns an iterator over the entries encoded in a Receipt's Bytes. It stops at the first
// truncated or invalid entry.
func entriesOf(receipt []byte) iter.Seq[receipted] {
	return func(yield func(receipted) bool) {
		for f, ms := wire.NewFields(receipt), int64(0); f.Len() > 0; {
			step := f.Varint()
			content := uint32(f.Uint16())<<16 | uint32(f.Uint16())
			ms += step >> 1
			if f.CutOff() || ms < 0 || ms > series.MaxTime || !yield(receipted{ms, step&1 != 0, content}) {
				return
			}
		}
	}
}

// Outdated lists the measurements and events to delete because the payload that produced them was decoded again. It
// maps each item to its number of copies.
type Outdated map[receipted]int

// OutdatedBy returns the measurements and events to delete when a payload is decoded again. It compares the encoded
// [Receipt] of the old decoding with those of the new decoding and of other payloads.
//
// An item with its own timestamp is kept if another receipt still lists it. Items without one are always returned; the
// third argument is the time that was assigned to them.
func OutdatedBy(old, newer []byte, untimed int64, others iter.Seq[[]byte]) Outdated {
	all := Outdated{}
	timed := 0
	for x := range entriesOf(old) {
		all[x]++
		if x.ms != untimed {
			timed++
		}
	}
	// Items with their own timestamp are stored only once, even if several payloads contain them.
	spare := func(receipt []byte) (someLeft bool) {
		for x := range entriesOf(receipt) {
			if x.ms != untimed && all.removeOne(x) {
				timed--
			}
		}
		return timed > 0
	}
	if spare(newer) {
		others(spare)
	}
	return all
}

// EarliestOf returns the time of the oldest measurement or event in an encoded [Receipt], in Unix milliseconds.
func EarliestOf(receipt []byte) int64 {
	earliest := int64(series.MaxTime)
	for x := range entriesOf(receipt) {
		earliest = min(earliest, x.ms)
	}
	return earliest
}

// removeOne removes one occurrence of x from o, and reports whether there was one.
func (o Outdated) removeOne(x receipted) bool {
	if o[x] == 0 {
		return false
	}
	o[x]--
	if o[x] == 0 {
		delete(o, x)
	}
	return true
}

// TakeBack deletes the given measurements and events, and adds the deletions to the change log. On return, the map
// holds only the items that were not found. It may fail with ErrPacking while measurements are being compacted.
func (r *Recorder) TakeBack(left Outdated, b *wire.Batch) error {
	spans := map[series.Bucket][2]int64{}
	for x := range left {
		span := cmp.Or(spans[series.BucketOf(x.ms)], [2]int64{x.ms, 0})
		spans[series.BucketOf(x.ms)] = [2]int64{min(span[0], x.ms), max(span[1], x.ms+1)}
	}
	for _, bucket := range slices.Sorted(maps.Keys(spans)) {
		if err := r.takeBackMeasurements(spans[bucket][0], spans[bucket][1], left, b); err != nil {
			return err
		}
		if err := r.takeBackEvents(spans[bucket][0], spans[bucket][1], left, b); err != nil {
			return err
		}
	}
	return nil
}

func (r *Recorder) takeBackMeasurements(from, to int64, left Outdated, b *wire.Batch) (err error) {
	type deletion struct {
		key             series.Key
		measurementType string
	}
	var deleted []deletion
	for goesOn := true; goesOn; goesOn = from != 0 && err == nil {
		from, err = r.Remove(from, to, func(p *series.Point, shape *series.Shape) bool {
			goes := left.removeOne(measurementEntry(p.Time, shape, p.Values))
			if goes {
				deleted = append(deleted, deletion{positionOf(p.Time, p.N).key(&r.place), shape.Type})
			}
			return goes
		}, b)
	}
	for _, one := range deleted {
		r.log.LogMeasurementDeletion(b, one.key, one.measurementType)
	}
	return err
}

func (r *Recorder) takeBackEvents(from, to int64, left Outdated, b *wire.Batch) error {
	var keys []series.Key
	for report, err := range r.view().Reports(from, to, false) {
		if err != nil {
			return err
		}
		if report.Event != nil && left.removeOne(eventEntry(report.Key.Time, report.Event)) {
			keys = append(keys, report.Key)
		}
	}
	for _, k := range keys {
		if _, err := r.ChangeEvent(k, func(*series.Event) (bool, error) { return false, nil }, b); err != nil {
			return err
		}
	}
	return nil
}
