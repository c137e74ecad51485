package shards

import (
	"sync"
	"time"

	"dormouse/codec/ids"
	"dormouse/codec/wire"
	"dormouse/internal/util/timing"
)

// All transfers of a node share two budgets, each of which grows at the transfer rate. Engine.network pays for
// the bytes that are sent and received. Engine.local pays for comparing and installing, which may be faster by
// the following factors.
const (
	compareFaster = 4
	installFaster = 2
)

const (
	// maxCredit is the time for which an unused budget accumulates. It lets the work on a part, and the wait at
	// the other node, count towards the pause after the part.
	maxCredit = 250 * time.Millisecond
	// partsPerSecond sets the size of a state's parts, so that the work on one occupies a processor only briefly.
	partsPerSecond = 64
	// maxPause is the time after which a waiting transfer notices a new rate.
	maxPause = time.Second
)

// budget is a token bucket that serves its users in the order of their arrival.
type budget struct {
	mu            sync.Mutex
	spent, earned float64 // bytes since the start
	updated       time.Time
}

// spend takes n bytes from the budget, and returns the amount that must be earned before the caller continues.
func (b *budget) spend(n int, rate float64) (due float64) {
	b.mu.Lock()
	defer b.mu.Unlock()
	b.earn(rate)
	b.spent += float64(n)
	return b.spent
}

// timeUntil returns how long it takes until the given amount has been earned.
func (b *budget) timeUntil(due, rate float64) time.Duration {
	b.mu.Lock()
	defer b.mu.Unlock()
	b.earn(rate)
	return time.Duration(max(due-b.earned, 0) / rate * float64(time.Second))
}

func (b *budget) earn(rate float64) {
	now := time.Now()
	b.earned = min(b.earned+rate*now.Sub(b.updated).Seconds(), b.spent+rate*maxCredit.Seconds())
	b.updated = now
}

// SetTransferRate replaces Options.FetchBytes, also for the transfers that are running.
func (e *Engine) SetTransferRate(bytesPerSecond int64) {
	if bytesPerSecond == 0 {
		bytesPerSecond = defaultTransferRate
	}
	e.rate.Store(bytesPerSecond)
}

// TransferRate returns the limit on the sum of this node's transfers, in bytes per second. It is negative if there
// is no limit.
func (e *Engine) TransferRate() int64 { return e.rate.Load() }

// pace charges n bytes to a budget, and waits until they are paid for or the engine ends. It calls
// keepAlive, unless that is nil, after each pause.
func (e *Engine) pace(b *budget, n int, keepAlive func()) {
	rate := e.rate.Load()
	if rate < 0 || n == 0 {
		return
	}
	for due := b.spend(n, float64(rate)); rate > 0; rate = e.rate.Load() {
		pause := b.timeUntil(due, float64(rate))
		if pause == 0 || !timing.Sleep(e.ctx, min(pause, maxPause)) {
			return
		}
		if keepAlive != nil {
			keepAlive()
		}
	}
}

// partBytes returns the size of the parts in which this node sends a state.
func (e *Engine) partBytes() int {
	if rate := e.rate.Load(); rate > 0 {
		return int(min(int64(e.o.PartBytes), rate/partsPerSecond+1))
	}
	return e.o.PartBytes
}

// takeTurn runs the work on a part when no other transfer of this node is working. Goroutines have no priorities, so
// several transfers could otherwise occupy all processors of a small node, and delay each step of a device's request.
func (e *Engine) takeTurn(work func()) {
	e.working <- struct{}{}
	defer func() { <-e.working }()
	work()
}

// pacedScanner reports the bytes that it reads to a function that may pause.
type pacedScanner struct {
	scanner
	pause func(bytes int)
}

// scanStep is the number of bytes that a pacedScanner reads between two pauses.
const scanStep = 256 << 10

func (s pacedScanner) Scan(shard ids.Shard, class wire.Class, from, to []byte, reverse bool, f func(key, value []byte) bool) error {
	read := 0
	err := s.scanner.Scan(shard, class, from, to, reverse, func(key, value []byte) bool {
		if !f(key, value) {
			return false
		}
		read += len(key) + len(value)
		if read >= scanStep {
			s.pause(read)
			read = 0
		}
		return true
	})
	s.pause(read)
	return err
}

// admissionPause is the interval at which a transfer asks a congested storage again.
const admissionPause = 10 * time.Millisecond

// awaitStorage waits until the storage can take another part, or the engine ends. It calls keepAlive as pace does.
func (e *Engine) awaitStorage(keepAlive func()) {
	for e.o.AdmitsBulk != nil && !e.o.AdmitsBulk() && timing.Sleep(e.ctx, admissionPause) {
		if keepAlive != nil {
			keepAlive()
		}
	}
}
