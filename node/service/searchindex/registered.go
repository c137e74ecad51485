package searchindex

import (
	"context"
	"encoding/binary"
	"sync/atomic"
	"time"

	"dormouse/actors/endpoint"
	"dormouse/codec/ids"
	"dormouse/codec/wire"
)

const (
	// countedRanges is the number of key ranges of a shard that are counted separately.
	countedRanges = 256
	// countStep is about how many records the counter reads for one request, or between two pauses.
	countStep = 2048
	// countPause separates the steps that no request waits for, and idleCountPause the looks for new shards.
	countPause     = 100 * time.Millisecond
	idleCountPause = 10 * time.Second
	// maxCountAge is how long the counts are reused if the counter is not told of writes.
	maxCountAge = 3 * time.Minute
)

// RegisteredCounter counts the registered devices in the shards that this node leads. It reads the contact records of
// each shard once, in small steps. From then on, it reads only the key ranges in which a registration has changed.
type RegisteredCounter struct {
	options  Options
	requests chan chan struct{} // Run closes each channel after one step
	shards   []registeredShard
	isTold   atomic.Bool // Wrote has been called
	turn     int         // the shard at which the next step begins
}

type registeredShard struct {
	isCurrent [countedRanges]atomic.Bool
	total     atomic.Pointer[int] // as of the last pass over the ranges; nil if there was none in this leadership

	// Only Run uses these fields.
	counts    [countedRanges]int
	isWanted  bool // a request has asked for a pass
	next      int  // the range at which the pass continues
	countedAt time.Time
}

// NewRegisteredCounter returns a counter, which works while its Run method runs.
func NewRegisteredCounter(o Options) *RegisteredCounter {
	return &RegisteredCounter{options: o, requests: make(chan chan struct{}), shards: make([]registeredShard, o.Shards)}
}

// rangeOf divides the handles of a shard evenly, as ids.Shards.OfHandle divides them among the shards.
func (c *RegisteredCounter) rangeOf(id ids.Endpoint) int {
	return int(uint64(id.Handle()) * uint64(c.options.Shards) * countedRanges >> 32 % countedRanges)
}

// startOf returns the first key of a range, or nil for both ends of the shard.
func (c *RegisteredCounter) startOf(shard ids.Shard, i int) []byte {
	if i%countedRanges == 0 {
		return nil
	}
	all := uint64(c.options.Shards) * countedRanges
	number := uint64(shard)*countedRanges + uint64(i)
	return binary.BigEndian.AppendUint32(nil, uint32((number<<32+all-1)/all))
}

// Wrote tells the counter of committed batches. A device's registration record changes whenever its count does.
func (c *RegisteredCounter) Wrote(batches []wire.ShardBatch) {
	c.isTold.Store(true)
	for _, b := range batches {
		if int(b.Shard) >= len(c.shards) || b.Batch == nil {
			continue
		}
		s := &c.shards[b.Shard]
		_ = b.Batch.Each(func(w wire.Write) error { // a committed batch is well-formed
			if w.Class != wire.ClassRegistration {
				return nil
			}
			if id, err := ids.ParseEndpoint(w.Key); err == nil && w.Kind != wire.DeleteRange {
				s.isCurrent[c.rangeOf(id)].Store(false)
			} else {
				s.outdateAll()
			}
			return nil
		})
	}
}

func (s *registeredShard) outdateAll() {
	for i := range s.isCurrent {
		s.isCurrent[i].Store(false)
	}
}

// Count returns the number of registered devices. It uses a shard's previous count if ctx ends first, or if more has
// changed than one step can read. known is false if a shard has not been counted yet, or cannot be read.
func (c *RegisteredCounter) Count(ctx context.Context) (total int, known bool) {
	done := make(chan struct{})
	select {
	case c.requests <- done:
	case <-ctx.Done():
	}
	select {
	case <-done:
	case <-ctx.Done():
	}
	for shard := range ids.Shard(c.options.Shards) {
		if !c.options.Leads(shard) {
			continue
		}
		count := c.shards[shard].total.Load()
		if count == nil {
			return 0, false
		}
		total += *count
	}
	return total, true
}

// Run does the counting for Count until ctx is done.
func (c *RegisteredCounter) Run(ctx context.Context) {
	for pause := idleCountPause; ; {
		select {
		case done := <-c.requests:
			for i := range c.shards {
				c.shards[i].isWanted = true
			}
			pause = c.step()
			close(done)
		case <-time.After(pause):
			pause = c.step()
		case <-ctx.Done():
			return
		}
	}
}

// step continues the passes that are due, and returns the pause until the next step.
func (c *RegisteredCounter) step() time.Duration {
	left := countStep
	for range c.shards {
		s := &c.shards[c.turn]
		if !c.options.Leads(ids.Shard(c.turn)) {
			s.total.Store(nil)
		} else if s.isWanted || s.total.Load() == nil {
			left = c.continuePass(ids.Shard(c.turn), left)
			if s.next > 0 {
				return countPause
			}
		}
		c.turn = (c.turn + 1) % len(c.shards)
	}
	return idleCountPause
}

// continuePass counts the next outdated ranges of a shard, and returns how many more records the step may read.
func (c *RegisteredCounter) continuePass(shard ids.Shard, left int) int {
	s := &c.shards[shard]
	if !c.isTold.Load() && time.Since(s.countedAt) >= maxCountAge {
		s.outdateAll()
		s.countedAt = time.Now()
	}
	for s.next < countedRanges {
		if s.isCurrent[s.next].Load() {
			s.next++
			continue
		}
		if left <= 0 && s.next > 0 {
			return left
		}
		read, err := c.countRanges(shard, left)
		left -= read
		if err != nil {
			s.outdateAll()
			s.next = 0
			s.total.Store(nil)
			return left
		}
	}
	total := 0
	for _, count := range s.counts {
		total += count
	}
	s.total.Store(&total)
	s.next = 0
	s.isWanted = false
	return left
}

// countRanges counts adjacent outdated ranges with one scan. After limit records, it stops at the end of a range.
func (c *RegisteredCounter) countRanges(shard ids.Shard, limit int) (read int, err error) {
	s := &c.shards[shard]
	first := s.next
	for s.next < countedRanges && !s.isCurrent[s.next].Load() {
		s.isCurrent[s.next].Store(true) // before the scan, so that no write is missed
		s.counts[s.next] = 0
		s.next++
	}
	end := s.next
	current := first
	var contact endpoint.Contact
	err = c.options.State.Scan(shard, wire.ClassContact, c.startOf(shard, first), c.startOf(shard, end), false, func(key, record []byte) bool {
		id, err := ids.ParseEndpoint(key)
		if err != nil {
			return true
		}
		if read >= limit && c.rangeOf(id) > current {
			s.next = c.rangeOf(id)
			return false
		}
		read++
		current = c.rangeOf(id)
		err = contact.Parse(record)
		if err == nil && contact.Registered {
			s.counts[current]++
		}
		return true
	})
	for i := s.next; i < end; i++ {
		s.isCurrent[i].Store(false)
	}
	return read, err
}
