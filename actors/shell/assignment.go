package shell

import (
	"sync"
	"sync/atomic"

	"dormouse/codec/ids"
)

// assignment maps each shard to the event loop that runs it. When this node becomes a shard's leader, the shard is
// assigned to the loop with the fewest shards, and stays there until the leadership ends. A message that reaches a
// shard's former loop is handled like one that reaches a former leader.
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

// lead assigns a shard that this node has begun to lead to the event loop with the fewest shards. If the shard's
// previous loop is still cleaning up after an earlier leadership, the shard stays with that loop.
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

// yield records that this node no longer leads the shard, and removes the shard from its event loop's load count. The
// loop must call [assignment.closed] once it has released the shard's state.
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
