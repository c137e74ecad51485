package shards

import (
	"cmp"
	"sync"
	"time"

	"dormouse/codec/ids"
	"dormouse/codec/wire"
	"dormouse/internal/util/timing"
)

// These factors say how much faster than the network rate limit a snapshot transfer may compare and install data
// locally. All transfers of a node share one token bucket for this work (Engine.local), and another for the bytes sent
// and received (Engine.network).
const (
	compareFaster = 4
	installFaster = 2
)

const (
	// maxCredit is the longest time for which an idle token bucket accumulates tokens. This lets the time spent
	// processing or waiting for a snapshot chunk count towards the pause after that chunk.
	maxCredit = 250 * time.Millisecond
	// partsPerSecond is the number of chunks into which one second's worth of snapshot data is split. Small chunks keep
	// each burst of CPU work short.
	partsPerSecond = 64
	// maxPause is the longest time that a throttled transfer sleeps before it checks for a changed rate limit.
	maxPause = time.Second
)

// budget is a token bucket that limits the byte rate of snapshot transfers. It serves callers in order of arrival.
type budget struct {
	mu            sync.Mutex
	spent, earned float64 // bytes since the start
	updated       time.Time
}

// spend reserves n bytes from the token bucket without blocking. It returns the total reserved so far, which the caller
// passes to timeUntil to learn how long to wait. The rate is in bytes per second.
func (b *budget) spend(n int, rate float64) (due float64) {
	b.mu.Lock()
	defer b.mu.Unlock()
	b.earn(rate)
	b.spent += float64(n)
	return b.spent
}

// timeUntil returns how long the token bucket needs to refill enough to cover a reservation, or 0 if it already has.
// The argument due is the value that spend returned, and the rate is in bytes per second.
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

// SetTransferRate sets the combined rate limit for this node's snapshot transfers, including those already running.
// Zero selects the default, and a negative value removes the limit. The initial limit is Options.FetchBytes.
func (e *Engine) SetTransferRate(bytesPerSecond int64) {
	bytesPerSecond = cmp.Or(bytesPerSecond, defaultTransferRate)
	e.rate.Store(bytesPerSecond)
}

// pace blocks until the rate limiter b allows n more bytes, or until the engine stops. While it waits, it periodically
// calls keepAlive, which may be nil.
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

// partBytes returns the size of the chunks in which this node sends a snapshot. A low rate limit makes the chunks
// smaller than the configured size.
func (e *Engine) partBytes() int {
	if rate := e.rate.Load(); rate > 0 {
		return int(min(int64(e.o.PartBytes), rate/partsPerSecond+1))
	}
	return e.o.PartBytes
}

// takeTurn calls work while holding a lock that all snapshot transfers of this node share. This keeps concurrent
// transfers from occupying every CPU and delaying the requests of devices.
func (e *Engine) takeTurn(work func()) {
	e.working <- struct{}{}
	defer func() { <-e.working }()
	work()
}

// pacedScanner wraps a scanner to limit its read rate. It periodically passes the number of bytes read to a callback,
// which may sleep.
type pacedScanner struct {
	wire.Scanner
	pause func(bytes int)
}

// scanStep is the number of bytes that a pacedScanner reads between two pauses.
const scanStep = 256 << 10

func (s pacedScanner) Scan(shard ids.Shard, class wire.Class, from, to []byte, reverse bool, f func(key, value []byte) bool) error {
	read := 0
	err := s.Scanner.Scan(shard, class, from, to, reverse, func(key, value []byte) bool {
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

// admissionPause is how long a snapshot transfer waits before it checks again whether an overloaded storage accepts
// writes.
const admissionPause = 10 * time.Millisecond

// awaitStorage blocks until the storage accepts bulk writes, or until the engine stops. While it waits, it periodically
// calls keepAlive, which may be nil.
func (e *Engine) awaitStorage(keepAlive func()) {
	for e.o.AdmitsBulk != nil && !e.o.AdmitsBulk() && timing.Sleep(e.ctx, admissionPause) {
		if keepAlive != nil {
			keepAlive()
		}
	}
}
