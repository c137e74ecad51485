package history

import (
	"cmp"
	"fmt"
	"maps"
	"math"

	"dormouse/codec/ids"
	"dormouse/codec/series"
	"dormouse/codec/wire"
)

// Everyone reads the history of all of a tenant's devices in one shard. Its listings omit devices whose
// data is being transferred to another tenant.
type Everyone struct {
	State  wire.Reader
	Shard  ids.Shard
	Tenant series.Tenant
}

// Span returns the first and last time buckets in which the tenant has records of any of the classes.
// found is false if it has no such records.
func (a *Everyone) Span(classes ...wire.Class) (first, last series.Bucket, found bool, err error) {
	from := series.Bucket(0).Append(nil, a.Tenant)
	to := wire.PrefixEnd(from[:2])
	for _, class := range classes {
		for _, reverse := range []bool{false, true} {
			scan := a.State.Scan(a.Shard, class, from, to, reverse, func(key, _ []byte) bool {
				k, _, bad := series.ParseKey(key)
				if err = bad; err != nil {
					return false
				}
				b := series.BucketOf(k.Time)
				if !found {
					first = b
					last = b
					found = true
				}
				first, last = min(first, b), max(last, b)
				return false
			})
			if err = cmp.Or(err, scan); err != nil {
				return 0, 0, false, fmt.Errorf("cannot determine the time range of the data in shard %d: %w", a.Shard, err)
			}
		}
	}
	return first, last, found, nil
}

// NarrowToMeasurements limits the range [from, to) of Unix milliseconds to the time buckets from the tenant's first
// measurement to its last. If nothing is left, the resulting range is empty.
func (a *Everyone) NarrowToMeasurements(from, to int64) (narrowFrom, narrowTo int64, err error) {
	first, last, found, err := a.Span(wire.ClassMeasurement, wire.ClassChunk)
	if err != nil || !found {
		return 0, 0, err
	}
	return max(from, first.Start()), min(to, last.End()), nil
}

// MeasuringDevices returns the devices that have measurements in the range [from, to) of Unix milliseconds. It skips
// the further records of a device that it has found. It calls mustStop before each time bucket, and returns its error.
func (a *Everyone) MeasuringDevices(from, to int64, mustStop func() error) (devices []ids.Object, err error) {
	from, to, err = a.NarrowToMeasurements(from, to)
	if err != nil || from >= to {
		return nil, err
	}
	leaving, err := a.leaving()
	if err != nil {
		return nil, err
	}
	skipped := map[ids.Object]bool{}
	maps.Copy(skipped, leaving)
	for b := series.BucketOf(from); b <= series.BucketOf(to-1); b++ {
		if err := mustStop(); err != nil {
			return nil, err
		}
		scan := bucketScan{Everyone: a, bucket: b, window: &Window{From: from, To: to}, without: skipped}
		err := scan.points(noColumns, func(device ids.Object, p *series.Point) bool {
			if !skipped[device] && p.Time >= from && p.Time < to {
				skipped[device] = true
				devices = append(devices, device)
			}
			return true
		})
		if err != nil {
			return nil, err
		}
	}
	return devices, nil
}

// Points calls visit for each of the tenant's measurements in the time bucket b, device by device, until
// visit returns false. A measurement may be visited twice if it is being compacted at the same time. Each
// point is valid only until visit returns.
func (a *Everyone) Points(b series.Bucket, wanted Wanted, visit func(ids.Object, *series.Point) bool) error {
	return a.PointsIn(b, &Window{To: math.MaxInt64}, wanted, visit)
}

// PointsIn calls visit for each of the tenant's measurements in time bucket b and window w, until visit returns false.
// A measurement that is being compacted may be visited twice. Each point is valid only until visit returns.
func (a *Everyone) PointsIn(b series.Bucket, w *Window, wanted Wanted, visit func(ids.Object, *series.Point) bool) error {
	leaving, err := a.leaving()
	if err != nil {
		return err
	}
	return (&bucketScan{Everyone: a, bucket: b, window: w, without: leaving}).points(wanted, visit)
}

// Reports calls visit for each event and cleared alarm in the time bucket b, device by device, until
// visit returns false.
func (a *Everyone) Reports(b series.Bucket, visit func(Report) bool) error {
	return a.ReportsIn(b, &Window{To: math.MaxInt64}, visit)
}

// ReportsIn calls visit for each of the tenant's events and cleared alarms in time bucket b and window w, until visit
// returns false.
func (a *Everyone) ReportsIn(b series.Bucket, w *Window, visit func(Report) bool) error {
	leaving, err := a.leaving()
	if err != nil {
		return err
	}
	s := bucketScan{Everyone: a, bucket: b, window: w, without: leaving}
	return s.each(wire.ClassReport, nil, func(k series.Key, value []byte) (err error) {
		r := Report{Key: k}
		r.Event, r.Alarm, r.Moved, err = series.ParseReport(k, value)
		if err == nil {
			s.stopped = !visit(r)
		}
		return err
	})
}

// PointsAt calls visit with each key and the measurement stored at that key, or nil if there is no
// measurement, until visit returns false. Each point is valid only until visit returns.
func (a *Everyone) PointsAt(keys []series.Key, visit func(series.Key, *series.Point) bool) error {
	leaving, err := a.leaving()
	if err != nil {
		return err
	}
	for _, k := range keys {
		if leaving[k.Device] {
			continue
		}
		point, err := (&Place{a.State, a.Shard, a.Tenant, k.Device}).pointAt(k)
		if err != nil {
			return fmt.Errorf("cannot read measurement %s: %w", k.ID(), err)
		}
		if !visit(k, point) {
			break
		}
	}
	return nil
}

// Alarms calls visit for each uncleared alarm of the tenant's devices, until visit returns false.
func (a *Everyone) Alarms(visit func(*series.Alarm) bool) error {
	leaving, failed := a.leaving()
	if failed != nil {
		return failed
	}
	prefix := tenantKey(a.Tenant)
	scan := a.State.Scan(a.Shard, wire.ClassAlarm, prefix, wire.PrefixEnd(prefix), false, func(key, value []byte) bool {
		var alarm *series.Alarm
		device, err := ids.ParseEndpoint(key[2:min(10, len(key))])
		if err == nil {
			_, alarm, _, err = series.ParseReport(series.Key{Device: device.Object()}, value)
		}
		if err == nil && alarm == nil {
			err = series.ErrRecord
		}
		failed = err
		return err == nil && (leaving[device.Object()] || visit(alarm))
	})
	failed = cmp.Or(failed, scan)
	if failed != nil {
		return fmt.Errorf("cannot read the alarms of shard %d: %w", a.Shard, failed)
	}
	return nil
}
