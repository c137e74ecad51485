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

// burstDetector watches the rate of the changes that run on this node.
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

// noteChange counts a method or an item of ChangeAll. After a burst, the store remembers its reads for a second.
func (d *Door) noteChange() {
	isBurst := d.bursts.note()
	if !isBurst || d.Env == nil {
		return
	}
	store, hasMemo := d.Env.State.(interface{ ExpectRepeatedReads() })
	if hasMemo {
		store.ExpectRepeatedReads()
	}
}
