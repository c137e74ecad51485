package ingress

import (
	"testing"
	"time"
)

func TestGatheringAtSteadyRates(t *testing.T) {
	for rate, want := range map[int]int{10: 1, 500: 1, 2000: 12, 10_000: 60, 100_000: fullBatch} {
		g, now, gap := gathering{longest: 6 * time.Millisecond}, time.Unix(1000, 0), time.Second/time.Duration(rate)
		batch := 1
		for range 20 {
			wait := max(g.after(now, batch, true), gap)
			now, batch = now.Add(wait), int(wait/gap)
		}
		if batch != want {
			t.Errorf("%d a second: batches of %d, want %d", rate, batch, want)
		}
	}
}

func TestAPeerThatWaitsForEachAnswerIsHardlyDelayed(t *testing.T) {
	g, now := gathering{longest: 6 * time.Millisecond}, time.Unix(1000, 0)
	var waited time.Duration
	for range 10_000 { // a second of round trips
		wait := g.after(now, 1, true)
		now, waited = now.Add(wait+100*time.Microsecond), waited+wait
	}
	if waited > 60*time.Millisecond {
		t.Errorf("it waited %v", waited)
	}
	if wait := g.after(now.Add(time.Second), 64, false); wait != 0 {
		t.Errorf("waits %v though the socket has more", wait)
	}
}

func TestSlackAppliesOnlyBelowSteadyLoad(t *testing.T) {
	for rate, want := range map[int]time.Duration{200: 20 * time.Millisecond, 10_000: 6 * time.Millisecond} {
		start := time.Unix(1000, 0)
		g := gathering{longest: 6 * time.Millisecond, last: start, slack: func(time.Time) time.Duration { return 20 * time.Millisecond }}
		got := g.after(start.Add(time.Second), rate, true)
		if got != want {
			t.Errorf("%d a second: waits %v, want %v", rate, got, want)
		}
	}
}
