package rollout

import (
	"maps"
	"slices"

	"dormouse/internal/domain/search"
)

// traitWords lists the device properties (the fields of Traits) that may explain a campaign's failures, each
// with its keyword in search filters. If two properties explain the failures equally well, the first in this
// list is reported.
var traitWords = []struct {
	word     string
	hardware bool
	of       func(*Traits) string
}{
	{"hw", true, func(t *Traits) string { return t.Hardware }},
	{"hwrev", true, func(t *Traits) string { return t.Revision }},
	{"type", false, func(t *Traits) string { return t.Type }},
	{"fw", false, func(t *Traits) string { return t.Firmware }},
	{"cell", false, func(t *Traits) string { return t.Cell }},
}

// These thresholds decide whether a trait, such as a hardware model, explains the failures in a campaign.
// Three conditions must hold:
//
//   - At least leastSharing of the failed or silent devices have the trait.
//   - The fraction of failed or silent devices that have the trait is at least mostShare.
//   - That fraction is more than timesMore times the fraction among the other devices.
//
// Package internal/domain/triage cannot be used instead, because it needs ten devices in each group, and a canary is
// too small for that.
const (
	leastSharing = 2
	mostShare    = 0.6
	timesMore    = 2
)

// SharedTrait looks for a device property, such as the hardware model, that explains a campaign's failures.
// It returns a property that most of the failed or silent devices (the argument bad) have and most other
// devices lack, or nil if there is none. Hardware properties are preferred. Another property wins only if it
// covers more of the failing devices and also separates the two groups better.
func SharedTrait(bad, others []Traits) *Shared {
	if len(others) == 0 {
		return nil
	}
	var best *Shared
	var bestLead float64
	var bestIsHardware bool
	for _, trait := range traitWords {
		value, count := commonest(bad, trait.of)
		share := float64(count) / float64(len(bad))
		otherShare := float64(countValues(others, trait.of)[value]) / float64(len(others))
		if count < leastSharing || share < mostShare || share <= timesMore*otherShare {
			continue
		}
		if share-otherShare <= bestLead || bestIsHardware && !trait.hardware && count <= best.Count {
			continue
		}
		best = &Shared{Word: trait.word, Value: value, Filter: trait.word + ":" + search.Quote(value), Count: count, Of: int64(len(bad))}
		bestLead = share - otherShare
		bestIsHardware = trait.hardware
	}
	if best != nil && best.Word == "hwrev" { // other models may have a revision with the same name
		having := slices.DeleteFunc(slices.Clone(bad), func(t Traits) bool { return t.Revision != best.Value })
		if model, count := commonest(having, traitWords[0].of); count == best.Count {
			best.Filter = "hw:" + search.Quote(model) + " " + best.Filter
		}
	}
	return best
}

// countValues counts how many devices have each value of one property, such as the hardware model. The
// function argument "of" extracts that property. Devices whose value is unknown are not counted.
func countValues(devices []Traits, of func(*Traits) string) map[string]int64 {
	counts := map[string]int64{}
	for i := range devices {
		counts[of(&devices[i])]++
	}
	delete(counts, "")
	return counts
}

func commonest(devices []Traits, of func(*Traits) string) (value string, count int64) {
	counts := countValues(devices, of)
	for _, v := range slices.Sorted(maps.Keys(counts)) {
		if counts[v] > count {
			value = v
			count = counts[v]
		}
	}
	return value, count
}
