package metering

import (
	"math"
	"slices"
)

// Fall says why a meter's running total dropped or jumped: a rollover, a glitch that is discarded, or a
// reset.
type Fall uint8

// These are the possible explanations for a decrease of a counter.
const (
	NoFall           Fall = iota
	CounterRollover       // the total has passed its maximum, and continued from 0
	CounterDiscarded      // the total has continued from its previous level, so the suspect readings are ignored
	CounterReset          // the total has continued from a suspect reading, and the jump to that counts as nothing
)

// String returns "rollover", "discarded" or "reset", and "" for NoFall.
func (f Fall) String() string { return [...]string{"", "rollover", "discarded", "reset"}[f] }

const (
	// MaxLevels is how many readings from just before a drop or jump of a meter's total are remembered, so
	// that a later return to such a level can be recognized.
	MaxLevels = 4
	// maxSuspects is the number of equal suspect readings in a row after which one more equal reading is
	// accepted, even though the total has not risen further.
	maxSuspects = 3
	// maxRises is the number of increases after which a reset or rollover is established, so that the levels
	// before it are forgotten.
	maxRises = 10
	// spikeFactor is the growth factor above which a rise of a meter's total between two readings is treated
	// as a possible glitch.
	spikeFactor = 1000
)

// CounterReading is the value of a meter's running total at one time. The caller chooses the unit of the time field
// At, which must not be 0 in a real reading.
type CounterReading struct {
	At    int64
	Total float64
}

// CounterState holds the readings that are needed to interpret the next reading of a counter. The zero CounterState
// has not seen any reading.
type CounterState struct {
	Last CounterReading
	CounterMemory
}

// CounterMemory holds the earlier readings that are needed to tell a glitch from a reset after a meter's total has
// dropped or jumped. It is zero for a total that has only risen.
type CounterMemory struct {
	// Levels are the readings from which the total has jumped away, newest first. Unused places are zero.
	Levels [MaxLevels]CounterReading
	// Suspects counts the equal suspect readings in a row that end with the last reading, up to maxSuspects.
	// Trusted is the time of the last reading that was not suspect. Both are 0 if the last reading is not suspect,
	// except that [CounterState.DoubtLast] sets Trusted to just before a reading whose predecessors are unknown.
	Suspects uint8
	Trusted  int64
	// Rises counts the increases since the last reset or rollover. It is 0 if no level is remembered.
	Rises uint8
}

// IsSuspect reports whether the meter's last reading is an unconfirmed drop or jump of the total. Only later
// readings show whether it was a glitch or a reset.
func (m *CounterMemory) IsSuspect() bool { return m.Suspects > 0 }

// CounterStep is the result of adding one reading to a counter's CounterState: the increase, and the explanation of
// any decrease.
type CounterStep struct {
	// Previous explains the preceding suspect readings, if this reading ends them. It is NoFall if they
	// were only a real rise.
	Previous Fall
	// Fall is CounterRollover if this reading has rolled over, and NoFall otherwise.
	Fall Fall
	// Counts is true if From and To describe an increase. It is false for the first reading and for an
	// unexplained decrease.
	Counts bool
	// The total has increased from From.Total to To since the time From.At. After a rollover, To
	// includes the counter's maximum. The caller computes the difference, so that it controls how
	// decimals are rounded.
	From CounterReading
	To   float64
	// Burst is set if this reading confirms that the suspect reading From was a real rise. The total has then
	// also increased from Burst.Total to BurstTo between the times Burst.At and From.At, which no earlier CounterStep
	// has reported. After a rollover, BurstTo includes the counter's maximum. Without a burst, both are zero.
	Burst   CounterReading
	BurstTo float64
	// IsBurstMinimum is true if Burst is a level from before an assumed reset. The burst is exact if the
	// readings since that level were glitches. If the reset was real, the total has increased by more.
	IsBurstMinimum bool
}

// DoubtLast is for a CounterState whose only reading comes from a meter with an unknown earlier total. That reading may
// be a glitch, so a spike directly after it counts as nothing. If the reading is 0, is negative or marks an invalid
// value, it also becomes suspect. Any jump from such a reading counts as nothing, unless the reading has been repeated
// often enough to be believed.
func (s *CounterState) DoubtLast() {
	s.CounterMemory = CounterMemory{Trusted: s.Last.At - 1}
	if s.Last.Total <= 0 || IsMarker(s.Last.Total) {
		s.Suspects = 1
	}
}

