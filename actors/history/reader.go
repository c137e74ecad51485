package history

import (
	"cmp"
	"fmt"
	"iter"
	"math"
	"slices"

	"dormouse/codec/ids"
	"dormouse/codec/series"
	"dormouse/codec/wire"
)

const (
	// batchCost limits a batch. A record costs its bytes, and entryCost for each of its measurements.
	batchCost = 64 << 10
	entryCost = 8
	// noDevice is higher than the ID of any device.
	noDevice = ids.Object(math.MaxUint64)
)

// Reader reads many measurements of a tenant in one shard, device by device and in the order of time. It keeps its place
// in each time bucket, so the cost of a device does not depend on the number of devices, and is lowest if their IDs ascend.
// It is not safe for concurrent use.
//
// A measurement that is packed meanwhile is seen exactly once if the state is a snapshot, or has no cursors.
type Reader struct {
	// Wanted selects the values that are decoded from chunks. The others are 0.
	Wanted Wanted

	all     Everyone
	buckets []*bucketReader // those that have any measurements, in ascending order

	batch        series.Batch
	data         []byte // has the values of rows and chunks
	rows, chunks []record
	enclosing    []byte // the value of the last chunk with several rows that begins before the batch
	key          []byte
}

type record struct {
	at    series.Position
	value []byte
}

// bucketReader is the place of a Reader in one time bucket.
type bucketReader struct {
	series.Bucket
	end          []byte // the key that follows all keys of the bucket
	cursor       wire.Reader
	done         func()
	rows, chunks gap
}

// gap is the range [from, to) of devices that are known to have no records of one class in a time bucket.
type gap struct{ from, to ids.Object }

// skip returns the first device from the given one on that is not in the gap.
func (g gap) skip(device ids.Object) ids.Object {
	if g.from <= device && device < g.to {
		return g.to
	}
	return device
}

// NewReader returns a Reader for the time buckets that overlap the range [from, to) of Unix milliseconds. Unless it fails,
// the caller must close the Reader.
func (a *Everyone) NewReader(from, to int64) (*Reader, error) {
	buckets, err := a.measuredBuckets(max(from, 0), min(to, series.MaxTime+1))
	if err != nil {
		return nil, fmt.Errorf("cannot determine the time range of the data in shard %d: %w", a.Shard, err)
	}
	r := &Reader{all: *a}
	for _, bucket := range buckets {
		b := &bucketReader{Bucket: bucket, end: wire.PrefixEnd(bucket.Append(nil, a.Tenant))}
		b.cursor, b.done = wire.Cursor(a.State, a.Shard)
		r.buckets = append(r.buckets, b)
	}
	return r, nil
}

// measuredBuckets returns the sorted time buckets that overlap the range [from, to) and have any measurements.
func (a *Everyone) measuredBuckets(from, to int64) (buckets []series.Bucket, err error) {
	cursor, done := wire.Cursor(a.State, a.Shard)
	defer done()
	end := wire.PrefixEnd(series.BucketOf(to-1).Append(nil, a.Tenant))
	for _, class := range []wire.Class{wire.ClassMeasurement, wire.ClassChunk} {
		for next := from; next < to; {
			key, err := firstKey(cursor, a.Shard, class, series.BucketOf(next).Append(nil, a.Tenant), end)
			if err == nil && key == nil {
				break
			}
			k, _, bad := series.ParseKey(key)
			err = cmp.Or(err, bad)
			if err != nil {
				return nil, err
			}
			buckets = append(buckets, series.BucketOf(k.Time))
			next = series.BucketOf(k.Time).End()
		}
	}
	slices.Sort(buckets)
	return slices.Compact(buckets), nil
}

// Close releases the reader's cursors.
func (r *Reader) Close() {
	for _, b := range r.buckets {
		b.done()
	}
}

// Range returns the times [from, to) from the first to the last of the reader's time buckets that has any measurements.
// The range is empty if there is none.
func (r *Reader) Range() (from, to int64) {
	if len(r.buckets) == 0 {
		return 0, 0
	}
	return r.buckets[0].Start(), r.buckets[len(r.buckets)-1].End()
}

// Devices yields ascending IDs from the given one on, among which are those of all devices that have measurements. Some of
// them have no measurements, and may not even exist. It learns from [Reader.Batches] which IDs it can skip, and reads only
// the time buckets that the caller leaves out. Such a read ends the validity of the last batch.
func (r *Reader) Devices(from ids.Object) iter.Seq[ids.Object] {
	return func(yield func(ids.Object) bool) {
		for {
			next := noDevice
			for _, b := range r.buckets {
				r.catchUp(b, from)
				next = min(next, b.rows.skip(from), b.chunks.skip(from))
			}
			if next == noDevice || !yield(next) {
				return
			}
			from = next + 1
		}
	}
}

