package rollout

import (
	"cmp"
	"testing"
	"time"

	"dormouse/codec/format"
	"dormouse/internal/domain/search"
)

func TestCampaignDecidesOnUnknownFactsAtTheTurn(t *testing.T) {
	for name, course := range map[string]Course{
		"targets":   {Plan: Plan{Targets: Targets{Filter: "-hw:M200"}}},
		"requires":  {Plan: Plan{Requires: "-hw:M200"}},
		"exclusion": {Exclusions: []string{"hw:M200"}},
	} {
		for _, c := range []struct {
			model           string
			level           format.Level
			includeUnknown  bool
			isSkippedAtTurn bool
		}{
			{"", format.Ninth, false, true}, {"", format.Ninth, true, false}, {"", format.Eighth, false, false},
			{"M100", format.Ninth, false, false}, {"M200", format.Ninth, false, true}, {"M200", format.Ninth, true, true},
		} {
			course.Plan.IncludeUnknown = c.includeUnknown
			d := &search.Device{Hardware: c.model}
			f := Facts{LwM2M: true, Unread: c.model == ""}
			for _, s := range course.Searches(c.level) {
				f.Misses = append(f.Misses, s.FirstMiss(d, nil, time.Time{}))
				f.Doubt = cmp.Or(f.Doubt, s.FirstDoubt(d, nil, time.Time{}))
			}
			if early := course.Plan.ExpectedDismissal(&f, course.Exclusions); f.Unread && early != nil {
				t.Errorf("%s, %+v: the device is skipped before its turn: %s", name, c, early.Reason)
			}
			if got := course.Plan.DismissalAtTurn(f, course.Exclusions); (got != nil) != c.isSkippedAtTurn {
				t.Errorf("%s, %+v: the dismissal is %+v", name, c, got)
			}
		}
	}
}
