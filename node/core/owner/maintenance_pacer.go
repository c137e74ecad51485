package owner

import (
	"sync"
	"sync/atomic"
	"time"

	"dormouse/actors/overload"
)

// Pressure says how much devices need the node. It is the only signal to which background work yields.
type Pressure int

// The values of Pressure.
const (
	PressureCalm       Pressure = iota
	PressureBusy                // messages of devices are queueing, but are served promptly
	PressureWaiting             // they are delayed noticeably
	PressureOverloaded          // they wait in the overload queue or for the disk, so even the store's compactions pause
)

// busyBacklog is the number of waiting events from which a node counts as PressureBusy.
const busyBacklog = 32

// PressureOf returns the pressure for the number of events that are waiting in the busiest loop.
func PressureOf(backlog int) Pressure {
	switch {
	case backlog >= overload.ShareTurns:
		return PressureOverloaded
	case backlog >= overload.PostponeReads:
		return PressureWaiting
	case backlog >= busyBacklog:
		return PressureBusy
	}
	return PressureCalm
}

// WorkClass is a kind of background work. Transfers between nodes have no class, because they restore lost replicas, and
// therefore keep their configured rate at any pressure.
type WorkClass int

// The values of WorkClass.
const (
	UpkeepWork WorkClass = iota // packing, expiry, thinning and sweeps
	BackupWork
	ScrubWork
	ExportWork // long reads for which a user waits
	classes
)

// rests says for how many times the duration of a step each class rests after it. No class ever stops completely.
var rests = [classes][PressureOverloaded + 1]time.Duration{
	BackupWork: {PressureCalm: 0, PressureBusy: 1, PressureWaiting: 3, PressureOverloaded: 3},
	ExportWork: {PressureCalm: 0, PressureBusy: 1, PressureWaiting: 3, PressureOverloaded: 9},
	UpkeepWork: {PressureCalm: 4, PressureBusy: 4, PressureWaiting: 9, PressureOverloaded: 9},
	ScrubWork:  {PressureCalm: 4, PressureBusy: 4, PressureWaiting: 19, PressureOverloaded: 19},
}

const (
	// OverdueAfter is how long after its due time a pass stops giving way to devices. It then rests only as long as it has
	// worked, so that it keeps up under lasting load.
	OverdueAfter = 6 * time.Hour
	// minStep is how long a pass works before it rests. Shorter steps are added up, so that a pass with nothing to do
	// does not wait behind the rests of other passes.
	minStep = 2 * time.Millisecond
	// maxStep is the longest duration for which a step is charged. A step that took longer has mostly waited,
	// for example for its commit or for another node.
	maxStep = 100 * time.Millisecond
)

// Pacer divides a node's time between devices and the classes of background work. It is safe for concurrent use.
type Pacer struct {
	// Pressure returns the current pressure. It must not block.
	Pressure func() Pressure
	// IsTransferring reports whether the node is sending or receiving a shard. It may be nil.
	IsTransferring func() bool
	// Messages returns a number that changes whenever the node receives a message from a device. It may be nil.
	Messages func() uint64

	// unpaidExports is the time that finished exports have worked since their last rest, in nanoseconds.
	unpaidExports atomic.Int64

	mu        sync.Mutex
	restUntil [classes]time.Time // the end of the rests of all steps so far
	messages  uint64             // the last result of Messages
	activeAt  time.Time          // when that result last changed
}

// activeFor is how long devices count as active after a message has been noticed.
const activeFor = 20 * time.Millisecond

// AreDevicesActive reports whether messages of devices are arriving, even if none of them has to wait.
func (p *Pacer) AreDevicesActive() bool {
	if p.Messages == nil {
		return false
	}
	p.mu.Lock()
	defer p.mu.Unlock()
	if messages := p.Messages(); messages != p.messages {
		p.messages = messages
		p.activeAt = time.Now()
	}
	return time.Since(p.activeAt) < activeFor
}

// charge accounts for a step that has just ended, and returns how long its pass must rest. The rests of one class
// follow each other, so more passes do not get more time, and no class uses up the time of another.
func (p *Pacer) charge(class WorkClass, now time.Time, step, lag time.Duration) time.Duration {
	pressure := p.Pressure()
	if class == ScrubWork && p.hasOtherWork(now) {
		pressure = PressureWaiting
	}
	if class == ExportWork && p.AreDevicesActive() { // it could otherwise delay every message, without ever causing a queue
		pressure = max(pressure, PressureBusy)
	}
	factor := rests[class][pressure]
	if lag >= OverdueAfter {
		factor = 1
	}
	p.mu.Lock()
	defer p.mu.Unlock()
	rest := max(0, p.restUntil[class].Sub(now)) + factor*min(step, maxStep)
	p.restUntil[class] = now.Add(rest)
	return rest
}

// hasOtherWork reports whether anything is running that comes before the scrub.
func (p *Pacer) hasOtherWork(now time.Time) bool {
	if p.IsTransferring != nil && p.IsTransferring() {
		return true
	}
	p.mu.Lock()
	defer p.mu.Unlock()
	return now.Sub(p.restUntil[UpkeepWork]) < maxStep || now.Sub(p.restUntil[BackupWork]) < maxStep
}
