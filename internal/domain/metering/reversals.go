package metering

// maxBackflow is the time for which a meter may run only backwards. It is less than that between weekly readings.
const maxBackflow = 6 * dayMillis

// reversal is a sequence of days on which a meter runs almost only backwards. Idle days do not interrupt it.
type reversal struct {
	first, end int // the range of its steps
	days       int // the number of days on which the meter has moved
	sum        float64
}

// findReversals returns the reversals, the number of other days on which the meter has moved, and the number of all
// days with backflow. It ignores the steps that are already in doubt.
func findReversals(steps []step) (reversals []reversal, forwardDays, backflowDays int) {
	end := 0
	continues := false
	for _, ofDay := range byDay(steps) {
		var forwards, backwards float64
		for i := range ofDay {
			if s := &ofDay[i]; !s.isDoubtful() {
				forwards += max(s.size, 0)
				backwards -= min(s.size, 0)
			}
		}
		end += len(ofDay)
		if backwards > 0 {
			backflowDays++
		}
		if backwards > dayFactor*forwards {
			if !continues {
				reversals = append(reversals, reversal{first: end - len(ofDay)})
				continues = true
			}
			r := &reversals[len(reversals)-1]
			r.end = end
			r.days++
			r.sum += backwards
		} else if forwards > 0 {
			forwardDays++
			continues = false
		}
	}
	return reversals, forwardDays, backflowDays
}

// doubtReversals flags the falls that last too long for backflow. They come from a meter that is installed the wrong
// way round, or that was replaced by a lower one between two distant readings.
func (m *Meter) doubtReversals() {
	reversals, forwardDays, backflowDays := findReversals(m.steps)
	for _, r := range reversals {
		steps := m.steps[r.first:r.end]
		lasts := steps[len(steps)-1].at-steps[0].start() > maxBackflow && r.sum > m.smallAmount()/dayFactor
		feedsIn := !m.scale.isVolume && backflowDays > r.days // solar power may exceed the consumption all summer
		if lasts && !feedsIn || forwardDays == 0 && r.days >= few {
			for i := range steps {
				if s := &steps[i]; s.size < 0 && !s.isDoubtful() {
					s.flags |= Implausible
				}
			}
		}
	}
}
