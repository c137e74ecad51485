package history

import (
	"bytes"
	"cmp"
	"fmt"
	"slices"

	"dormouse/codec/ids"
	"dormouse/codec/series"
	"dormouse/codec/wire"
)

// Window is the time range, in Unix milliseconds, that a scan over all devices should visit. The caller
// may narrow it during the scan, so that the cost grows with the number of devices rather than with the
// amount of their data.
type Window struct {
	From, To int64 // To is not included
	Reverse  bool  // visit each device's data in roughly newest-first order
}

// BeginAt narrows the window to exclude the times that come before ms in the scan direction.
func (w *Window) BeginAt(ms int64) {
	if w.Reverse {
		w.To = min(w.To, ms+1)
	} else {
		w.From = max(w.From, ms)
	}
}

// EndAt narrows the window to exclude the times that come after ms in the scan direction.
func (w *Window) EndAt(ms int64) {
	if w.Reverse {
		w.From = max(w.From, ms)
	} else {
		w.To = min(w.To, ms+1)
	}
}

// maxPassed returns how many of a device's records outside the window a scan steps over before it seeks instead. Up to this
// number, stepping is cheaper than a seek. A cursor seeks cheaply, but only forwards.
func (w *Window) maxPassed() int {
	if w.Reverse {
		return 24
	}
	return 4
}

// bucketScan holds the state of one scan over the records of all of a tenant's devices in one time bucket.
type bucketScan struct {
	*Everyone
	bucket  series.Bucket
	window  *Window
	without map[ids.Object]bool
	stopped bool // the visitor has asked to stop
}

// points calls visit for each measurement in the scan's time window: first the individually stored
// measurements, and then the compacted ones.
func (s *bucketScan) points(wanted Wanted, visit func(ids.Object, *series.Point) bool) error {
	packer := Packer{State: s.State, Shard: s.Shard}
	if err := packer.Load(); err != nil {
		return err
	}
	var point series.Point
	err := s.each(wire.ClassMeasurement, packer.at, func(k series.Key, value []byte) error {
		return eachRow(k, value, s.window.Reverse, &point, func() bool {
			s.stopped = !visit(k.Device, &point)
			return !s.stopped
		})
	})
	if err != nil {
		return err
	}
	var points []series.Point
	return s.each(wire.ClassChunk, nil, func(k series.Key, value []byte) (err error) {
		points, err = series.ParseChunkInto(points, slices.Clone(value), k.Time, s.window.From, s.window.To, wanted)
		if s.window.Reverse {
			slices.Reverse(points)
		}
		for i := 0; i < len(points) && !s.stopped; i++ {
			s.stopped = !visit(k.Device, &points[i])
		}
		return err
	})
}

// each calls visit for each record of the class that may overlap the scan's time window. The second argument is the key
// of the last compacted record, or nil. If it lies in the scanned time bucket, the scan starts after it.
func (s *bucketScan) each(class wire.Class, packed []byte, visit func(k series.Key, value []byte) error) error {
	from := s.bucket.Append(nil, s.Tenant)
	to := wire.PrefixEnd(from)
	if bytes.HasPrefix(packed, from) {
		from = append(bytes.Clone(packed), 0)
	}
	cursor, done := wire.Cursor(s.State, s.Shard)
	defer done()
	for !s.stopped && max(s.window.From, s.bucket.Start()) < min(s.window.To, s.bucket.End()) && (to == nil || bytes.Compare(from, to) < 0) {
		next, err := s.scan(cursor, class, from, to, visit)
		switch {
		case err != nil:
			return fmt.Errorf("cannot read the stored records of type %c in shard %d: %w", class, s.Shard, err)
		case next == nil:
			return nil
		case s.window.Reverse:
			to = next
		default:
			from = next
		}
	}
	return nil
}

// scan calls visit for the records in the key range [from, to) that may overlap the time window. When it
// meets a long run of records outside the window, it stops and returns the key at which [bucketScan.each] should
// resume. It returns a nil key when it has finished.
func (s *bucketScan) scan(state wire.Scanner, class wire.Class, from, to []byte, visit func(k series.Key, value []byte) error) (next []byte, err error) {
	var (
		device ids.Object
		passed int
		ended  bool // one of the device's chunks starts before the window, so older chunks cannot reach it
	)
	scan := state.Scan(s.Shard, class, from, to, s.window.Reverse, func(key, value []byte) bool {
		var k series.Key
		if k, _, err = series.ParseKey(key); err != nil {
			return false
		}
		if k.Device != device {
			device = k.Device
			passed = 0
			ended = false
		}
		early := k.Time < s.window.From
		if early && class == wire.ClassChunk && !ended {
			// A chunk's key holds only its first time, and single-row chunks may lie within another
			// chunk.
			early = false
			ended = s.window.Reverse && series.ChunkLen(value) > 1
		}
		switch {
		case s.without[device]:
			passed++
			if passed > s.window.maxPassed() {
				next = s.seek(device, s.window.Reverse) // past all records of the device
			}
		case !early && k.Time < s.window.To:
			passed = 0
			err = visit(k, value)
		default:
			passed++
			if passed > s.window.maxPassed() {
				next = s.seek(device, early)
			}
		}
		return err == nil && next == nil && !s.stopped
	})
	return next, cmp.Or(err, scan)
}

// seek returns the key at which a scan resumes to skip a device's records outside the window. early is
// true if the current record lies before the window, and false if it lies after it.
func (s *bucketScan) seek(device ids.Object, early bool) []byte {
	p := Place{Tenant: s.Tenant, Device: device}
	first, end := p.bucketRange(s.bucket)
	switch w := s.window; {
	case w.Reverse && early, w.Reverse && w.To <= s.bucket.Start():
		return first
	case w.Reverse:
		return p.key(w.To, 0)
	case early && w.From < s.bucket.End():
		return p.key(w.From, 0)
	}
	return end
}
