package history

import (
	"dormouse/codec/series"
	"dormouse/codec/wire"
)

// Redate corrects measurements that were stored while the server's clock was ahead: it subtracts by from the times of
// the measurements in the range [from, to). All arguments are in milliseconds. began is the time at which the wrong
// clock took effect. Measurements before it are moved only if they are known to come from the device itself (see
// Mark.OwnFrom).
//
// One call does a limited amount of work. If more is true, the caller must commit b and call Redate again. All earlier
// writes of the recorder must be committed before each call.
func (r *Recorder) Redate(from, began, to, by int64, b *wire.Batch) (more bool, err error) {
	if by <= 0 {
		return false, nil
	}
	var points []series.Point
	behind, err := r.Remove(max(from, by, min(began, r.mark.OwnFrom)), to, func(p *series.Point, _ *series.Shape) bool {
		if len(points) == 2*series.MaxChunk {
			more = true
			return false
		}
		points = append(points, series.Point{Time: p.Time - by, N: p.N, Row: p.Row})
		return true
	}, b)
	if err != nil || len(points) == 0 {
		return false, err
	}
	newest, _, err := r.view().newestPoint()
	if err == nil {
		err = r.avoidOwnPoints(points)
	}
	if err != nil {
		return false, err
	}
	r.mark.Last = newest.Time
	r.mark.N = newest.N
	r.mark.OwnFrom = min(r.mark.OwnFrom, max(newest.Time, to-by)+1)
	return more || behind != 0, r.write(points, b)
}
