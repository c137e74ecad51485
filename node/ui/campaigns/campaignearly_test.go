package campaigns

import (
	"maps"
	"testing"
	"time"

	"dormouse/node/service/campaigns/rollout"
	"dormouse/node/ui/web/words"
)

func TestFormSendsTheEarlyStopAsItIsShown(t *testing.T) {
	plan := rollout.DefaultPlan()
	shown := planTexts(plan, time.UTC)
	for _, c := range []struct{ field, text, want string }{
		{"stop.least", "3", `{}`},
		{"stop.least", "9", `{"stop":{"least":9}}`},
		{"stop.early", "", `{"stop":{"early":false}}`},
	} {
		typed := maps.Clone(shown)
		typed.Set(c.field, c.text)
		if body, err := changesOf(plan, shown, typed, time.UTC); err != nil || words.EncodeJSON(body) != c.want {
			t.Errorf("%s = %q gives %s (%v), want %s", c.field, c.text, words.EncodeJSON(body), err, c.want)
		}
	}
}

func TestMainButtonOfACampaign(t *testing.T) {
	hardware := &rollout.Shared{Word: "hw", Value: "C", Filter: "hw:C", Count: 2, Of: 2}
	for want, c := range map[string]rollout.Campaign{
		"Open wave 2":               {State: rollout.Running, NextWave: 1, OpensWave: 2, WaitsForPerson: true},
		"Resume without hardware C": {State: rollout.Paused, Pause: &rollout.Pause{Kind: rollout.ByStopRule, Shared: hardware}},
	} {
		if buttons := campaignButtons(&c, time.Time{}); buttons[len(buttons)-1].Label != want {
			t.Errorf("the buttons are %+v, want %s", buttons, want)
		}
	}
}
