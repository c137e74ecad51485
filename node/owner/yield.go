package owner

import (
	"context"
	"time"

	"dormouse/actors/overload"
	"dormouse/internal/util/timing"
)

// yieldStep is the interval at which YieldToDevices checks whether messages are still waiting.
const yieldStep = 100 * time.Millisecond

// YieldToDevices pauses background work while messages from devices are waiting to be served. The pause lasts
// at most for the given duration, so work that yields between its steps still finishes under lasting load.
// It returns false if ctx has ended.
func (d *Door) YieldToDevices(ctx context.Context, atMost time.Duration) bool {
	for ; atMost > 0 && d.areDevicesWaiting(); atMost -= yieldStep {
		if !timing.Sleep(ctx, yieldStep) {
			return false
		}
	}
	return ctx.Err() == nil
}

func (d *Door) areDevicesWaiting() bool {
	if d.WaitsForDisk != nil && d.WaitsForDisk() {
		return true
	}
	return d.Env.Backlog != nil && d.Env.Backlog() >= overload.PostponeReads
}