// catchUp finds the next device in a time bucket that the caller has not read for the previous IDs. Without it, a caller that leaves
// out a bucket would be offered every possible ID.
func (r *Reader) catchUp(b *bucketReader, device ids.Object) {
	known := min(b.rows.to, b.chunks.to)
	if known >= device || known+1 == device { // a read that ends within a device leaves the following ID to the caller
		return
	}
	start := series.PositionOf(b.Start(), 0)
	err := r.readBatch(b, &batchRange{device, start, start, start})
	if err != nil { // nothing is known, so the caller's own read of the device meets the error
		b.rows = gap{}
		b.chunks = gap{}
	}
}

// Batches yields the measurements of a device at the positions [from, to), oldest first, and stops after an error. A batch
// is never empty, and is valid until the next one is read. The caller may remove entries from it.
func (r *Reader) Batches(device ids.Object, from, to series.Position) iter.Seq2[*series.Batch, error] {
	return func(yield func(*series.Batch, error) bool) {
		for _, b := range r.buckets {
			start := series.PositionOf(b.Start(), 0)
			end := min(to, series.PositionOf(b.End(), 0))
			for part := (batchRange{device, start, max(from, start), end}); part.from < end; {
				err := r.readBatch(b, &part)
				if err != nil {
					yield(nil, fmt.Errorf("cannot read the measurements of device %s: %w", device, err))
					return
				}
				if len(r.batch.Entries) > 0 && !yield(&r.batch, nil) {
					return
				}
				part.from = part.to
				part.to = end
			}
		}
	}
}

// batchRange selects the measurements of a device at the positions [from, to) of one time bucket.
type batchRange struct {
	device   ids.Object
	chunks   series.Position // no chunk before this position has any of the measurements
	from, to series.Position
}

// readBatch fills r.batch. It lowers part.to if there are too many measurements.
func (r *Reader) readBatch(b *bucketReader, part *batchRange) error {
	r.batch.Reset()
	r.data = r.data[:0]
	r.rows = r.rows[:0]
	r.chunks = r.chunks[:0]
	if b.rows.skip(part.device) == part.device {
		err := r.loadRows(b, part)
		if err != nil {
			return err
		}
		b.chunks = gap{} // rows become chunks, so what is known of the chunks must be newer
	}
	if b.chunks.skip(part.device) == part.device {
		err := r.loadChunks(b, part)
		if err != nil {
			return err
		}
	}
	for _, c := range r.chunks {
		err := r.batch.AddChunk(c.value, c.at.Time(), part.from.Time(), (part.to-1).Time()+1, r.Wanted)
		if err != nil {
			return err
		}
	}
	for _, row := range r.rows {
		err := r.batch.AddRows(row.value, row.at)
		if err != nil {
			return err
		}
	}
	r.batch.Arrange(part.from, part.to)
	return nil
}

func (r *Reader) loadRows(b *bucketReader, part *batchRange) error {
	cost := 0
	start := series.PositionOf(part.from.Time(), 0) // a row group has the key of its first row
	return r.scan(b, wire.ClassMeasurement, &b.rows, part, start, func(at series.Position, value []byte) {
		switch {
		case at+series.MaxGroup <= part.from:
		case cost >= batchCost && at > part.from:
			part.to = at
		default:
			r.rows = append(r.rows, r.keep(at, value))
			cost += len(value) + entryCost
		}
	})
}

// loadChunks relies on the rule that chunks with several rows never overlap. One with a single row may lie inside another.
func (r *Reader) loadChunks(b *bucketReader, part *batchRange) error {
	cost := 0
	return r.scan(b, wire.ClassChunk, &b.chunks, part, part.chunks, func(at series.Position, value []byte) {
		count := series.ChunkLen(value)
		switch {
		case at < part.from && count == 1:
		case at < part.from:
			part.chunks = at
			r.enclosing = append(r.enclosing[:0], value...)
			r.chunks = append(r.chunks[:0], record{at, r.enclosing})
		case cost >= batchCost:
			part.to = at
		default:
			r.chunks = append(r.chunks, r.keep(at, value))
			cost += len(value) + count*entryCost
		}
	})
}

// keep returns a copy of a record that is valid until the next batch is read.
func (r *Reader) keep(at series.Position, value []byte) record {
	start := len(r.data)
	r.data = append(r.data, value...)
	return record{at, slices.Clip(r.data[start:])}
}

// scan visits the device's records of a class from the position start up to part.to, which visit may lower. If it gets
// beyond the device, it notes the gap up to the next one.
func (r *Reader) scan(b *bucketReader, class wire.Class, g *gap, part *batchRange, start series.Position, visit func(series.Position, []byte)) error {
	r.key = series.Key{Device: part.device, Time: start.Time(), N: uint16(start)}.Append(r.key[:0], r.all.Tenant)
	next := noDevice
	err := wire.Walk(b.cursor, r.all.Shard, class, r.key, b.end, false, func(key, value []byte) (bool, error) {
		k, _, err := series.ParseKey(key)
		at := series.PositionOf(k.Time, k.N)
		if err != nil || k.Device != part.device || at >= part.to {
			next = k.Device
			return false, err
		}
		visit(at, value)
		return true, nil
	})
	*g = gap{part.device + 1, next}
	return err
}
