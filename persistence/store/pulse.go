package store

import (
	"sync/atomic"
	"time"

	"dormouse/internal/util/timing"
)

// These constants define when the disk counts as stuck. It becomes stuck when one operation has been running
// for the duration stuckAfter. It recovers once all operations have been faster than answersWithin for the
// duration calmFor. That period is long, so that a disk that hangs intermittently is not trusted between two
// hangs.
const (
	stuckAfter    = 3 * time.Second
	answersWithin = time.Second
	calmFor       = 10 * time.Second
	feelEvery     = 500 * time.Millisecond
)

// minSlowChecks is the number of consecutive checks that must find a slow operation before the disk is
// considered stuck. One check is not enough, because after the process has been suspended and resumed, its
// operations look slow even on a healthy disk.
const minSlowChecks = 3

// pulse tracks how long the disk operations in progress have been running, in order to detect a disk
// that hangs.
type pulse struct {
	zero   time.Time
	next   atomic.Uint32
	begun  [256]atomic.Int64 // start of each running operation, in nanoseconds since zero; 0 marks a free slot
	stuck  atomic.Bool
	since  atomic.Int64 // start of the current or most recent hang, in nanoseconds since zero
	hangs  atomic.Int64 // number of hangs so far
	uneasy time.Time    // when a slow operation was last seen; used only by feel
	looks  int          // consecutive checks that found a slow operation; used only by feel
}

func newPulse() *pulse { return &pulse{zero: time.Now().Add(-time.Nanosecond)} }

// begin records the start of a disk operation and returns its slot, which the caller must pass to end.
// If all slots are in use, begin returns -1 and the operation is not tracked.
func (p *pulse) begin() (place int) {
	now := int64(time.Since(p.zero))
	from := int(p.next.Add(1))
	for i := range len(p.begun) {
		place = (from + i) % len(p.begun)
		if p.begun[place].CompareAndSwap(0, now) {
			return place
		}
	}
	return -1
}

func (p *pulse) end(place int) {
	if place >= 0 {
		p.begun[place].Store(0)
	}
}

// oldest returns the start time of the longest-running disk operation, or the zero time if no operation
// is running.
func (p *pulse) oldest() (t time.Time) {
	least := int64(0)
	for i := range p.begun {
		if b := p.begun[i].Load(); b != 0 && (least == 0 || b < least) {
			least = b
		}
	}
	if least != 0 {
		t = p.zero.Add(time.Duration(least))
	}
	return t
}

// checkStuck checks the running operations once, and reports whether the disk has just become stuck or has
// just recovered.
func (p *pulse) checkStuck(now time.Time) (changed bool) {
	oldest := p.oldest()
	took := time.Duration(0)
	if !oldest.IsZero() {
		took = now.Sub(oldest)
	}
	if took >= answersWithin {
		p.uneasy = now
		p.looks++
	} else {
		p.looks = 0
	}
	switch was := p.stuck.Load(); {
	case !was && took >= stuckAfter && p.looks >= minSlowChecks:
		p.since.Store(int64(oldest.Sub(p.zero)))
		p.hangs.Add(1)
		p.stuck.Store(true)
		return true
	case was && now.Sub(p.uneasy) >= calmFor:
		p.stuck.Store(false)
		return true
	}
	return false
}

// Stuck reports whether the disk hangs or has hung very recently, and when the hang began. A disk hangs
// when an operation on it has not returned for several seconds; callers should then start no new work
// on this node. On a healthy disk, Stuck costs one atomic load.
func (s *Store) Stuck() (since time.Time, stuck bool) {
	if !s.pulse.stuck.Load() {
		return time.Time{}, false
	}
	return s.pulse.zero.Add(time.Duration(s.pulse.since.Load())), true
}

// feel checks periodically whether the disk hangs, and reports changes to Events.Stuck. It has its own
// goroutine, because the store's other periodic checks (Store.watch) can themselves block on a hanging disk.
func (s *Store) feel() {
	for now := range timing.Ticks(s.quit, feelEvery) {
		if s.pulse.checkStuck(now) && s.events.Stuck != nil {
			since, stuck := s.Stuck()
			s.events.Stuck(stuck, since)
		}
	}
}
