package store

import (
	"sync/atomic"
	"time"
)

// A disk hangs when an operation on it has taken stuckAfter. It answers again when
// nothing has taken answersWithin for calmFor: one that hangs, answers and hangs is not
// trusted in between.
const (
	stuckAfter    = 3 * time.Second
	answersWithin = time.Second
	calmFor       = 10 * time.Second
	feelEvery     = 500 * time.Millisecond
)

// leastLooks is how many looks in a row must find a slow operation before the disk hangs. A process
// that was paused so gets the time to end its operations.
const leastLooks = 3

// pulse knows how long the operations on the disk that are under way have taken.
type pulse struct {
	zero   time.Time
	next   atomic.Uint32
	begun  [64]atomic.Int64 // nanoseconds since zero, 0 for a free place
	stuck  atomic.Bool
	since  atomic.Int64 // nanoseconds since zero: of what hangs, or hung last
	hangs  atomic.Int64 // how often it began
	uneasy time.Time    // when something took long last; of feel alone
	looks  int          // in a row that found something slow; of feel alone
}

func newPulse() *pulse { return &pulse{zero: time.Now().Add(-time.Nanosecond)} }

// begin returns the place of an operation, which end frees. Where all are taken, by
// operations that are watched, it is none.
func (p *pulse) begin() (place int) {
	now := int64(time.Since(p.zero))
	from := int(p.next.Add(1))
	for i := range len(p.begun) {
		if place = (from + i) % len(p.begun); p.begun[place].CompareAndSwap(0, now) {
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

// oldest is when the operation began that has taken longest, zero for none.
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

// feel looks once, and reports whether the disk hangs, or does no more, since now.
func (p *pulse) feel(now time.Time) (changed bool) {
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
	case !was && took >= stuckAfter && p.looks >= leastLooks:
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

// Stuck reports a disk that hangs, or did until a moment ago, and since when: an
// operation on it has not returned for seconds. Nothing new should begin here. It costs
// one atomic load.
func (s *Store) Stuck() (since time.Time, stuck bool) {
	if !s.pulse.stuck.Load() {
		return time.Time{}, false
	}
	return s.pulse.zero.Add(time.Duration(s.pulse.since.Load())), true
}

// feel looks at the disk apart from watch, which may hang with it.
func (s *Store) feel() {
	t := time.NewTicker(feelEvery)
	defer t.Stop()
	for {
		select {
		case now := <-t.C:
			if s.pulse.feel(now) && s.events.Stuck != nil {
				since, stuck := s.Stuck()
				s.events.Stuck(stuck, since)
			}
		case <-s.quit:
			return
		}
	}
}
