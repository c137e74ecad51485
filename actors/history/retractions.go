package history

import (
	"fmt"
	"maps"
	"slices"
	"time"

	"dormouse/codec/ids"
	"dormouse/codec/series"
	"dormouse/codec/wire"
	"dormouse/internal/domain/retraction"
)

// NewestRetraction returns the sequence number of the last entry in a shard's log of retractions. It is 0 if no archive
// has started the log. The last entry never expires.
func NewestRetraction(s wire.Scanner, shard ids.Shard) (sequence int64, err error) {
	err = wire.Walk(s, shard, wire.ClassRetraction, nil, nil, true, func(key, _ []byte) (bool, error) {
		f := wire.NewFields(key)
		sequence = int64(f.Uint64())
		return false, f.Err()
	})
	if err != nil {
		return 0, fmt.Errorf("cannot read what archives must remove in shard %d: %w", shard, err)
	}
	return sequence, nil
}

// IsArchived reports whether the shard keeps a log of retractions.
func (k *Keeper) IsArchived() (bool, error) {
	if k.newestRetraction > 0 {
		return true, nil
	}
	newest, err := NewestRetraction(k.State, k.Shard)
	k.newestRetraction = newest
	return newest > 0, err
}

// Retract adds an entry to the log of retractions, and thereby starts that log. If the field At
// is 0, it is set to now.
func (k *Keeper) Retract(now time.Time, e retraction.Entry, b *wire.Batch) error {
	if _, err := k.IsArchived(); err != nil {
		return err
	}
	if e.At == 0 {
		e.At = now.UnixMilli()
	}
	k.newestRetraction = max(k.newestRetraction+1, now.UnixMicro())
	b.Put(wire.ClassRetraction, retraction.Key(k.newestRetraction), e.Append(nil))
	return nil
}

// RetractEverything tells archives to remove all readings of the device.
func (r *Recorder) RetractEverything(now time.Time, b *wire.Batch) error {
	e := retraction.Everything(r.place.Device)
	e.Tenant = r.guard.tenant
	return r.keeper.Retract(now, e, b)
}

// Retract adds entries of one kind with marks of the device's readings. It writes nothing in a cluster that has never had
// an archive.
func (r *Recorder) Retract(now time.Time, kind retraction.Kind, marks []retraction.Mark, b *wire.Batch) error {
	if len(marks) == 0 {
		return nil
	}
	isArchived, err := r.keeper.IsArchived()
	if err != nil || !isArchived {
		return err
	}
	for part := range slices.Chunk(marks, retraction.MaxMarks) {
		e := retraction.Entry{Kind: kind, Tenant: r.guard.tenant, Source: r.place.Device, Marks: part}
		if err := r.keeper.Retract(now, e, b); err != nil {
			return err
		}
	}
	return nil
}

// Retracting calls change, and tells archives to remove all measurements that change has deleted through
// [Recorder.Remove]. An archive takes those of them back that the device still has afterwards.
func (r *Recorder) Retracting(now time.Time, b *wire.Batch, change func() error) error {
	removed, err := r.listRemoved(nil, change)
	if err != nil {
		return err
	}
	var marks []retraction.Mark
	for _, old := range removed {
		marks = append(marks, old.Mark())
	}
	return r.Retract(now, retraction.Readings, marks, b)
}

// RedateAndRetract is [Recorder.Redate], and also tells archives the new time of each reading.
func (r *Recorder) RedateAndRetract(now time.Time, from, began, to, by int64, b *wire.Batch) (more bool, err error) {
	removed, err := r.listRemoved(nil, func() (err error) {
		more, err = r.Redate(from, began, to, by, b)
		return err
	})
	if err != nil {
		return false, err
	}
	var pairs []retraction.Mark
	for _, old := range removed {
		pairs = append(pairs, old.Mark(), old.Series.MarkValue(old.Time-by, old.Value))
	}
	return more, r.Retract(now, retraction.Redated, pairs, b)
}

// TakeBackAndList is [Recorder.TakeBack], and also returns the readings of the deleted measurements. It leaves out those
// that the encoded [Receipt] newer lists as well.
func (r *Recorder) TakeBackAndList(left Outdated, newer []byte, b *wire.Batch) ([]retraction.Reading, error) {
	again := Outdated{}
	for x := range entriesOf(newer) {
		again[x]++
	}
	maps.DeleteFunc(again, func(x receipted, copies int) bool { return copies < left[x] })
	return r.listRemoved(again, func() error { return r.TakeBack(left, b) })
}

// listRemoved returns the readings that change deletes through [Recorder.Remove], except those of the spared measurements.
func (r *Recorder) listRemoved(spared Outdated, change func() error) (removed []retraction.Reading, err error) {
	r.onRemove = func(p *series.Point, shape *series.Shape) {
		if len(spared) == 0 || spared[measurementEntry(p.Time, shape, p.Values)] == 0 {
			removed = retraction.AppendReadings(removed, p.Time, shape, p.Values)
		}
	}
	err = change()
	r.onRemove = nil
	return removed, err
}

// MeasurementTimes returns the times of the measurements in o, in Unix milliseconds.
func (o Outdated) MeasurementTimes() map[int64]bool {
	times := map[int64]bool{}
	for x := range o {
		if !x.isEvent {
			times[x.ms] = true
		}
	}
	return times
}
