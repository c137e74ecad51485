package campaignview

import (
	"cmp"
	"fmt"
	"slices"
	"strconv"
	"strings"
	"time"

	"dormouse/actors/campaign"
	"dormouse/internal/util/human"
	"dormouse/node/service/campaigns/rollout"
	"dormouse/node/ui/web"
	"dormouse/node/ui/web/words"
	"dormouse/node/view"
)

// needsPerson reports whether a campaign cannot continue until a user acts.
func needsPerson(c *rollout.Campaign) bool {
	return c.State == rollout.Paused || c.State == rollout.Running && c.WaitsForPerson
}

// StateLook returns the icon, colour and label for the state of a campaign.
func StateLook(c *rollout.Campaign) web.Look {
	switch {
	case c.State == rollout.Draft:
		return web.Look{Icon: "s-never", Kind: "idle", Word: "Draft"}
	case c.State == rollout.Scheduled:
		return web.Look{Icon: "s-wait", Kind: "sleep", Word: "Scheduled"}
	case c.State == rollout.Paused:
		return web.Look{Icon: "s-late", Kind: "late", Word: "Paused"}
	case needsPerson(c):
		return web.Look{Icon: "s-held", Kind: "late", Word: "Waiting for you"}
	case c.State == rollout.Running:
		return web.Look{Icon: "s-sent", Kind: "ok", Word: "Running"}
	case c.State == rollout.Stopping:
		return web.Look{Icon: "s-left", Kind: "idle", Word: "Stopping"}
	case c.Outcome == rollout.Completed && c.Counts.Failed > 0:
		return web.Look{Icon: "s-unknown", Kind: "late", Word: "Done, with failures"}
	case c.Outcome == rollout.Completed:
		return web.Look{Icon: "s-done", Kind: "ok", Word: "Done"}
	case c.Outcome == rollout.Broken:
		return web.Look{Icon: "s-failed", Kind: "bad", Word: "Failed"}
	}
	return web.Look{Icon: "s-left", Kind: "idle", Word: "Stopped"}
}

// Headline returns one line that describes the state of a campaign and the reason for that state.
func Headline(v *web.Visit, c *rollout.Campaign) string {
	switch {
	case c.State == rollout.Draft:
		return c.Name + " is a draft"
	case c.State == rollout.Paused && c.Pause != nil:
		return pauseHeadline(c, v.ShortActor(c.Pause.By))
	case c.State == rollout.Scheduled && c.Start.After(v.Clock.Now):
		return c.Name + " starts " + v.Clock.Stamp(c.Start)
	case c.State == rollout.Stopping:
		return c.Name + " is stopping: " + summarizeCampaign(c)
	case c.Outcome == rollout.Completed:
		return c.Name + " is done: " + summarizeCampaign(c)
	case c.Outcome == rollout.OutOfTime:
		return c.Name + " reached its end time before finishing: " + summarizeCampaign(c)
	case c.Outcome == rollout.Broken:
		return c.Name + " could not look up its devices"
	case c.Outcome == rollout.Stopped:
		return c.Name + " was stopped: " + summarizeCampaign(c)
	case c.Selecting || c.State == rollout.Scheduled:
		return c.Name + " is looking up its devices"
	case needsPerson(c):
		return c.Name + " is waiting for you to open " + WaveName(c.WaveToOpen())
	}
	return c.Name + " is running: " + summarizeCampaign(c)
}

// pauseHeadline returns the headline of a paused campaign. If a user paused it, person is that user's name.
func pauseHeadline(c *rollout.Campaign, person string) string {
	prefix := c.Name + " paused automatically: "
	switch c.Pause.Kind {
	case rollout.ByPerson:
		return c.Name + " was paused by " + person
	case rollout.ByRestore:
		return c.Name + " is paused, because a backup was restored"
	case rollout.ByNetwork:
		return prefix + "too many downloads were interrupted in " + WaveName(c.Pause.Wave)
	case rollout.ByGroup:
		return prefix + "one of its device groups no longer exists"
	case rollout.ByUnheard:
		return prefix + "too many devices have not sent a message since installing"
	}
	if cause := SuspectCause(c); cause != nil {
		return prefix + WaveName(c.Pause.Wave) + " is failing on " + view.TraitName(cause.Shared)
	}
	return prefix + "too many devices failed in " + WaveName(c.Pause.Wave)
}

// Detail returns the text below a campaign's headline. It uses the API's text only where that neither
// repeats the headline nor contains a time in UTC.
func Detail(c *rollout.Campaign, clock words.Clock) string {
	switch cause := SuspectCause(c); {
	case c.State == rollout.Paused && c.Pause != nil && c.Pause.Kind == rollout.ByStopRule && cause != nil:
		return fmt.Sprintf("%s (%s). %s While the campaign is paused, no device is told to install.", cause.Text,
			words.Count(cause.Count, "device"), view.DescribeShared(cause))
	case c.State == rollout.Paused && c.Pause != nil:
		return cmp.Or(c.Pause.Reason, "No device is told to install until someone resumes the campaign.")
	case c.State == rollout.Draft || c.State == rollout.Scheduled:
		return "The campaign will send " + view.DescribePlanChange(&c.Plan) +
			". No device is changed until the campaign starts."
	case c.State == rollout.Ended && c.Outcome != rollout.Broken:
		return "The campaign sent " + view.DescribePlanChange(&c.Plan) + ", and ended " + clock.Stamp(c.Ended) + "."
	case needsPerson(c) && c.NextWave > 0 && c.NextWave <= len(c.Progress) &&
		c.Progress[c.NextWave-1].State == rollout.WavePassed:
		return "The campaign can continue, because " + WaveName(c.NextWave-1) + " has passed: " +
			summarizeCounts(&c.Progress[c.NextWave-1].Counts, c.Kind) + "."
	}
	for i := range c.Progress {
		if wave := &c.Progress[i]; c.State == rollout.Running && !wave.SoakUntil.IsZero() {
			return describeSoaking(c, wave, clock)
		}
	}
	return c.Text
}

