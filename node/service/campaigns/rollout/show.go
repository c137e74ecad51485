package rollout

import (
	"cmp"
	"fmt"
	"maps"
	"slices"
	"strings"
	"time"

	"dormouse/actors/campaign"
	"dormouse/actors/operations"
	"dormouse/internal/util/human"
)

// Show returns the API representation of the campaign. It leaves out fields such as the ID and the creator,
// which are stored in the bulk operation record that contains the campaign.
func (c *Course) Show(now time.Time) Campaign {
	v := Campaign{
		State: c.State, Kind: c.Plan.Kind(), Plan: c.Plan, Counts: c.Tally.All().Counts(), Progress: []WaveProgress{},
		NextWave: c.NextWave(), Selecting: !c.Started.IsZero() && !c.Counted,
		Causes: append(c.causes(c.Tally.Bad, true), c.causes(c.Tally.TakenOut, false)...),
		Pause:  c.Pause, Exclusions: c.Exclusions, Outcome: c.Outcome, Started: c.Started, Ended: c.Ended,
	}
	if len(c.Opened) > 0 || c.Counted && !c.Started.IsZero() {
		for wave := range len(c.Plan.Waves) + 1 {
			v.Progress = append(v.Progress, c.showWave(wave, now))
		}
	}
	if v.NextWave > 0 && c.State == Running {
		v.WaitsForPerson = c.gateOf(v.NextWave-1, now).person
		if wave := c.WaveToOpen(now); wave != v.NextWave {
			v.OpensWave = wave
		}
	}
	if c.State == Running {
		v.Held = c.Held
		if limit, taken := c.Tally.Places(c.Plan.Limits); taken >= limit {
			v.BlockingInstalls = taken
		}
	}
	v.Text = c.describe(&v)
	return v
}

// showWave returns the API representation of one wave of the campaign, including what must still happen
// before the next wave can open.
func (c *Course) showWave(wave int, now time.Time) WaveProgress {
	w := c.Tally.Wave(wave)
	p := WaveProgress{
		Wave: wave, Name: "Canary", State: WaveClosed, Counts: w.Counts(),
		Bad: w.Bad, Judged: w.Bad + w.installed(), PausesAt: c.pausesAt(w),
	}
	if wave > 0 {
		p.Name = fmt.Sprintf("Wave %d", wave)
	}
	if wave >= len(c.Opened) {
		return p
	}
	g := c.gateOf(wave, now)
	p.State = WaveOpen
	p.Opened = c.Opened[wave]
	pausedHere := c.Plan.Stop.Early && c.Pause != nil && c.Pause.Kind == ByStopRule && c.Pause.Wave == wave
	if g.passed && pausedHere {
		g = gate{waits: "The stop rule has paused the campaign in this wave, so the next wave cannot open."}
	}
	if g.passed || wave < len(c.Opened)-1 || c.Outcome == Completed {
		p.State = WavePassed
	}
	if wave+1 == c.NextWave() {
		p.Waits = g.waits
		p.SoakUntil = g.until
	}
	return p
}

// causes converts a campaign's device counts by cause into a list for the API, with the most common cause
// first. The argument bad is true if the counts are of failed and silent devices, and false if they are of
// skipped, cancelled and removed devices.
func (c *Course) causes(counts map[campaign.Cause]int64, bad bool) []CauseCount {
	list := []CauseCount{}
	for _, cause := range slices.Sorted(maps.Keys(counts)) {
		entry := CauseCount{Cause: string(cause), Count: counts[cause], Bad: bad}
		entry.Text, entry.Advice = cause.Text()
		if bad {
			entry.Shared = c.Shared[cause]
		}
		list = append(list, entry)
	}
	slices.SortStableFunc(list, func(a, b CauseCount) int { return cmp.Compare(b.Count, a.Count) })
	return list
}

// namedCauses is the maximum number of failure causes that the reason for a pause lists.
const namedCauses = 3

// commonestCauses returns sentences that describe the most common failure causes, for appending to the
// reason for a pause. Each sentence starts with a space.
func (c *Course) commonestCauses() string {
	var text strings.Builder
	if c.Tally.All().Aside > 0 {
		text.WriteString(" The following causes include devices that the stop rule now ignores, such as failures from before a resume.")
	}
	list := c.causes(c.Tally.Bad, true)
	for _, cause := range list[:min(len(list), namedCauses)] {
		fmt.Fprintf(&text, " %s: %s", cause.Text, human.Count(cause.Count, "device"))
		if s := cause.Shared; s != nil {
			fmt.Fprintf(&text, "; %d of the %d devices examined match %s", s.Count, s.Of, s.Filter)
		}
		text.WriteString(".")
	}
	return text.String()
}

// describe returns the sentences for Campaign.Text, which summarize the campaign's state and what it is
// waiting for.
func (c *Course) describe(v *Campaign) string {
	n := &v.Counts
	result := fmt.Sprintf("%d of %s succeeded, and %d failed.", n.Succeeded, human.Count(n.Total, "device"), n.Failed)
	switch c.State {
	case Draft:
		return "The campaign is a draft. No device is changed until you start the campaign."
	case Scheduled:
		return "The campaign starts at " + operations.FormatTime(c.Plan.Start) + "."
	case Paused:
		return DescribePause(c.Pause)
	case Stopping:
		return "The campaign is stopping. Devices that were already told to install continue until they have a result."
	case Ended:
		return map[Outcome]string{
			Completed: "Done. " + result, Stopped: "Stopped. " + result, OutOfTime: "The campaign stopped because it reached its end time. " + result,
			Broken: "The campaign could not select its devices. " + c.Failure,
		}[c.Outcome]
	}
	if len(c.Opened) == 0 {
		return "The campaign is selecting its devices."
	}
	wave := &v.Progress[len(c.Opened)-1]
	text := fmt.Sprintf("%s is open. %s", wave.Name, wave.Waits)
	if v.NextWave == 0 {
		text = "All waves are open. " + result
	} else if wave.Wave == 0 {
		text = "The canary is open. " + wave.Waits
	}
	if limit, taken := c.Tally.Places(c.Plan.Limits); taken >= limit {
		text += fmt.Sprintf(" No more devices will install until one of the %d devices with an unconfirmed installation reports back.", taken)
	}
	if c.Held != "" {
		text += " Some devices cannot start yet and remain in the state planned. " + c.Held
	}
	return strings.Join(strings.Fields(text), " ")
}

// DescribePause returns a text for users that says who or what paused the campaign, and why.
func DescribePause(p *Pause) string {
	switch p.Kind {
	case ByPerson:
		return strings.TrimSpace(fmt.Sprintf("Paused by %s. %s", cmp.Or(p.By, "a user"), p.Reason))
	case ByRestore:
		return "Paused because a backup was restored. " + p.Reason
	}
	return "The campaign was paused automatically. " + p.Reason
}
