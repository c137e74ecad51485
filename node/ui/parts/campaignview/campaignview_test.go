package campaignview

import (
	"strconv"
	"strings"
	"testing"

	"dormouse/node/service/campaigns/rollout"
)

func TestOneFailureInAMillionIsVisible(t *testing.T) {
	bar := ProgressBar(&rollout.Counts{Total: 1_000_000, Succeeded: 999_999, Failed: 1})
	percent := func(text string) float64 { f, _ := strconv.ParseFloat(strings.TrimSuffix(text, "%"), 64); return f }
	if len(bar) != 2 || percent(bar[1].Width) < 0.5 || percent(bar[1].X)+percent(bar[1].Width) > 100.01 {
		t.Errorf("%v", bar)
	}
}
