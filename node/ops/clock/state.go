package clock

import (
	"slices"
	"time"

	"dormouse/actors/nodeenv"
	"dormouse/internal/util/timing"
)

const (
	// maxSpeed is how many times faster than the node's running time the maintenance time may advance.
	maxSpeed = 2
	// Tolerance is the largest difference of the wall clock that is not reported.
	Tolerance = time.Hour
	// Gross is the error of the wall clock from which on the dates of data are corrected. It equals both the
	// shortest retention period and the time by which a device's timestamp may lie in the future.
	Gross = nodeenv.MaxClockLead

	// maxLikelyDowntime is the largest jump that may well be real even if the wall clock comes back, because a machine
	// can also start with the time at which it was once switched off.
	maxLikelyDowntime = 360 * 24 * time.Hour
	// maxJumps limits the remembered jumps. Beyond it, the oldest is forgotten.
	maxJumps = 16
	// jumpMargin is added at both ends of a jump, because the wall clock is only sampled.
	jumpMargin = time.Minute
)

// Jump is a period during which the wall clock was far ahead of the maintenance time, and nobody confirmed it.
type Jump struct {
	From  time.Time     `json:"from"` // by the wall clock
	To    time.Time     `json:"to"`
	Ahead time.Duration `json:"ahead"` // of the estimated true time
	// Refuted is true if an operator has since confirmed a time before the jump.
	Refuted bool `json:"refuted,omitempty"`
}

// isAhead reports whether the data of the jump lies in the future at the given time.
func (j Jump) isAhead(now time.Time) bool { return j.From.Sub(now) > Gross }

// state is what a node knows about the time. Its JSON encoding is the stored form. No time in it has a
// monotonic reading.
type state struct {
	// Limit is the latest maintenance time that is allowed so far.
	Limit time.Time `json:"limit"`
	// Estimate is the last time at which the wall clock was trusted, plus the node's running time since then.
	Estimate time.Time `json:"estimate"`
	// Generation is that of the last announcement that the node has adopted, or 0.
	Generation uint64 `json:"generation"`
	Jumps      []Jump `json:"jumps,omitempty"`
}

// announcement is the time that the cluster's nodes share. Each confirmation by an operator begins a generation.
type announcement struct {
	Generation uint64    `json:"generation"`
	Time       time.Time `json:"time"`
}

// advance returns the state after the node has run for the time elapsed, and its wall clock shows wall.
func (s state) advance(wall time.Time, elapsed time.Duration) state {
	s.Limit = timing.Max(s.Limit, timing.Min(wall, s.Limit.Add(maxSpeed*elapsed)))
	if wall.After(s.Limit) || s.isFarBehind(wall) {
		s.Estimate = s.Estimate.Add(elapsed)
		s.Limit = timing.Max(s.Limit, s.Estimate)
	} else {
		s.Estimate = timing.Max(s.Estimate, wall) // after a small step back, it waits for the wall clock
	}
	if difference := s.difference(wall); difference > Gross {
		s.Jumps = s.withJump(wall)
	} else if difference.Abs() <= Tolerance { // a jump that is not in the future has turned out to be real
		s.Jumps = slices.DeleteFunc(slices.Clone(s.Jumps), func(j Jump) bool { return !j.isAhead(wall) })
	}
	return s
}

// withJump returns the jumps after noting that the wall clock, which is far ahead, shows wall.
func (s state) withJump(wall time.Time) []Jump {
	jumps := slices.Clone(s.Jumps)
	ahead := wall.Sub(s.Estimate)
	if n := len(jumps); n > 0 && (jumps[n-1].Ahead-ahead).Abs() < jumpMargin {
		jumps[n-1].To = wall.Add(jumpMargin)
		return jumps
	}
	jumps = append(jumps, Jump{From: wall.Add(-jumpMargin), To: wall.Add(jumpMargin), Ahead: ahead})
	return jumps[max(0, len(jumps)-maxJumps):]
}

// adopt returns the state after learning the cluster's time. Only a new generation can set the time back.
func (s state) adopt(a announcement) state {
	switch {
	case a.Generation > s.Generation:
		s.Generation = a.Generation
		s.Limit = a.Time
		s.Estimate = a.Time
		s.Jumps = slices.Clone(s.Jumps)
		for i := range s.Jumps {
			s.Jumps[i].Refuted = a.Generation > 1 && s.Jumps[i].isAhead(a.Time)
		}
	case a.Generation == s.Generation:
		s.Limit, s.Estimate = timing.Max(s.Limit, a.Time), timing.Max(s.Estimate, a.Time)
	}
	return s
}

// difference returns how far the wall clock is ahead of the time that the node trusts. It is negative if the
// wall clock is behind.
func (s state) difference(wall time.Time) time.Duration {
	if wall.After(s.Limit) {
		return wall.Sub(s.Limit)
	}
	return min(0, wall.Sub(s.Estimate))
}

func (s *state) isFarBehind(wall time.Time) bool { return s.Estimate.Sub(wall) > Gross }

// undoneJumps returns the jumps that have proved to be errors, because the wall clock has come back.
func (s state) undoneJumps(wall time.Time) []Jump {
	if s.difference(wall).Abs() > Tolerance {
		return nil
	}
	jumps := slices.SortedFunc(slices.Values(s.Jumps), func(a, b Jump) int { return a.From.Compare(b.From) })
	if slices.ContainsFunc(jumps, func(j Jump) bool { return !j.Refuted && j.Ahead <= maxLikelyDowntime }) {
		return nil // the jumps must be corrected in order, so all wait for the operator
	}
	return jumps
}
