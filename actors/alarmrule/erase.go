package alarmrule

import (
	"slices"
	"time"

	"dormouse/internal/domain/metering"
)

// EraseBefore forgets the readings from before a time. An open alarm keeps the reading that it shows, so that a later
// reading can still clear it.
func (s *State) EraseBefore(until time.Time) {
	isErased := func(at int64) bool { return at != 0 && at < until.UnixNano() }
	s.tracks = slices.DeleteFunc(s.tracks, func(t *track) bool {
		return !t.isSilence && t.severity == 0 && isErased(max(t.current.at, t.timed.at))
	})
	for _, t := range s.tracks {
		for _, p := range [...]*progress{&t.timed, &t.calm} {
			if isErased(p.at) && *p != t.current {
				*p = progress{}
			}
		}
		for _, p := range [...]*progress{&t.current, &t.timed} {
			if slices.ContainsFunc(p.memory.Levels[:], func(l metering.CounterReading) bool { return isErased(l.At) }) {
				p.memory = metering.CounterMemory{}
			}
		}
	}
}
