package download

import (
	"context"
	"sync"
	"time"

	"dormouse/internal/timing"
)

// slack is how far a pacer may be ahead of its rate before it waits. It spares most timers.
const slack = 2 * time.Millisecond

// pacer holds work to a rate by delay. It may be used concurrently.
type pacer struct {
	rate int64 // units a second; 0: no bound

	mu   sync.Mutex
	free time.Time // when the work that was let through is paid for
}

// wait returns when it is the turn of n units, and at the latest after most: the patience of a
// client counts for more than the rate.
func (p *pacer) wait(ctx context.Context, n int, most time.Duration) {
	if p.rate == 0 {
		return
	}
	p.mu.Lock()
	now := time.Now()
	delay := min(max(p.free.Sub(now), 0), most)
	p.free = now.Add(delay + time.Duration(n)*time.Second/time.Duration(p.rate))
	p.mu.Unlock()
	if delay > slack {
		timing.Sleep(ctx, delay)
	}
}
