package decoder

import (
	"slices"
	"time"

	"dormouse/internal/domain/devicetype"
)

// Since returns the part of the result that is dated at or after a time, and the number of readings that it leaves out.
func (r *Result) Since(from time.Time) (part *Result, omitted int) {
	isOld := func(when devicetype.Time, readings int) bool {
		if when.At.Before(from) {
			omitted += readings
		}
		return when.At.Before(from)
	}
	part = new(*r)
	part.Measurements = slices.DeleteFunc(slices.Clone(r.Measurements), func(m devicetype.MappedMeasurement) bool {
		return isOld(m.Time, len(m.Values))
	})
	part.Events = slices.DeleteFunc(slices.Clone(r.Events), func(e devicetype.MappedEvent) bool { return isOld(e.Time, 1) })
	part.Fixes = slices.DeleteFunc(slices.Clone(r.Fixes), func(f Fix) bool { return isOld(f.Event.Time, 1) })
	part.Fields = nil
	for _, field := range r.Fields {
		f := *field
		f.readings = slices.DeleteFunc(slices.Clone(f.readings), func(x Reading) bool { return x.when.At.Before(from) })
		part.Fields = append(part.Fields, &f)
	}
	return part, omitted
}

// EraseBefore forgets the last values from before a time, and makes sure that no meter is asked for readings of that period.
func (s *State) EraseBefore(until time.Time) {
	s.Fields = slices.DeleteFunc(s.Fields, func(v LastValue) bool { return v.Order() < until.UnixNano() })
	for i := range s.meters {
		m := &s.meters[i]
		m.newest = max(m.newest, until.Unix())
		m.from = max(m.from, until.Unix())
		if m.to <= m.from {
			m.from, m.to = 0, 0
		}
	}
}
