package cli

import (
	"fmt"
	"strings"
	"testing"
)

func TestATimeFlagMustNameOneInstant(t *testing.T) {
	zone, err := parseZoneFlag("Europe/Berlin")
	if err != nil {
		t.Fatal(err)
	}
	for value, want := range map[string]string{
		"2026-10-25T02:30":       "--at 2026-10-25T02:30 occurs twice",
		"2026-03-29 02:30":       "--at 2026-03-29 02:30 does not exist",
		"2026-10-25T02:30+01:00": "01:30:00 +0000 UTC <nil>",
		"2026-10-25T03:30":       "02:30:00 +0000 UTC <nil>",
	} {
		at, err := parseTimeFlag("at", value, zone)
		if got := fmt.Sprint(at.UTC(), err); !strings.Contains(got, want) {
			t.Errorf("%s gives %s, want %s", value, got, want)
		}
	}
}
