package download

import (
	"context"
	"sync"
	"time"

	"dormouse/internal/util/timing"
)

// slack is the threshold up to which the rate limiter ([pacer]) lets a caller proceed immediately instead of
// sleeping. Skipping such short delays avoids most timers.
const slack = 2 * time.Millisecond

// pacer limits the rate of work by delaying its callers. It is safe for concurrent use.
type pacer struct {
	rate int64 // units per second; 0 means no limit

	mu   sync.Mutex
	free time.Time // the earliest time at which the rate allows more work
}

// wait blocks until the rate limit allows n more units of work. The argument most caps the delay, because
// avoiding a client's timeout is more important than keeping the rate.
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
