package roster

import (
	"context"
	"sync"
	"time"

	"dormouse/actors/endpoint"
	"dormouse/codec/ids"
	"dormouse/codec/wire"
)

const (
	// recountFactor is how many times longer a count is reused than it took to make. Counting therefore uses
	// about half a percent of a core, however often the count is requested.
	recountFactor = 200
	// maxCountAge limits how long a count is reused.
	maxCountAge = 5 * time.Minute
)

// RegisteredCounter counts the registered devices in the shards that this node leads. It reads the contact
// records on demand, so it adds no work to a device's messages and keeps no table in memory.
type RegisteredCounter struct {
	options  Options
	requests chan chan struct{} // Run closes each channel when the counts are up to date
	counts   sync.Map           // ids.Shard -> int
}

// NewRegisteredCounter returns a counter, which works while its Run method runs.
func NewRegisteredCounter(o Options) *RegisteredCounter {
	return &RegisteredCounter{options: o, requests: make(chan chan struct{})}
}

// Count returns the number of registered devices. If ctx ends before the counting does, Count uses the previous
// counts. known is false if a shard has not been counted yet, or cannot be read.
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
		count, found := c.counts.Load(shard)
		if !found {
			return 0, false
		}
		total += count.(int)
	}
	return total, true
}

// Run does the counting for Count until ctx is done.
func (c *RegisteredCounter) Run(ctx context.Context) {
	var validUntil time.Time
	for {
		select {
		case done := <-c.requests:
			began := time.Now()
			isStale := !began.Before(validUntil)
			c.updateCounts(ctx, isStale)
			if isStale {
				validUntil = began.Add(min(recountFactor*time.Since(began), maxCountAge))
			}
			close(done)
		case <-ctx.Done():
			return
		}
	}
}

// updateCounts counts the shards that this node has begun to lead, or all that it leads if isStale is true.
func (c *RegisteredCounter) updateCounts(ctx context.Context, isStale bool) {
	var contact endpoint.Contact
	for shard := range ids.Shard(c.options.Shards) {
		if !c.options.Leads(shard) {
			c.counts.Delete(shard)
			continue
		}
		if _, found := c.counts.Load(shard); found && !isStale {
			continue
		}
		count := 0
		err := c.options.State.Scan(shard, wire.ClassContact, nil, nil, false, func(key, record []byte) bool {
			if _, err := ids.ParseEndpoint(key); err == nil && contact.Parse(record) == nil && contact.Registered {
				count++
			}
			return ctx.Err() == nil
		})
		if err != nil || ctx.Err() != nil {
			c.counts.Delete(shard)
		} else {
			c.counts.Store(shard, count)
		}
	}
}
