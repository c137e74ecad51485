package rollout

import (
	"fmt"
	"slices"
	"time"

	"dormouse/actors/campaign"
	"dormouse/actors/operations"
	"dormouse/internal/util/human"
)

// These constants define when a campaign may open its next wave. In the current wave, gatePercent percent of
// the devices must have a result, and gateProofs devices must have completed their monitoring period without
// failing.
const (
	gatePercent = 95
	gateProofs  = 3
)

// gate says whether a campaign may proceed from one wave to the next and, if not, what the campaign is
// waiting for.
type gate struct {
	passed bool
	person bool      // only an operator can open the next wave
	waits  string    // what the gate is waiting for; "" if it opens by itself now
	until  time.Time // the end of the soak time, if the gate is waiting for nothing else
}

// gateOf decides whether the campaign may proceed from the given open wave to the next wave. The decision
// does not wait for two kinds of devices: those that were unreachable before their update began, and silent
// devices that the stop rule has been told to ignore.
func (c *Course) gateOf(wave int, now time.Time) gate {
	w := c.Tally.Wave(wave)
	awaited := w.undecided() - w.Absent - w.SilentAside
	decided := w.Of[campaign.Succeeded] - w.Watched + w.Of[campaign.Failed]
	toCome := w.Open() - w.Absent + w.Watched
	proofs := min(gateProofs, w.Passed+toCome+w.Bad+w.Aside)
	soaked := c.Opened[wave].Add(time.Duration(c.Plan.Soak))
	all := c.Tally.All()
	underWay := all.Of[campaign.Asleep] + all.Of[campaign.Running] - all.Absent + all.Watched
	// A percentage wave in which no device needs the change passes without any successful device. A
	// small fleet has many such waves.
	needsProof := c.Plan.hasFilterWave(wave) || all.hasTried()
	switch lacking := ((awaited+decided)*gatePercent+99)/100 - decided; {
	case wave == 0 && c.Plan.Canary.Devices != nil && *c.Plan.Canary.Devices == 0:
		return gate{passed: true}
	case lacking > 0:
		return gate{waits: fmt.Sprintf("The next wave is waiting for the result of %s. A device counts as successful only after its monitoring period.", human.Count(lacking, "more device"))}
	case w.Passed < proofs && toCome > 0:
		return gate{waits: fmt.Sprintf("The next wave is waiting for %s to pass the monitoring period.", human.Count(proofs-w.Passed, "more device"))}
	case all.Passed == 0 && underWay > 0:
		return gate{waits: "The next wave is waiting for at least one device to pass the monitoring period."}
	case w.Passed < proofs, w.Passed == 0 && (wave == 0 || w.hasTried()), all.Passed == 0 && needsProof:
		return gate{person: true, waits: fmt.Sprintf("%s passed the monitoring period, which is not enough to continue automatically. Open the next wave manually.", human.Count(w.Passed, "device"))}
	case all.Passed == 0 && all.Unjoined == 0 && c.Plan.Targets.Dynamic:
		return gate{waits: "The next wave is waiting for new devices to match the campaign's targets."}
	case w.Passed > 0 && now.Before(soaked):
		return gate{until: soaked, waits: fmt.Sprintf("The wave's soak time lasts until %s, so the next wave cannot open earlier.", operations.FormatTime(soaked))}
	case wave == 0 && c.Plan.Canary.Gate != Auto, wave > 0 && c.Plan.Waves[wave-1].Gate == Manual:
		return gate{passed: true, person: true, waits: "The wave has passed. The next wave must be opened manually."}
	}
	return gate{passed: true}
}

// hasFilterWave reports whether the given wave or an earlier wave selects its devices by a filter rather
// than by a percentage.
func (p *Plan) hasFilterWave(wave int) bool {
	return slices.ContainsFunc(p.Waves[:wave], func(w Wave) bool { return w.Filter != "" })
}
