package history

import (
	"math"

	"dormouse/codec/series"
	"dormouse/codec/wire"
)

// checkMark makes the mark agree with what the tenant has of the device. A device without a
// mark may have data, which the tenant kept when it gave the name back. And the mark of a
// device that the second release moved describes the data of its old tenant.
func (r *Recorder) checkMark(b *wire.Batch) error {
	if _, err := r.Shapes(); err != nil {
		return err
	}
	if !r.mark.Counted {
		alarms, err := r.place.Alarms()
		if err != nil {
			return err
		}
		// A number that is too high only costs a read. It may count alarms that are in flight.
		r.mark.Alarms = max(r.mark.Alarms, uint16(min(len(alarms), math.MaxUint16)))
	}
	if r.mark.Last == 0 && len(r.shapes) > 0 {
		newest, _, err := r.place.newestPoint()
		if err != nil {
			return err
		}
		r.mark.Last, r.mark.N = newest.Time, newest.N
	}
	valid := [known]Known{}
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

func (k Known) describes(s *series.Shape) bool { return print(s.Append(nil)) == k.Print }

// adoptKnown copies a shape of the mark from the tenant that has it, if rows may borrow it.
// In any case no other shape gets its number.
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
