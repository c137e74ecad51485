package rollout

import (
	"fmt"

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
}

// Plan describes the exclusion. Sparing a part of the devices is the usual response to failures, and needs no consent. A filter
// that takes out more than half of them, and more than one, is likely to be wider than was meant.
func (n ExclusionCount) Plan() (plan api.Plan) {
	var warning string
	switch {
	case n.IsIncomplete:
		warning = "The campaign's devices cannot all be counted yet, so the exclusion may take most of them out for good."
	case n.Excluded > 1 && 2*n.Excluded > n.Remaining:
		warning = fmt.Sprintf("The campaign is left with %s to change, and an exclusion cannot be undone.", human.Count(n.Remaining-n.Excluded, "device"))
	}
	if !n.IsIncomplete {
		plan.Selected = &n.Excluded
	}
	if n.Excluded > 0 {
		plan.Summary = fmt.Sprintf("The exclusion takes %d of %s out of the campaign for good.", n.Excluded, human.Count(n.Remaining, "remaining device"))
	}
	if warning != "" {
		plan.Effects = []platform.Effect{{Code: ExcludeMost, Message: warning, Counts: map[string]int64{"devices": n.Excluded, "remaining": n.Remaining}}}
	}
	return plan
}
