package history

import (
	"cmp"
	"slices"

	"dormouse/codec/series"
)

// MaxRecent is the number of measurements, of any series, that [Recorder.VisitRecent] looks at.
const MaxRecent = 2000

// VisitRecent calls visit for the values of one series in the time range [from, to), in Unix milliseconds, newest
// first, until visit returns false. The series is identified by the measurement type, the fragment and the series
// name. Only the device's newest MaxRecent measurements in that range are searched.
func (r *Recorder) VisitRecent(kind, fragment, name string, from, to int64,
	visit func(p *series.Point, value series.Number) bool,
) error {
	place := r.view()
	shapes, err := place.ShapeTable()
	if err != nil {
		return err
	}
	left := MaxRecent
	for p, err := range place.Points(from, to, true, nil) {
		left--
		if err != nil || left < 0 {
			return err
		}
		shape, err := shapes.Of(&p.Row)
		if err != nil {
			return err
		}
		if shape == nil || shape.Type != kind || len(shape.Series) != len(p.Values) {
			continue
		}
		i := slices.IndexFunc(shape.Series, func(s series.Series) bool { return s.Fragment == fragment && s.Name == name })
		if i >= 0 && !visit(p, p.Values[i]) {
			break
		}
	}
	return nil
}

// TrackOrigins starts tracking the time since which all measurements have come from the device itself, rather than from
// another system. That time is kept in [Mark.OwnFrom] and is at least notBefore, in Unix milliseconds.
func (r *Recorder) TrackOrigins(notBefore int64) {
	// If tracking was off so far, it starts after the newest stored measurement.
	r.mark.OwnFrom = max(cmp.Or(r.mark.OwnFrom, r.mark.Last+1), notBefore)
}
