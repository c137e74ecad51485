package endpoint

import (
	"testing"
	"time"

	"dormouse/actors/overload"
)

// A storm of registrations gets few requests that nobody waits for; a shard that is calm all.
func TestSpare(t *testing.T) {
	backlog := 0
	s := Shard{Env: &Env{Backlog: func() int { return backlog }}}
	now := time.Date(2026, 12, 1, 0, 0, 0, 0, time.UTC)
	count := func(times int, every time.Duration) (taken int) {
		for range times {
			if now = now.Add(every); s.spare(now) {
				taken++
			}
		}
		return taken
	}
	if got := count(10000, time.Millisecond); got < spareBurst+8 || got > spareBurst+12 {
		t.Errorf("%d in a storm of 10 s", got)
	}
	if got := count(100, spareEvery); got != 100 {
		t.Errorf("%d of 100 in a calm minute", got)
	}
	backlog = overload.PostponeReads
	if got := count(100, spareEvery); got != 0 {
		t.Errorf("%d while the node is behind", got)
	}
}
