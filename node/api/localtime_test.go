package api_test

import (
	"fmt"
	"strings"
	"testing"

	"dormouse/node/api"
)

func TestALocalTimeMustNameOneInstant(t *testing.T) {
	for _, test := range []struct{ zone, text, want string }{
		{"Europe/Berlin", "2026-10-25T01:59:59", "<nil>"},
		{"Europe/Berlin", "2026-10-25T02:00", "occurs twice"},
		{"Europe/Berlin", "2026-10-25 02:30", "as in 2026-10-25T02:30:00+02:00 or 2026-10-25T02:30:00+01:00"},
		{"Europe/Berlin", "2026-10-25T03:00", "<nil>"},
		{"Europe/Berlin", "2026-10-25T02:30+02:00", "<nil>"},
		{"Europe/Berlin", "2026-03-29T02:30", "does not exist"},
		{"Europe/Berlin", "2026-03-29T03:00", "<nil>"},
		{"Europe/Berlin", "2026-07-01T02:30", "<nil>"},
		{"Pacific/Auckland", "2026-04-05T02:30", "occurs twice"},
		{"America/Havana", "2026-11-01T00:00", "occurs twice"},
		{"America/Havana", "2026-11-01", "<nil>"},
		{"UTC", "2026-10-25T02:30", "<nil>"},
	} {
		zone, err := api.LoadZone(test.zone)
		if err != nil {
			t.Fatal(err)
		}
		if got := fmt.Sprint(api.CheckLocalTime(test.text, zone)); !strings.Contains(got, test.want) {
			t.Errorf("%s in %s: %s, want %s", test.text, test.zone, got, test.want)
		}
	}
}
