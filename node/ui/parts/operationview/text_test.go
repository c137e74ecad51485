package operationview

import (
	"testing"
	"time"

	"dormouse/codec/platform"
	"dormouse/node/ui/web/words"
)

func TestTextStyle(t *testing.T) {
	noon := time.Date(2026, 3, 1, 12, 0, 0, 0, time.UTC)
	clock := words.Clock{Now: noon, Zone: time.FixedZone("", 3600)}
	parts := []platform.TextPart{
		{Text: "runs", Past: "ran"}, {Text: " "}, {Text: "fwA", Setting: "fwA"},
		{Text: " at "}, {Text: "noon", Time: noon},
	}
	for _, c := range []struct {
		style TextStyle
		parts []platform.TextPart
		want  string
	}{
		{TextStyle{Clock: clock}, nil, "unchanged"},
		{TextStyle{Clock: clock}, parts, "runs fwA at 13:00"},
		{TextStyle{clock, map[string]string{"fwA": "A"}, true}, parts, "ran “A” at 13:00"},
	} {
		if got := c.style.Format("unchanged", c.parts); got != c.want {
			t.Errorf("got %q, want %q", got, c.want)
		}
	}
}
