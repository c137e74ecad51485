package owner

import (
	"context"
	"time"

	"dormouse/internal/util/timing"
)

// yieldStep is the interval at which YieldToDevices checks whether messages are still waiting.
const yieldStep = 100 * time.Millisecond

// ShortYield is the longest pause between two steps of background work whose result a user is waiting for.
const ShortYield = yieldStep

// YieldToDevices pauses background work while messages from devices are waiting to be served. The pause lasts
// at most for the given duration, so work that yields between its steps still finishes under lasting load.
// It returns false if ctx has ended.
func (d *Door) YieldToDevices(ctx context.Context, atMost time.Duration) bool {
	for ; atMost > 0 && d.Pacer.Pressure() >= PressureWaiting; atMost -= yieldStep {
		if !timing.Sleep(ctx, yieldStep) {
			return false
		}
	}
	return ctx.Err() == nil
}

// pressureOfBacklog is the default for the Pressure of the Pacer.
func (d *Door) pressureOfBacklog() Pressure {
	if d.Env == nil || d.Env.Backlog == nil {
		return PressureCalm
	}
	return PressureOf(d.Env.Backlog())
}
