package maintenance

import (
	"sync"
	"time"
)

// After each step, maintenance rests for a multiple of the step's duration.
const (
	usualRest   = 4
	busyRest    = 9 // while messages from devices are waiting
	overdueRest = 1 // for an overdue pass, whether or not devices are waiting
)

const (
	// OverdueAfter is how long after its due time a pass stops giving way to devices. This makes maintenance
	// finish under lasting load.
	OverdueAfter = 6 * time.Hour
	// minStep is how long a pass works before it rests. Shorter steps are added up, so that a pass with nothing to do
	// does not wait behind the rests of other passes.
	minStep = 2 * time.Millisecond
	// maxStep is the longest duration for which a step is charged. A step that took longer has mostly waited,
	// for example for its commit or for another node.
	maxStep = 100 * time.Millisecond
)

// Pacer divides a node's time between maintenance and everything else. Its zero value is ready for use, and it
// is safe for concurrent use.
type Pacer struct {
	mu        sync.Mutex
	restUntil time.Time // the end of the rests of all steps so far
}

// charge accounts for a step that has just ended, and returns how long its pass must rest. The rests of
// concurrent passes follow each other, so more passes do not get more time.
func (p *Pacer) charge(now time.Time, step, lag time.Duration, areDevicesWaiting bool) time.Duration {
	factor := time.Duration(usualRest)
	if lag >= OverdueAfter {
		factor = overdueRest
	} else if areDevicesWaiting {
		factor = busyRest
	}
	p.mu.Lock()
	defer p.mu.Unlock()
	rest := max(0, p.restUntil.Sub(now)) + factor*min(step, maxStep)
	p.restUntil = now.Add(rest)
	return rest
}
