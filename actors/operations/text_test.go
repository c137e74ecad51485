package operations

import (
	"slices"
	"testing"
	"time"

	"dormouse/codec/platform"
)

func TestSplitRecoversFormattedTimes(t *testing.T) {
	at := time.Date(2026, 3, 1, 13, 30, 0, 0, time.UTC)
	written := FormatTime(at.Add(59 * time.Second).In(time.FixedZone("", 3600)))
	moment := platform.TextPart{Text: "2026-03-01 13:30 UTC", Time: at}
	for sentence, want := range map[string][]platform.TextPart{
		"":                         nil,
		"No time.":                 {{Text: "No time."}},
		"Since " + written + ".":   {{Text: "Since "}, moment, {Text: "."}},
		written + " to " + written: {moment, {Text: " to "}, moment},
		"2026-13-01 13:30 UTC":     {{Text: "2026-13-01 13:30 UTC"}},
		"At 2026-03-01T13:30:00Z.": {{Text: "At 2026-03-01T13:30:00Z."}},
	} {
		if got := SplitTimes(sentence); !slices.Equal(got, want) {
			t.Errorf("%q: got %+v, want %+v", sentence, got, want)
		}
	}
}
