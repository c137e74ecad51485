package campaign

import (
	"slices"
	"strings"
	"testing"
)

func TestAlarmChoice(t *testing.T) {
	for choice, want := range map[AlarmChoice]string{
		"":                    "boot bootLoop heat none",
		"none":                "",
		"-*":                  "",
		"-Heat":               "boot bootLoop none",
		"boot":                "boot",
		"boot*":               "boot bootLoop",
		"boot*,heat -bootL*":  "boot heat",
		"-boot, -heat, -none": "bootLoop",
	} {
		counted := slices.DeleteFunc(strings.Fields("boot bootLoop heat none"), func(alarm string) bool { return !choice.Counts(alarm) })
		if got := strings.Join(counted, " "); got != want {
			t.Errorf("%q counts %q, want %q", choice, got, want)
		}
	}
	if got := AlarmChoice("a* b -ab").Sentence(); got != "A new major or critical alarm marks the device as failed if the alarm's type is a* or b, except ab." {
		t.Error(got)
	}
}