// ResumeCounter returns the CounterState after the reading last, for a caller that has not followed the meter so far.
// earlier holds the readings just before last, oldest first. They show whether last is a glitch, and from which total
// the meter has jumped away. rollover is as for [CounterState.Add].
func ResumeCounter(earlier []CounterReading, last CounterReading, rollover float64) (s CounterState) {
	for _, r := range earlier {
		s.Add(r, rollover)
	}
	s.Add(last, rollover)
	return s
}

// AddSuspect is like Add for a reading that must not count before a later reading has confirmed it.
func (s *CounterState) AddSuspect(r CounterReading) {
	if !s.IsSuspect() {
		s.Trusted = s.Last.At
	}
	if r.Total == s.Last.Total {
		s.Suspects = min(s.Suspects, maxSuspects-1) + 1
	} else {
		s.Suspects = 1
		s.remember(s.Last)
	}
	s.Last = r
}

// Add processes the counter's next reading and returns the resulting CounterStep. Readings must be added in
// time order. rollover is the total at which the counter wraps around to 0, or 0 if that is unknown. A
// decrease from the top tenth of that range to the bottom tenth counts as a rollover.
func (s *CounterState) Add(r CounterReading, rollover float64) CounterStep {
	if s.Last.At == 0 || IsMarker(s.Last.Total) && !s.IsSuspect() { // there is no valid reading yet
		s.Last = r
		return CounterStep{}
	}
	if !s.IsSuspect() && s.Trusted != 0 && IsSpike(s.Last.Total, r.Total) { // see DoubtLast
		s.Suspects = 1
	}
	step := s.explain(r.Total, rollover)
	if !step.Counts || s.needsConfirmation(&step, r.Total, rollover) {
		s.AddSuspect(r)
		return CounterStep{}
	}
	s.accept(r, &step)
	return step
}

// explain returns the CounterStep that leads to the given total, assuming that the total is real. The CounterStep does
// not count if the total is an unexplained decrease.
func (s *CounterState) explain(total, rollover float64) CounterStep {
	trusted := s.trusted()
	step := CounterStep{Counts: true, From: s.originOf(total), To: total}
	if step.From.At == 0 {
		if !RollsOver(trusted.Total, total, rollover) {
			return CounterStep{}
		}
		step.From = trusted
		step.To = total + rollover
		step.Fall = CounterRollover
	}
	switch confirmed := step.From.Total; {
	case !s.IsSuspect():
	case step.From == trusted:
		step.Previous = CounterDiscarded
	case RollsOver(trusted.Total, confirmed, rollover):
		step.Previous = CounterRollover
		step.Burst = trusted
		step.BurstTo = confirmed + rollover
	case trusted.At == 0 || confirmed < trusted.Total:
		step.Previous = CounterReset
	default:
		s.explainBurst(&step, trusted)
	}
	return step
}

// explainBurst adds the rise from the trusted reading to the suspect reading step.From to the CounterStep. Of a jump
// back to an earlier level, only the part above that level is certain to be consumption.
func (s *CounterState) explainBurst(step *CounterStep, trusted CounterReading) {
	confirmed := step.From.Total
	switch level := s.regainedLevel(trusted.Total, confirmed, trusted.At); {
	case level.At == 0:
		step.Burst = trusted
		step.BurstTo = confirmed
		if step.From != s.Last {
			step.Previous = CounterDiscarded
		}
	case level.Total < confirmed:
		step.Previous = CounterReset
		step.Burst = level
		step.BurstTo = confirmed
		step.IsBurstMinimum = true
	default:
		step.Previous = CounterReset
	}
}

// needsConfirmation reports whether the total, to which the given CounterStep leads, could also be a glitch.
func (s *CounterState) needsConfirmation(step *CounterStep, total, rollover float64) bool {
	from := step.From
	trusted := s.trusted()
	switch {
	case IsMarker(total):
		return true
	case RollsOver(trusted.Total, total, rollover): // 0 is the most common glitch
		return total == 0 && from == trusted
	case trusted.At == 0 && from.Total <= 0: // see DoubtLast
		return total > from.Total || from != s.Last || s.Suspects < maxSuspects
	case total == from.Total && step.Previous == CounterReset && step.Burst.At == 0: // a glitch may repeat itself
		return from != s.Last || s.Suspects < maxSuspects
	}
	return IsSpike(from.Total, total) || s.regainedLevel(from.Total, total, s.Last.At).At != 0
}

