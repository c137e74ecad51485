package shell

import (
	"sync"
	"sync/atomic"

	"dormouse/codec/ids"
)

// assignment decides which loop runs a shard. A shard goes to the loop with the fewest shards when its leadership
// begins, and stays there. A message that reaches its former loop is treated like one that reaches a former leader.
type assignment struct {
	loops []atomic.Int32 // by shard

	mu      sync.Mutex
	isLed   []bool // by shard, between the calls of Lead and Yield
	closing []int  // by shard, the calls of Yield that its loop has not carried out yet
	led     []int  // by loop, the number of its shards
}

func newAssignment(shards, loops int) *assignment {
	a := &assignment{loops: make([]atomic.Int32, shards), isLed: make([]bool, shards), closing: make([]int, shards), led: make([]int, loops)}
	for shard := range a.loops {
		a.loops[shard].Store(int32(shard % loops))
	}
	return a
}

// lead chooses the loop for a new leadership. While the previous one is being closed, that is the same loop.
func (a *assignment) lead(id ids.Shard) {
	a.mu.Lock()
	defer a.mu.Unlock()
	if a.isLed[id] {
		return
	}
	best := int(a.loops[id].Load())
	for loop, count := range a.led {
		if count < a.led[best] && a.closing[id] == 0 {
			best = loop
		}
	}
	a.isLed[id] = true
	a.led[best]++
	a.loops[id].Store(int32(best))
}

// yield ends a leadership. The loop must call closed when it has dropped the shard.
func (a *assignment) yield(id ids.Shard) {
	a.mu.Lock()
	defer a.mu.Unlock()
	if a.isLed[id] {
		a.led[a.loops[id].Load()]--
	}
	a.isLed[id] = false
	a.closing[id]++
}

func (a *assignment) closed(id ids.Shard) {
	a.mu.Lock()
	defer a.mu.Unlock()
	a.closing[id]--
}
