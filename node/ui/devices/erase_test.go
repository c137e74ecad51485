package devices

import (
	"fmt"
	"testing"

	"dormouse/codec/platform"
	"dormouse/node/api"
	"dormouse/node/service/erasure"
)

func TestAnErasureListsItsEffectsWithoutZeros(t *testing.T) {
	effect := erasure.EffectOf("The API's message.", api.ErasureCounts{Measurements: 20, DeadLetters: 1})
	effect.Counts[erasure.MisdatedCount] = 2
	plan := platform.Plan{Effects: []platform.Effect{effect}, Targets: []platform.Target{{Name: "old"}, {Name: "new"}}, TargetCount: 3}
	_, list := erasePage{}.WordPlan(plan)
	const want = "[{History of old, new, 1 more} {Measurements 20} {Dead letters 1} {Timeline All entries before that time} " +
		"{With later dates 2 of these measurements and events, which a fast clock has dated ahead} " +
		"{In archives The older readings, at the next run of each archive}]"
	if got := fmt.Sprint(list.Facts); got != want {
		t.Errorf("got %s, want %s", got, want)
	}
}
