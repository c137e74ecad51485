package seedtest

import (
	"fmt"
	"testing"
)

type logged struct {
	testing.TB
	log string
}

func (l *logged) Logf(format string, args ...any) { l.log += fmt.Sprintf(format, args...) }

func TestLoggedSeedRepeatsAllSeeds(t *testing.T) {
	t.Setenv("SEED", "")
	first := &logged{TB: t}
	want := [2]uint64{Next(first), Next(first)}
	if other := Next(&logged{TB: t}); want[0] == want[1] || other == want[0] {
		t.Errorf("the seeds are %d, and %d in another test", want, other)
	}
	var seed string
	if _, err := fmt.Sscanf(first.log, "SEED=%s", &seed); err != nil {
		t.Fatalf("the log is %q: %v", first.log, err)
	}
	t.Setenv("SEED", seed)
	again := &logged{TB: t}
	if got := [2]uint64{Next(again), Next(again)}; got != want {
		t.Errorf("repeated %d, want %d", got, want)
	}
}
