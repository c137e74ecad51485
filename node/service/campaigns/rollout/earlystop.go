package rollout

import (
	"fmt"
	"slices"

	"dormouse/internal/domain/search"
	"dormouse/internal/util/human"
)

// StopRule.Early adds two reasons for pausing a campaign to the stop rule, which otherwise evaluates
// each wave separately. The campaign also pauses if the bad (failed or silent) devices of all waves
// together reach the limit, or if the bad devices share hardware on which the change hardly ever
// succeeds.

// failuresPerSuccess is the ratio at which a campaign's change is considered broken on one kind of hardware.
// That hardware must have at least this many failed or silent devices for each successful device.
const failuresPerSuccess = 4

// leastSuccessSample is the minimum number of a campaign's successful devices whose hardware
// [FailingHardware] must know before it draws conclusions about all successful devices. A smaller sample is
// accepted only if it includes them all.
const leastSuccessSample = 16

// NeedsHardwareSample reports whether the caller must sample the hardware of the campaign's devices and call
// [FailingHardware] again. That is the case if the new device counts in the argument next differ from the
// stored counts in a way that could change the result. It always returns false unless the plan sets
// [StopRule.Early].
func (c *Course) NeedsHardwareSample(next *Tally) bool {
	before := c.Tally.All()
	now := next.All()
	firstSuccesses := now.installed() != before.installed() && before.installed() < 4*leastSuccessSample
	return c.Plan.Stop.Early && (now.Bad != before.Bad || now.Bad >= leastSharing && firstSuccesses)
}

// FailingHardware looks for a model or hardware revision on which a campaign's change fails, and returns nil
// if it finds none. Hardware qualifies if most of the failed or silent devices have it, and if hardly any
// device with it has succeeded although other devices have. The argument t holds the campaign's device
// counts. The arguments bad and succeeded are samples of the failed or silent devices and of the successful
// devices.
func FailingHardware(t *Tally, bad, succeeded []Traits) *Shared {
	all := t.All()
	if len(succeeded) == 0 || int64(len(succeeded)) < min(all.installed(), leastSuccessSample) {
		return nil
	}
	for _, suspect := range commonestHardware(bad) {
		failures := suspect.countIn(bad)
		successes := suspect.countIn(succeeded)
		failureShare := float64(failures) / float64(len(bad))
		successShare := float64(successes) / float64(len(succeeded))
		// The two samples cover different fractions of their populations, so each share is scaled to
		// its own total before the comparison.
		hardlyAny := failuresPerSuccess*successShare*float64(all.installed()) <= failureShare*float64(all.Bad)
		if failures >= leastSharing && failureShare >= mostShare && hardlyAny && failureShare > timesMore*successShare {
			return suspect.asSharedTrait(failures, int64(len(bad)))
		}
	}
	return nil
}

// hardware selects devices by model, by one hardware revision of a model, or by a revision of any
// model. An empty field matches every device.
type hardware struct{ model, revision string }

// commonestHardware returns up to two hardware selectors: one for the most common model among the devices,
// and one for the most common hardware revision. A selector is omitted if no device has reported that
// property. The revision's selector also names the model if all devices with that revision are of the same
// model.
func commonestHardware(devices []Traits) (list []hardware) {
	modelOf := func(t *Traits) string { return t.Hardware }
	if model, count := commonest(devices, modelOf); count > 0 {
		list = append(list, hardware{model: model})
	}
	revision, count := commonest(devices, func(t *Traits) string { return t.Revision })
	if count == 0 {
		return list
	}
	having := slices.DeleteFunc(slices.Clone(devices), func(t Traits) bool { return t.Revision != revision })
	model, ofModel := commonest(having, modelOf)
	if ofModel < count { // the revision is not confined to one model
		model = ""
	}
	return append(list, hardware{model, revision})
}

// countIn returns the number of devices that have this hardware.
func (h hardware) countIn(devices []Traits) (n int64) {
	for _, t := range devices {
		if (h.model == "" || t.Hardware == h.model) && (h.revision == "" || t.Revision == h.revision) {
			n++
		}
	}
	return n
}

// asSharedTrait converts the hardware selector to its API representation, which includes a search filter for that
// hardware. The last argument is the size of a sample of devices, and count is how many of them have the
// hardware.
func (h hardware) asSharedTrait(count, of int64) *Shared {
	model := "hw:" + search.Quote(h.model)
	revision := "hwrev:" + search.Quote(h.revision)
	switch {
	case h.revision == "":
		return &Shared{Word: "hw", Value: h.model, Filter: model, Count: count, Of: of}
	case h.model != "":
		revision = model + " " + revision
	}
	return &Shared{Word: "hwrev", Value: h.revision, Filter: revision, Count: count, Of: of}
}

// findEarlyPause applies the option [StopRule.Early], which pauses a campaign if the change fails on one kind
// of hardware or if all waves together have too many failures. It returns the required pause, or nil if the
// campaign may continue. It also returns nil if no device is left that a pause could protect.
func (c *Course) findEarlyPause() *Pause {
	all := c.Tally.All()
	rule := c.Plan.Stop
	if !rule.Early || len(c.Opened) == 0 || all.Open() == 0 && !c.Plan.Targets.Dynamic {
		return nil
	}
	p := &Pause{Kind: ByStopRule, Wave: len(c.Opened) - 1}
	switch s := c.FailingHardware; {
	case s != nil && all.Bad >= leastSharing:
		p.Shared = s
		p.Reason = fmt.Sprintf("%d of %s that failed or went silent match the filter %s, and almost no device with that hardware succeeded. "+
			"To continue without that hardware, exclude it and resume the campaign.",
			s.Count, human.Count(s.Of, "device"), s.Filter)
	case rule.trips(all.Bad, all.installed()):
		p.Reason = fmt.Sprintf("Across all open waves, %d of the %s with a result so far failed or went silent.", all.Bad, human.Count(all.Bad+all.installed(), "device"))
	default:
		return nil
	}
	return p
}

// pausesAt returns how many devices of the wave w must fail or fall silent for the campaign to pause, or 0 if
// the wave has too few devices left to reach that number. If [StopRule.Early] is set, the failure limit also
// applies to all waves together, so failures in other waves lower the result.
func (c *Course) pausesAt(w WaveTally) int64 {
	rule := c.Plan.Stop
	all := c.Tally.All()
	alone := rule.pausesWaveAt(w)
	limit := rule.PausesAt(all.installed())
	together := max(limit-(all.Bad-w.Bad), 1)
	if !rule.Early || limit == 0 || together > w.Bad+w.Watched+w.Open() || alone > 0 && alone < together {
		return alone
	}
	return together
}
