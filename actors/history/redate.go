package history

import (
	"dormouse/codec/series"
	"dormouse/codec/wire"
)

// Redate moves measurements back in time that were stored while the server's clock was ahead. It shifts those in [from,
// to) by the given offset. All times are in milliseconds.
//
// The second argument is when the clock went wrong. Earlier measurements move only if they are known to come from the
// device itself.
//
// If Redate returns true, work remains and it must be called again. All earlier writes, including b, must be committed
// before each call.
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