// accept makes r the trusted reading. The only levels that stay in memory are trusted readings above r, and
// only until the decrease from them is established.
func (s *CounterState) accept(r CounterReading, step *CounterStep) {
	trusted := s.trusted()
	if step.Fall == CounterRollover && !s.IsSuspect() {
		s.remember(trusted)
	}
	if r.Total < trusted.Total {
		s.Rises = 0
	}
	if step.To > step.From.Total {
		s.Rises++
	}
	// DeleteFunc moves the remaining levels to the front of the array, and zeroes the rest.
	_ = slices.DeleteFunc(s.Levels[:], func(l CounterReading) bool { return l.At > trusted.At || l.Total <= r.Total })
	if s.Levels[0].At == 0 || s.Rises >= maxRises {
		s.CounterMemory = CounterMemory{}
	}
	s.Last = r
	s.Suspects = 0
	s.Trusted = 0
}

// trusted returns the last reading that was not suspect, or the zero CounterReading if there is none.
func (s *CounterState) trusted() CounterReading {
	if !s.IsSuspect() {
		return s.Last
	}
	for _, l := range s.Levels {
		if l.At == s.Trusted {
			return l
		}
	}
	return CounterReading{}
}

// originOf chooses the earlier reading from which the meter's increase to the given total is measured. The
// candidates are the trusted reading and the suspect readings after it, except markers for an invalid value. It
// returns the highest candidate that does not exceed the total, or the zero CounterReading if there is none.
func (s *CounterState) originOf(total float64) (from CounterReading) {
	if s.Last.Total <= total && !IsMarker(s.Last.Total) {
		from = s.Last
	}
	for _, l := range s.Levels {
		if s.IsSuspect() && l.At != 0 && l.At >= s.Trusted && l.Total <= total && (from.At == 0 || l.Total > from.Total) {
			from = l
		}
	}
	return from
}

// regainedLevel returns the newest level, up to the time until, to which a rise of a meter's total jumps back.
// It returns the zero CounterReading if there is none. For a remembered level L, the distance d = L - from must be at
// least L/10, and the new total must lie in [L - d/10, L + d). For example, with L = 100, a rise from 0 to any
// total from 90 to below 200 qualifies.
func (m *CounterMemory) regainedLevel(from, to float64, until int64) CounterReading {
	for _, l := range m.Levels {
		way := l.Total - from
		if l.At != 0 && l.At <= until && way > 0 && way >= l.Total/10 && to >= l.Total-way/10 && to < l.Total+way {
			return l
		}
	}
	return CounterReading{}
}

// remember adds a level, unless it is a marker for an invalid value. To make room, it drops the oldest level
// other than the trusted reading.
func (m *CounterMemory) remember(level CounterReading) {
	if IsMarker(level.Total) {
		return
	}
	dropped := MaxLevels - 1
	if m.IsSuspect() && m.Levels[dropped].At == m.Trusted {
		dropped--
	}
	copy(m.Levels[1:], m.Levels[:dropped])
	m.Levels[0] = level
}

// IsSpike reports whether a rise of a meter's total is implausible, because it exceeds spikeFactor.
func IsSpike(from, to float64) bool { return to > spikeFactor*max(from, 1) }

// IsMarker reports whether a total is the largest signed or unsigned 32-bit integer, which devices send to mark
// an invalid value. The comparison tolerates a difference of 1, because a 32-bit float rounds those integers up.
func IsMarker(total float64) bool {
	return math.Abs(total-math.MaxUint32) <= 1 || math.Abs(total-math.MaxInt32) <= 1
}

// RollsOver reports whether a fall of a total is a rollover, which leads from the top tenth of the range up to
// rollover into the bottom tenth. It returns false if rollover is 0.
func RollsOver(from, to, rollover float64) bool {
	tenth := rollover / 10
	return rollover > 0 && from >= rollover-tenth && from <= rollover && to >= 0 && to <= tenth
}
