package handshakerate

import (
	"cmp"
	"context"
	"sync"
	"time"
)

// period is the time between two decisions. It spans 50 ticks, and five periods of a
// container's usual quota.
const period = 500 * time.Millisecond

// Front is what paces handshakes (node/dtlsfront).
type Front interface {
	Waiting() int
	SetRate(perSecond int)
}

// Governor keeps the rate of a Front at the one that an operator has set, or else at what
// Next decides. Its methods may be called concurrently.
type Governor struct {
	Front  Front
	Meter  Meter
	Behind func() bool // for Load

	mu    sync.Mutex // guards what follows, and orders the calls of SetRate
	fixed int        // 0: none is set
	rate  int        // of Next; 0: there was no decision yet
	last  Reading    // zero while no hello waits
}

// Fix sets the rate from now on. With 0 the rate follows the CPU.
func (g *Governor) Fix(perSecond int) {
	g.mu.Lock()
	defer g.mu.Unlock()
	if g.rate == 0 || g.fixed != perSecond {
		g.fixed, g.rate, g.last = perSecond, Base(g.Meter.Cores()), Reading{}
	}
	g.Front.SetRate(cmp.Or(g.fixed, g.rate))
}

// Run decides in each period until ctx ends. Fix must have been called.
func (g *Governor) Run(ctx context.Context) {
	ticker := time.NewTicker(period)
	defer ticker.Stop()
	for {
		select {
		case <-ctx.Done():
			return
		case <-ticker.C:
			g.decide(time.Now())
		}
	}
}

// decide reads nothing between storms.
func (g *Governor) decide(now time.Time) {
	g.mu.Lock()
	defer g.mu.Unlock()
	waiting, from := g.Front.Waiting(), g.last
	if g.fixed != 0 || waiting == 0 && from.At.IsZero() {
		return
	}
	g.last = g.Meter.Read(now)
	if from.At.IsZero() {
		return
	}
	cores := g.Meter.Cores()
	g.rate = Next(g.rate, Load{Cores: cores, Free: Free(from, g.last, cores), Waiting: waiting, Behind: g.Behind()})
	g.Front.SetRate(g.rate)
	if waiting == 0 {
		g.last = Reading{}
	}
}
