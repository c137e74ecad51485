package doctor

import (
	"fmt"
	"strings"
	"testing"

	"dormouse/node/service/schedules"
)

func TestMisleadingSchedulesAreNamed(t *testing.T) {
	f := healthy("a", "b", "c")
	for i := range maxListed + 1 {
		f.MisleadingSchedules = append(f.MisleadingSchedules, schedules.Misleading{Tenant: "acme", Name: fmt.Sprint("night-", i), Advice: "Write 0."})
	}
	got := fmt.Sprint(Diagnose(f).Findings)
	for _, want := range []string{"night-0 of tenant acme", "Write 0.", "schedules change night-0", "acme/night-8"} {
		if !strings.Contains(got, want) {
			t.Errorf("%q is missing from %s", want, got)
		}
	}
}
