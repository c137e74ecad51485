package history

import (
	"bytes"
	"fmt"
	"iter"

	"dormouse/codec/ids"
	"dormouse/codec/series"
	"dormouse/codec/wire"
)

// timeClasses lists the record classes whose keys consist of tenant, time bucket, device and time.
var timeClasses = []wire.Class{wire.ClassMeasurement, wire.ClassChunk, wire.ClassReport}

// firstKey returns a copy of the first key of the class in the range [from, to), or nil if the range is
// empty.
func firstKey(s wire.Reader, shard ids.Shard, class wire.Class, from, to []byte) (first []byte, err error) {
	err = s.Scan(shard, class, from, to, false, func(key, _ []byte) bool {
		first = bytes.Clone(key)
		return false
	})
	return first, err
}

// bucketRange returns the key range [from, to) of the device's records in the time bucket b.
func (p *Place) bucketRange(b series.Bucket) (from, to []byte) {
	return p.key(b.Start(), 0), p.end(b.End())
}

// buckets returns an iterator over the time buckets in which the device has records of the class,
// oldest first. Each bucket in which the tenant has any records costs one or two seeks. The iteration
// ends after an error.
func (p *Place) buckets(class wire.Class) iter.Seq2[series.Bucket, error] {
	return func(yield func(series.Bucket, error) bool) {
		end := wire.PrefixEnd(tenantKey(p.Tenant))
		for next := int64(0); next <= series.MaxTime; {
			key, err := firstKey(p.State, p.Shard, class, p.key(next, 0), end)
			var k series.Key
			if err == nil && key != nil {
				k, _, err = series.ParseKey(key)
			}
			if err != nil {
				yield(0, fmt.Errorf("cannot read the stored records of type %c for device %s: %w", class, p.Device, err))
				return
			}
			b := series.BucketOf(k.Time)
			if key == nil || k.Device == p.Device && !yield(b, nil) {
				return
			}
			next = b.End()
			if k.Device < p.Device {
				next = b.Start() // the device may have records later in this bucket
			}
		}
	}
}

// firstBucket returns the oldest time bucket in which the device has records of any of the classes.
// found is false if it has no such records.
func (p *Place) firstBucket(classes ...wire.Class) (first series.Bucket, found bool, err error) {
	for _, class := range classes {
		for b, err := range p.buckets(class) {
			if err != nil {
				return 0, false, err
			}
			if !found || b < first {
				first = b
				found = true
			}
			break
		}
	}
	return first, found, nil
}

// HasData reports whether the tenant has stored any measurement, event, alarm or series definition for the device.
func (p *Place) HasData() (bool, error) {
	for _, class := range []wire.Class{wire.ClassAlarm, wire.ClassShape} {
		if key, err := firstKey(p.State, p.Shard, class, p.prefix(), wire.PrefixEnd(p.prefix())); err != nil || key != nil {
			return err == nil, err
		}
	}
	_, found, err := p.firstBucket(timeClasses...)
	return found, err
}

// newestPoint returns the key of the device's newest measurement. found is false if the device has no
// measurements.
func (p *Place) newestPoint() (newest series.Key, found bool, err error) {
	var last series.Bucket
	for _, class := range []wire.Class{wire.ClassMeasurement, wire.ClassChunk} {
		for b, err := range p.buckets(class) {
			if err != nil {
				return newest, false, err
			}
			last = max(last, b)
			found = true
		}
	}
	if !found {
		return newest, false, nil
	}
	for point, err := range p.Points(last.Start(), last.End(), true, noColumns) {
		if err != nil {
			return newest, false, err
		}
		return series.Key{Device: p.Device, Time: point.Time, N: point.N}, true, nil
	}
	return newest, false, nil
}

func noColumns(uint32, int) bool { return false }
