package owner

import (
	"sync/atomic"
	"time"
)

// A burst is burstCalls changes within burstTime. It indicates a change of many devices, whichever node has received the request.
const (
	burstCalls = 64
	burstTime  = 500 * time.Millisecond
)

// burstDetector watches the rate of the methods that run on this node.
type burstDetector struct {
	calls atomic.Int64
	began atomic.Int64 // when the present group of burstCalls calls began, in Unix nanoseconds
}

// note counts a call, and reports whether it completes a burst.
func (b *burstDetector) note() bool {
	if b.calls.Add(1)%burstCalls != 0 {
		return false
	}
	now := time.Now().UnixNano()
	return time.Duration(now-b.began.Swap(now)) < burstTime
}

// expectRepeatedReads tells the store that many devices are being changed. The store then remembers its reads for a second.
func (d *Door) expectRepeatedReads() {
	if d.Env == nil {
		return
	}
	store, hasMemo := d.Env.State.(interface{ ExpectRepeatedReads() })
	if hasMemo {
		store.ExpectRepeatedReads()
	}
}
