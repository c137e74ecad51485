package backup

import (
	"context"
	"runtime"
	"time"

	"dormouse/actors/overload"
	"dormouse/internal/util/timing"
)

const (
	// restFromBacklog is the number of waiting events from which a backup leaves half of its time to them.
	restFromBacklog = 32
	// maxStep is the longest duration for which a step is charged. A longer step has mostly waited for the disk.
	maxStep = 50 * time.Millisecond
)

// restAfter returns how long a backup rests after a step of work. It never stops, so it also finishes under overload.
func restAfter(step time.Duration, backlog int) time.Duration {
	step = min(step, maxStep)
	switch {
	case backlog >= overload.PostponeReads:
		return 3 * step
	case backlog >= restFromBacklog:
		return step
	}
	return 0
}

// newPause returns a function that is called after each step of work, and gives way to the messages of devices.
func (s *Service) newPause(ctx context.Context) func() {
	began := time.Now()
	return func() {
		step := time.Since(began)
		if s.o.Backlog == nil || step < time.Millisecond/2 {
			return
		}
		if rest := restAfter(step, s.o.Backlog()); rest > 0 {
			timing.Sleep(ctx, rest)
		} else {
			runtime.Gosched()
		}
		began = time.Now()
	}
}
