package rollout

import (
	"fmt"
	"slices"

	"dormouse/codec/ids"
	"dormouse/codec/platform"
	"dormouse/internal/util/human"
	"dormouse/node/api"
)

// ExcludeMost is the code of the consent to an exclusion that takes most of the remaining devices out of a campaign.
const ExcludeMost = "exclude-most-devices"

// ExclusionCount says how many devices an exclusion takes out of a campaign.
type ExclusionCount struct {
	Excluded     int64 `json:"excluded"`
	Remaining    int64 `json:"remaining"` // the devices that the campaign has not finished, before the exclusion
	IsIncomplete bool  `json:"-"`         // some devices could not be counted, or have not been selected yet

	Examples []ids.Object `json:"examples,omitempty"` // the excluded devices with the lowest IDs
	// Matching has all devices of the campaign that the filter matches, including those that the campaign has finished.
	Matching api.DeviceDigest `json:"matching"`
}

const maxExamples = 10

// Add adds the count of further devices.
func (n *ExclusionCount) Add(more ExclusionCount) {
	n.Excluded += more.Excluded
	n.Remaining += more.Remaining
	n.Matching.Merge(more.Matching)
	n.Examples = append(n.Examples, more.Examples...)
	slices.Sort(n.Examples)
	n.Examples = n.Examples[:min(len(n.Examples), maxExamples)]
}

// Plan describes the exclusion. Sparing a part of the devices is the usual response to failures, and needs no consent. A filter
// that takes out more than half of them, and more than one, is likely to be wider than was meant. The argument names lists the devices.
// The campaign finishes devices all the time, so the plan is bound to the matching devices in any state. If the count is
// incomplete, the caller must bind the plan.
func (n *ExclusionCount) Plan(names string) (plan api.Plan) {
	if !n.IsIncomplete {
		plan.Selected = &api.Selection{Devices: n.Matching, Shown: n.Excluded}
	}
	var warning string
	switch {
	case n.IsIncomplete:
		warning = "The campaign's devices cannot all be counted yet, so the exclusion may take most of them out for good."
	case n.Excluded > 1 && 2*n.Excluded > n.Remaining:
		warning = fmt.Sprintf("The campaign is left with %s to change, and an exclusion cannot be undone.", human.Count(n.Remaining-n.Excluded, "device"))
	}
	if n.Excluded > 0 {
		plan.Summary = fmt.Sprintf("The exclusion takes %d of %s out of the campaign for good: %s.", n.Excluded, human.Count(n.Remaining, "remaining device"), names)
	}
	if warning != "" {
		plan.Effects = []platform.Effect{{Code: ExcludeMost, Message: warning, Counts: map[string]int64{"devices": n.Excluded, "remaining": n.Remaining}}}
	}
	return plan
}
