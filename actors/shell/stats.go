package shell

import (
	"sync/atomic"
	"time"
)

// Stats are figures over all loops.
type Stats struct {
	Awake int // cells in memory now

	ContactBytes  int64 // of cached contact records
	ContactMisses int64 // loads that asked the store

	Dropped       uint64 // datagrams: inbox full, no memory, endpoint not loadable, not taken elsewhere
	Shed          uint64 // those of Dropped for which the waiting room, their tenant's share or their place was full
	Expired       uint64 // those of Dropped that have waited for MaxWait
	StrangersShed uint64 // those of Dropped for which the line of unknown senders was full
	Forwarded     uint64 // datagrams that Options.Elsewhere took
	Hinted        uint64 // datagrams that went by what was remembered of their sign
	Disowned      uint64 // datagrams that came by a hint, and whose endpoint did not know them
	Refused       uint64 // loads refused because all cells in memory were busy
	Loaded        uint64 // wake-ups: cells brought into memory
	Passivated    uint64
	Panics        uint64
	CommitsFailed uint64 // proposals
	LoadsFailed   uint64
	TimersFired   uint64
	Strays        uint64 // datagrams that no endpoint owned
}

// counters are written by one loop, dropped, forwarded and hinted by those who deliver too.
type counters struct {
	awake, inFlight, inLines, longestDelay                                    atomic.Int64
	roomDevices, roomDatagrams, roomBytes, oldestArrival                      atomic.Int64
	expired, strangersShed                                                    atomic.Uint64
	forwarded, dropped, hinted, disowned, refused, loaded, passivated, panics atomic.Uint64
	commitsFailed, loadsFailed, timers, strays, shed                          atomic.Uint64
}

// Stats may be called at any time.
func (s *Shell) Stats() Stats {
	var sum Stats
	for _, l := range s.loops {
		c := &l.stats
		sum.Awake += int(c.awake.Load())
		bytes, misses := l.contacts.Stats()
		sum.ContactBytes += bytes
		sum.ContactMisses += misses
		sum.Forwarded += c.forwarded.Load()
		sum.Dropped += c.dropped.Load()
		sum.Shed += c.shed.Load()
		sum.Expired += c.expired.Load()
		sum.StrangersShed += c.strangersShed.Load()
		sum.Hinted += c.hinted.Load()
		sum.Disowned += c.disowned.Load()
		sum.Refused += c.refused.Load()
		sum.Loaded += c.loaded.Load()
		sum.Passivated += c.passivated.Load()
		sum.Panics += c.panics.Load()
		sum.CommitsFailed += c.commitsFailed.Load()
		sum.LoadsFailed += c.loadsFailed.Load()
		sum.TimersFired += c.timers.Load()
		sum.Strays += c.strays.Load()
	}
	return sum
}

// Backlog is that of the loop that is furthest behind: events that wait, and those whose
// writes are not committed yet. It takes no lock.
func (s *Shell) Backlog() (most int) {
	for _, l := range s.loops {
		most = max(most, int(l.inbox.waiting.Load()+l.stats.inLines.Load()+l.stats.inFlight.Load()))
	}
	return most
}

// noteDelay records that the writes of datagrams, which began to arrive at the given time, have been settled.
func (l *loop) noteDelay(since time.Time) {
	if since.IsZero() {
		return
	}
	delay := max(1, int64(l.now.Sub(since)))
	if delay > l.stats.longestDelay.Load() {
		l.stats.longestDelay.Store(delay)
	}
}

// TakeDelay returns the longest time from the delivery of a datagram to its commit, among the commits since the last
// call. The result is 0 if no datagram has been committed. It takes no lock.
func (s *Shell) TakeDelay() (longest time.Duration) {
	for _, l := range s.loops {
		longest = max(longest, time.Duration(l.stats.longestDelay.Swap(0)))
	}
	return longest
}
