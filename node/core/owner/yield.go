package owner

import (
	"context"
	"time"

	"dormouse/internal/util/timing"
)

// yieldStep is the interval at which YieldToDevices checks whether messages are still waiting.
const yieldStep = 10 * time.Millisecond

// ShortYield is the longest pause between two steps of background work whose result a user is waiting for.
const ShortYield = 100 * time.Millisecond

// YieldToDevices pauses background work while messages from devices are waiting to be served. The pause lasts
// at most for the given duration, so work that yields between its steps still finishes under lasting load.
// It returns false if ctx has ended. Each call counts as progress for [WithStallTimeout].
func (d *Door) YieldToDevices(ctx context.Context, atMost time.Duration) bool {
	if noteProgress, isWatched := ctx.Value(progressKey{}).(func()); isWatched {
		noteProgress()
	}
	for ; atMost > 0 && d.Pacer.Pressure() >= PressureWaiting; atMost -= yieldStep {
		if !timing.Sleep(ctx, yieldStep) {
			return false
		}
	}
	return ctx.Err() == nil
}

// progressKey is the context key for the function that restarts the timeout of WithStallTimeout.
type progressKey struct{}

// WithStallTimeout returns a context for work whose duration depends on the number of its items. The context ends, with
// the cause context.DeadlineExceeded, when the work has not begun a further step for the given time. [ChangeAll] begins
// a step whenever it refills its window.
func WithStallTimeout(ctx context.Context, timeout time.Duration) (watched context.Context, cancel func()) {
	ctx, end := context.WithCancelCause(ctx)
	stall := time.AfterFunc(timeout, func() { end(context.DeadlineExceeded) })
	return context.WithValue(ctx, progressKey{}, func() { stall.Reset(timeout) }), func() {
		stall.Stop()
		end(nil)
	}
}

// pressureOfBacklog is the default for the Pressure of the Pacer.
func (d *Door) pressureOfBacklog() Pressure {
	if d.Env == nil || d.Env.Backlog == nil {
		return PressureCalm
	}
	return PressureOf(d.Env.Backlog())
}
