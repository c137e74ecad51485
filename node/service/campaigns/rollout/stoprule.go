package rollout

import (
	"fmt"
	"math"

	"dormouse/internal/util/human"
)

// networkPercent is the percentage of network failures in a wave at which a campaign pauses. Such failures
// are counted separately from other failures, with this value in place of StopRule.Percent.
const networkPercent = 30

// PausesAt returns how many devices of a wave must fail or fall silent for the campaign to pause, or 0 if the
// rule never pauses. The argument installed is the number of devices in the wave that have succeeded. The
// result solves failed >= Least + Percent/100 * (installed + failed).
func (r StopRule) PausesAt(installed int64) int64 {
	if r.Percent >= 100 {
		return 0
	}
	const roundingError = 1e-9
	bad := (100*float64(r.Least) + r.Percent*float64(installed)) / (100 - r.Percent)
	return max(1, int64(math.Ceil(bad-roundingError)))
}

// pausesWaveAt returns how many devices of wave w must fail or fall silent for the campaign to pause. A wave
// in which all devices fail always pauses the campaign, so while that is still possible, the result is at
// most the number of those devices. The result is 0 if too few devices are left to reach the rule's
// threshold.
func (r StopRule) pausesWaveAt(w WaveTally) int64 {
	limit := r.PausesAt(w.installed())
	all := w.Bad + w.Watched + w.Open() - w.Absent
	if all > 0 && w.installed() <= w.Watched && (limit == 0 || all < limit) {
		return all
	}
	if limit > all+w.Absent {
		return 0
	}
	return limit
}

func (r StopRule) trips(bad, others int64) bool {
	limit := r.PausesAt(others)
	return limit > 0 && bad >= limit
}

// findPause applies the stop rule to each open wave and returns the pause that is required, or nil if
// the campaign may continue.
func (c *Course) findPause() *Pause {
	rule := c.Plan.Stop
	for wave := range c.Opened {
		w := c.Tally.Wave(wave)
		name := waveInSentence(wave)
		judged := w.Bad + w.installed()
		switch {
		case rule.trips(w.Bad, w.installed()):
			return &Pause{Kind: ByStopRule, Wave: wave, Reason: fmt.Sprintf("In %s, %d of the %s with a result so far failed or went silent.", name, w.Bad, human.Count(judged, "device"))}
		case StopRule{Percent: networkPercent, Least: rule.Least}.trips(w.Network, judged):
			return &Pause{Kind: ByNetwork, Wave: wave, Reason: fmt.Sprintf("In %s, %d of %s lost the connection during the download.", name, w.Network, human.Count(judged+w.Network, "device"))}
		case w.Bad+w.Network > 0 && w.installed() == 0 && w.Open() == w.Absent:
			return &Pause{Kind: ByStopRule, Wave: wave, Reason: fmt.Sprintf("In %s, no device succeeded, and %s failed or went silent.", name, human.Count(w.Bad+w.Network, "device"))}
		}
	}
	if p := c.findEarlyPause(); p != nil {
		return p
	}
	// The limit of unconfirmed installations grows as devices pass their monitoring period. If even
	// that growth cannot free a place, the campaign would wait forever.
	all := c.Tally.All()
	held := all.UnheardBad + all.failedInPlace()
	if all.Open() > 0 && held >= max(c.Plan.Limits.Unheard, (all.Passed+all.Watched)/10) {
		reason := fmt.Sprintf("%s failed or went silent, so the limit of unconfirmed installations (limits.unheard) prevents further devices from installing.", human.Count(held, "device"))
		return &Pause{Kind: ByUnheard, Wave: len(c.Opened) - 1, Reason: reason}
	}
	return nil
}

func waveInSentence(wave int) string {
	if wave == 0 {
		return "the canary"
	}
	return fmt.Sprintf("wave %d", wave)
}
