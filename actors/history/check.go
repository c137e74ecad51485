package history

import (
	"math"

	"dormouse/codec/series"
	"dormouse/codec/wire"
)

// checkMark corrects the recorder's summary of the device's history ([Mark]) to match the data that is actually stored.
func (r *Recorder) checkMark(b *wire.Batch) error {
	// The two can differ for two reasons. The device may have no Mark, although the tenant kept its data when it
	// released the endpoint name. Or the second dormouse release moved the device to another tenant, and the Mark still
	// describes the data in the old tenant.
	if _, err := r.Shapes(); err != nil {
		return err
	}
	if !r.mark.Counted {
		alarms, err := r.place.Alarms()
		if err != nil {
			return err
		}
		// A count that is too high only costs a read. The mark may include alarms that are not
		// committed yet.
		r.mark.Alarms = max(r.mark.Alarms, uint16(min(len(alarms), math.MaxUint16)))
	}
	if r.mark.Last == 0 && len(r.shapes) > 0 {
		newest, _, err := r.place.newestPoint()
		if err != nil {
			return err
		}
		r.mark.Last = newest.Time
		r.mark.N = newest.N
	}
	valid := [maxKnownShapes]Known{}
	kept := valid[:0]
	for _, k := range r.mark.Shapes {
		if k.Number == 0 || k.Number > MaxShapes {
			break
		}
		if !hasShape(r.shapes, k.Number) {
			if err := r.adoptKnown(k, b); err != nil {
				return err
			}
		}
		if k.describes(&r.shapes[k.Number-1]) {
			kept = append(kept, k)
		}
	}
	r.mark.Shapes = valid
	return nil
}

func (k Known) describes(s *series.Shape) bool { return shapeFingerprint(s.Append(nil)) == k.Print }

// adoptKnown copies a recently used measurement shape (type and series names) from the device's previous tenant to its
// current one. If the device has no measurements that could need the shape, it only reserves the shape's number.
func (r *Recorder) adoptKnown(k Known, b *wire.Batch) error {
	r.reserve(k.Number)
	if _, measured, err := r.place.firstBucket(wire.ClassMeasurement, wire.ClassChunk); err != nil || !measured {
		return err
	}
	s, err := r.place.borrow(k.Number, k.describes)
	if err != nil || s == nil {
		return err
	}
	return r.AdoptShapes(map[uint32]*series.Shape{k.Number: s}, b)
}