// describeSoaking describes a running campaign whose next wave is waiting for the soak time of the given
// wave. It says the same as the API's text, but with the time in the user's zone.
func describeSoaking(c *rollout.Campaign, wave *rollout.WaveProgress, clock words.Clock) string {
	name := wave.Name
	if wave.Wave == 0 {
		name = "The canary"
	}
	text := name + " is open. " + DescribeGate(wave, clock)
	if c.BlockingInstalls > 0 {
		text += fmt.Sprintf(" No more devices will install until one of the %d devices "+
			"with an unconfirmed installation reports back.", c.BlockingInstalls)
	}
	if c.Held != "" {
		text += " Some devices cannot start yet and remain in the state planned. " + c.Held
	}
	return text
}

// DescribeGate says what must still happen in a wave before the next wave opens, or returns "".
func DescribeGate(wave *rollout.WaveProgress, clock words.Clock) string {
	if wave.SoakUntil.IsZero() {
		return wave.Waits
	}
	return "The wave's soak time lasts until " + clock.Stamp(wave.SoakUntil) + ", so the next wave cannot open earlier."
}

// SuspectCause returns the failure cause whose shared trait, such as a hardware version, the user should
// consider excluding from the campaign. This is the most common cause that is marked as Bad and that no
// exclusion covers yet. If the devices with that cause share no trait, the result is nil, because excluding
// the trait of a rarer cause would not help. If failures on one kind of hardware have paused the campaign,
// that hardware takes precedence, because its devices may fail for several different causes.
func SuspectCause(c *rollout.Campaign) *rollout.CauseCount {
	if p := c.Pause; p != nil && p.Shared != nil && !slices.Contains(c.Exclusions, p.Shared.Filter) {
		return &rollout.CauseCount{Count: p.Shared.Of, Bad: true, Text: "Failed or went silent", Shared: p.Shared}
	}
	for i, cause := range c.Causes {
		switch {
		case !cause.Bad, cause.Shared != nil && slices.Contains(c.Exclusions, cause.Shared.Filter):
		case cause.Shared != nil:
			return &c.Causes[i]
		default:
			return nil
		}
	}
	return nil
}

// WaveName returns the name of a wave for use inside a sentence, such as "the canary" or "wave 2".
func WaveName(wave int) string {
	if wave == 0 {
		return "the canary"
	}
	return "wave " + strconv.Itoa(wave)
}

// SuccessWord returns the label for devices on which a campaign of the given kind has succeeded.
func SuccessWord(kind campaign.Kind) string {
	if kind == campaign.Firmware {
		return "Updated"
	}
	return "Succeeded"
}

// summarizeCampaign summarizes the device counts of a campaign, as in "8 of 10 devices updated, 2 failed".
func summarizeCampaign(c *rollout.Campaign) string { return summarizeCounts(&c.Counts, c.Kind) }

func summarizeCounts(n *rollout.Counts, kind campaign.Kind) string {
	if n.Total == 0 {
		return "no devices"
	}
	text := words.Number(n.Succeeded) + " of " + words.Count(n.Total, "device") + " " +
		strings.ToLower(SuccessWord(kind))
	for _, g := range CountGroups {
		if count := g.Count(n); count > 0 && g.InSum {
			text += ", " + words.Number(count) + " " + strings.ToLower(g.Word)
		}
	}
	return text
}

// DescribeWave says which devices belong to a wave other than the canary.
func DescribeWave(w rollout.Wave) string {
	switch {
	case w.Filter != "":
		return w.Filter
	case w.Percent >= 100:
		return "the rest"
	}
	return "up to " + words.FormatPercent(w.Percent)
}

// DescribeWaves says which waves a plan has, and when each of them opens.
func DescribeWaves(p *rollout.Plan) string {
	parts := []string{"Canary of 1\u00a0% (3 to 50 devices)"}
	if size := p.Canary.Devices; size != nil && *size == 0 {
		parts[0] = "No canary"
	} else if size != nil {
		parts[0] = "Canary of " + words.Count(int64(*size), "device")
	}
	for _, w := range p.Waves {
		parts = append(parts, DescribeWave(w))
	}
	text := strings.Join(parts, ", then ") + "."
	if size := p.Canary.Devices; p.Canary.Gate == rollout.Manual && (size == nil || *size > 0) {
		text += " Wave 1 must be opened manually."
	}
	for i, w := range p.Waves {
		if w.Gate == rollout.Manual && i+1 < len(p.Waves) {
			text += " You must open " + WaveName(i+2) + " manually."
		}
	}
	if p.Soak > 0 {
		text += " Waves open at least " + human.Duration(time.Duration(p.Soak)) + " apart."
	}
	return text
}
