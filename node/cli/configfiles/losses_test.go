package configfiles

import (
	"testing"

	"dormouse/node/api"
)

func TestTheFlagCoversOnlyTheLossesOfTheFirstPlan(t *testing.T) {
	removal := func(kindName, name, loss string) *change {
		return &change{stored: &item{kind: &kind{name: kindName, noun: kindName}, name: name, loss: loss}}
	}
	first := []*change{removal("decoders", "old", "payloads expire"), removal("decoders", "idle", ""), removal(api.ConfigGroups, "North", "")}
	accepted := acceptLosses(first, true)
	for c, want := range map[*change]bool{
		first[0]: true,
		removal("decoders", "idle", "payloads have arrived"):   false,
		removal(api.ConfigGroups, "North", "a rule was added"): false,
		removal(api.ConfigRetention, "new", "it is new"):       false,
	} {
		if accepted.covers(c) != want || acceptLosses(first, false).covers(c) {
			t.Errorf("the removal of the %s is covered: %t", c.item(), !want)
		}
	}
}
