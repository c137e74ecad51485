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
	"dormouse/internal/changelog"
)

// Receipt lists measurements and events, so that they can be taken back (docs/formats/decoders.md). It names
// each by time and content. A key would not do: that of a deleted item is given to another.
type Receipt struct {
	Bytes []byte
	last  int64
}

// receipted is an entry of a Receipt.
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

// eventEntry leaves out the further members, which people may add to.
func eventEntry(ms int64, e *series.Event) receipted {
	return receipted{ms, true, crc32.ChecksumIEEE(binary.BigEndian.AppendUint64(wire.AppendText(wire.AppendText(nil, e.Type), e.Text), e.Cause))}
}

// AddMeasurement lists one of a time in Unix ms.
func (r *Receipt) AddMeasurement(ms int64, shape *series.Shape, values []series.Number) {
	r.add(measurementEntry(ms, shape, values))
}

// AddEvent lists one of a time in Unix ms.
func (r *Receipt) AddEvent(ms int64, e *series.Event) { r.add(eventEntry(ms, e)) }

func (r *Receipt) add(x receipted) {
	step := (x.ms - r.last) << 1
	if r.last = x.ms; x.isEvent {
		step |= 1
	}
	r.Bytes = binary.BigEndian.AppendUint32(binary.AppendVarint(r.Bytes, step), x.content)
}

// entriesOf reads the Bytes of a Receipt, as far as they are whole.
func entriesOf(receipt []byte) iter.Seq[receipted] {
	return func(yield func(receipted) bool) {
		for f, ms := wire.NewFields(receipt), int64(0); f.Len() > 0; {
			step, content := f.Varint(), uint32(f.Uint16())<<16|uint32(f.Uint16())
			if ms += step >> 1; f.CutOff() || ms < 0 || ms > series.MaxTime || !yield(receipted{ms, step&1 != 0, content}) {
				return
			}
		}
	}
}

// Outdated counts the items that are to be taken back.
type Outdated map[receipted]int

// OutdatedBy returns the items of an old receipt that a newer one replaces. A stored item with its own time stands
// for all its repeats, so it stays while any receipt lists it. untimed is the time of the items that have none.
func OutdatedBy(old, newer []byte, untimed int64, others iter.Seq[[]byte]) Outdated {
	all, timed := Outdated{}, 0
	for x := range entriesOf(old) {
		if all[x]++; x.ms != untimed {
			timed++
		}
	}
	spare := func(receipt []byte) (someLeft bool) {
		for x := range entriesOf(receipt) {
			if x.ms != untimed && all.claim(x) {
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

// EarliestOf returns the earliest time in a receipt, in Unix ms.
func EarliestOf(receipt []byte) int64 {
	earliest := int64(series.MaxTime)
	for x := range entriesOf(receipt) {
		earliest = min(earliest, x.ms)
	}
	return earliest
}

func (o Outdated) claim(x receipted) bool {
	if o[x] == 0 {
		return false
	}
	if o[x]--; o[x] == 0 {
		delete(o, x)
	}
	return true
}

// TakeBack removes the items, logs that, and counts them down. Like Remove, it may fail with ErrPacking.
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
	var deleted []changelog.Deletion
	for goesOn := true; goesOn; goesOn = from != 0 && err == nil {
		from, err = r.Remove(from, to, func(p *series.Point, shape *series.Shape) bool {
			goes := left.claim(measurementEntry(p.Time, shape, p.Values))
			if goes {
				deleted = append(deleted, changelog.Deletion{ID: positionOf(p.Time, p.N).key(&r.place).ID(), Type: shape.Type})
			}
			return goes
		}, b)
	}
	for _, one := range deleted {
		r.log.LogDeletion(b, changelog.Measurements, one)
	}
	return err
}

func (r *Recorder) takeBackEvents(from, to int64, left Outdated, b *wire.Batch) error {
	var keys []series.Key
	for report, err := range r.view().Reports(from, to, false) {
		if err != nil {
			return err
		}
		if report.Event != nil && left.claim(eventEntry(report.Key.Time, report.Event)) {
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
