package observe

import (
	"math"
	"time"
)

// pace is the usual interval of an observation, which is about the longest recent gap between two of its notifications.
// Its scale is logarithmic, so that it fits into one byte.
type pace uint8

const (
	notLearning pace = iota // the device has not been heard since a release before 0.5.0 stored the RenewalState
	unknownPace             // there have not been two notifications in a row
	oneSecond               // the shortest interval

	stepsPerDoubling = 4
	slowestPace      = oneSecond + 22*stepsPerDoubling // 48 days

	// intervalsPerStep is the number of usual intervals after which shorter gaps lower the pace by one step. It counts
	// time and not notifications, so that a long burst does not erase the memory of the pause before it.
	intervalsPerStep = 16
)

// paceOf returns the pace whose interval is nearest to gap.
func paceOf(gap time.Duration) pace {
	steps := math.Round(stepsPerDoubling * math.Log2(max(gap.Seconds(), 1)))
	return min(oneSecond+pace(steps), slowestPace)
}

// interval returns the usual interval, or 0 if there is none.
func (p pace) interval() time.Duration {
	if p < oneSecond {
		return 0
	}
	steps := p - oneSecond
	milliseconds := [stepsPerDoubling]time.Duration{1000, 1189, 1414, 1682}
	return milliseconds[steps%stepsPerDoubling] * time.Millisecond << (steps / stepsPerDoubling)
}

// after returns the pace after two consecutive notifications at the given times. One gap can at most double the interval,
// because the device or the server may have been offline.
func (p pace) after(previous, now time.Time) pace {
	if p == notLearning {
		return p
	}
	seen := paceOf(now.Sub(previous))
	step := intervalsPerStep * p.interval().Milliseconds()
	switch {
	case p == unknownPace:
		return seen
	case seen >= p:
		return min(seen, p+stepsPerDoubling)
	case now.UnixMilli()/step != previous.UnixMilli()/step:
		return p - 1
	}
	return p
}

// matches reports whether a gap is close to the usual interval.
func (p pace) matches(gap time.Duration) bool {
	return gap > p.interval()*2/3 && gap < p.interval()*5/4
}

// including returns a pace for which the given pause is usual.
func (p pace) including(pause time.Duration) pace {
	if p == notLearning {
		return p
	}
	return max(p, paceOf(pause))
}

// IsLearning reports whether the observation learns its usual interval.
func (s *RenewalState) IsLearning() bool { return s.pace != notLearning }

// StartLearning makes the observation learn its usual interval from now on.
func (s *RenewalState) StartLearning() { s.pace = max(s.pace, unknownPace) }

// HasUsualInterval reports whether the observation has sent enough notifications for a usual interval.
func (s *RenewalState) HasUsualInterval() bool { return s.pace.interval() != 0 }

// ForgetUsualInterval is for an observation whose earlier notifications say nothing about the next one.
func (s *RenewalState) ForgetUsualInterval() { s.pace = min(s.pace, unknownPace) }
