package devicechange

import (
	"fmt"
	"maps"
	"regexp"
	"slices"

	"dormouse/codec/platform"
	"dormouse/internal/util/human"
	"dormouse/node/api"
)

// maxNotices limits the notices of a plan that has several parts.
const maxNotices = 20

// shorten returns the effects and notices of a plan as a client sees them, without its long lists.
func shorten(p *api.Plan) api.Plan {
	shown := p.Show(api.PlanRequest{})
	for i := range shown.Effects {
		shown.Effects[i].Devices = slices.Clone(shown.Effects[i].Devices) // frees the whole list
	}
	return api.Plan{Effects: shown.Effects, Notices: shown.Notices}
}

// combine joins the shortened parts of a plan. The effects of one kind become one effect with the sums of their numbers.
func combine(parts []api.Plan) (whole api.Plan) {
	if len(parts) == 1 {
		return parts[0]
	}
	byCode := map[string][]platform.Effect{}
	for i, part := range parts {
		for _, effect := range part.Effects {
			byCode[effect.Code] = append(byCode[effect.Code], effect)
		}
		for _, notice := range part.Notices {
			whole.Notices = append(whole.Notices, fmt.Sprintf("In part %d of %d of the devices: %s", i+1, len(parts), notice))
		}
	}
	whole.Notices = limitNotices(whole.Notices)
	for _, code := range slices.Sorted(maps.Keys(byCode)) {
		whole.Effects = append(whole.Effects, sumOfAlike(byCode[code])...)
	}
	return whole
}

func limitNotices(notices []string) []string {
	if len(notices) > maxNotices {
		return append(notices[:maxNotices], "Further warnings have been omitted.")
	}
	return notices
}

// sumOfAlike adds up effects with the same code, and keeps apart those whose messages differ in more than numbers and plurals.
func sumOfAlike(effects []platform.Effect) (sums []platform.Effect) {
	byWording := map[string][]platform.Effect{}
	for _, e := range effects {
		wording := numbersAndPlurals.ReplaceAllString(e.Message, "")
		byWording[wording] = append(byWording[wording], e)
	}
	for _, wording := range slices.Sorted(maps.Keys(byWording)) {
		sums = append(sums, sumOf(byWording[wording]))
	}
	return sums
}

var numbersAndPlurals = regexp.MustCompile(`[0-9]+|s\b`)

func sumOf(effects []platform.Effect) platform.Effect {
	sum := effects[0]
	if len(effects) == 1 {
		return sum
	}
	sum.Counts = map[string]int64{}
	for _, e := range effects {
		for name, n := range e.Counts {
			sum.Counts[name] += n
		}
	}
	var totals []string
	for _, name := range slices.Sorted(maps.Keys(sum.Counts)) {
		totals = append(totals, fmt.Sprintf("%s (%d)", name, sum.Counts[name]))
	}
	sum.Message = fmt.Sprintf("The following applies to %d parts of the devices, and has the numbers of the first part. %s", len(effects), sum.Message)
	if len(totals) > 0 {
		sum.Message += " In total, it affects " + human.And(totals) + "."
	}
	return sum
}
