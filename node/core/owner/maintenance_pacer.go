package owner

import (
	"sync"
	"sync/atomic"
	"time"

	"dormouse/actors/overload"
)

// Pressure says how long the queues of the node's loops are.
type Pressure int

// The values of Pressure.
const (
	PressureCalm       Pressure = iota
	PressureWaiting             // so many events are waiting that the node postpones its own Reads
	PressureOverloaded          // devices wait in the overload queue or for the disk, so even the store's compactions pause
)

// PressureOf returns the pressure for the number of events that are waiting in the busiest loop.
func PressureOf(backlog int) Pressure {
	switch {
	case backlog >= overload.ShareTurns:
		return PressureOverloaded
	case backlog >= overload.PostponeReads:
		return PressureWaiting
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
var rests = [classes][PressureOverloaded + 1]float64{
	BackupWork: {PressureCalm: 0, PressureWaiting: 3, PressureOverloaded: 3},
	ExportWork: {PressureCalm: 0, PressureWaiting: 3, PressureOverloaded: 9},
	UpkeepWork: {PressureCalm: 4, PressureWaiting: 9, PressureOverloaded: 9},
	ScrubWork:  {PressureCalm: 4, PressureWaiting: 19, PressureOverloaded: 19},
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

// Pacer divides a node's time between devices and all other work. It lets that work run at full speed until the devices'
// messages are late or queue up. It is safe for concurrent use.
type Pacer struct {
	// Pressure returns the current pressure. It must not block.
	Pressure func() Pressure
	// IsTransferring reports whether the node is sending or receiving a shard. It may be nil.
	IsTransferring func() bool
	// Delay returns the longest time that a device has waited for a commit since the last call, or 0 if none has waited.
	// It also returns the time that is tolerable. It must not block, and may be nil.
	Delay func() (longest, tolerable time.Duration)

	// unpaidExports is the time that finished exports have worked since their last rest, in nanoseconds.
	unpaidExports atomic.Int64

	mu        sync.Mutex
	restUntil [classes]time.Time // the end of the rests of all steps so far
	devices   delayGauge
	windows   map[changeKind]windowChoice
}

// charge accounts for a step that has just ended, and returns how long its pass must rest. The rests of one class
// follow each other, so more passes do not get more time, and no class uses up the time of another.
func (p *Pacer) charge(class WorkClass, now time.Time, step, lag time.Duration) time.Duration {
	pressure := p.Pressure()
	if class == ScrubWork && p.hasOtherWork(now) {
		pressure = PressureWaiting
	}
	p.mu.Lock()
	defer p.mu.Unlock()
	p.devices.update(now, p.Delay)
	factor := max(rests[class][pressure], p.devices.restFactor())
	if lag >= OverdueAfter {
		factor = 1
	}
	rest := max(0, p.restUntil[class].Sub(now)) + time.Duration(factor*float64(min(step, maxStep)))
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
