package ingress

import (
	"testing"
	"time"
)

func TestSleeperNeverReturnsEarly(t *testing.T) {
	working := newSleeper()
	defer working.close()
	if working.timer == nil {
		t.Fatal("the kernel has not provided a timer")
	}
	for name, s := range map[string]*sleeper{"with a timer of the kernel": working, "without": {}} {
		// After the shortest durations, the kernel's timer expires without being read.
		for _, d := range []time.Duration{0, 1, time.Millisecond, 1, 100 * time.Microsecond, -1} {
			start := time.Now()
			s.sleep(d)
			if took := time.Since(start); took < d {
				t.Errorf("%s: a pause of %s took %s", name, d, took)
			}
		}
	}
}
