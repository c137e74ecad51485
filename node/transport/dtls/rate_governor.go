package dtls

import (
	"cmp"
	"context"
	"sync"
	"time"

	"dormouse/internal/util/timing"
)

// period is the interval between two adjustments of the handshake rate. To measure the CPU load reliably, it
// spans 50 kernel clock ticks, or five typical accounting periods of a container's CPU quota.
const period = 500 * time.Millisecond

// GovernedFront is the component that enforces the handshake rate. [Front] implements it.
type GovernedFront interface {
	Waiting() int
	SetRate(perSecond int)
}

// Governor controls how many DTLS handshakes per second a [GovernedFront] starts. It uses the operator's fixed rate
// if there is one, and otherwise the rate that [NextRate] computes from the CPU load. Its methods are safe for
// concurrent use.
type Governor struct {
	Front  GovernedFront
	Meter  CPUMeter
	Behind func() bool // provides CPULoad.Behind

	mu    sync.Mutex // guards the fields below, and serializes calls of SetRate
	fixed int        // the operator's fixed rate; 0 if none is set
	rate  int        // the current automatic rate; 0 before the first call of Fix
	last  CPUReading // the previous CPU reading; zero while no hello is waiting
}

// Fix sets a fixed handshake rate, in handshakes per second. A value of 0 makes the rate adapt to the
// free CPU.
func (g *Governor) Fix(perSecond int) {
	g.mu.Lock()
	defer g.mu.Unlock()
	if g.rate == 0 || g.fixed != perSecond {
		g.fixed, g.rate, g.last = perSecond, BaseRate(g.Meter.Cores()), CPUReading{}
	}
	g.Front.SetRate(cmp.Or(g.fixed, g.rate))
}

// Run adjusts the handshake rate once per period until ctx is cancelled. Fix must have been called
// first.
func (g *Governor) Run(ctx context.Context) {
	for range timing.Ticks(ctx.Done(), period) {
		g.decide(time.Now())
	}
}

// decide measures the CPU load and updates the handshake rate. It reads the CPU counters only while the rate
// is adaptive and many devices are connecting at once.
func (g *Governor) decide(now time.Time) {
	g.mu.Lock()
	defer g.mu.Unlock()
	waiting := g.Front.Waiting()
	from := g.last
	if g.fixed != 0 || waiting == 0 && from.At.IsZero() {
		return
	}
	g.last = g.Meter.Read(now)
	if from.At.IsZero() {
		return
	}
	cores := g.Meter.Cores()
	g.rate = NextRate(g.rate, CPULoad{Cores: cores, Free: FreeCPU(from, g.last, cores), Waiting: waiting, Behind: g.Behind()})
	g.Front.SetRate(g.rate)
	if waiting == 0 {
		g.last = CPUReading{}
	}
}
