package shell

import (
	"slices"
	"time"

	"dormouse/actors/endpoint"
)

// When a shard moves to a new leader, the datagrams queued at the old leader are older than those that
// reach the new leader directly. The old leader therefore forwards them before it serves any other
// device. Meanwhile the new leader holds all of the shard's datagrams in its overload queue (the
// waiting room), and then serves each device's datagrams in order of arrival. The old leader may have
// crashed, so the handover ends after a pause rather than with a message.

const (
	// handOverPause is how long a shard's new leader keeps holding back datagrams after the last datagram
	// that the old leader forwarded. The whole wait lasts at most maxHandOver.
	handOverPause = 300 * time.Millisecond
	maxHandOver   = 5 * time.Second
	// arrivalSlack is the tolerated error in an arrival time that another node has reported.
	arrivalSlack = 10 * time.Millisecond
)

// handOver holds the deadlines for a change of shard leader. Until they pass, the new leader holds back
// incoming datagrams, so that the older datagrams that the previous leader forwards are processed first.
// Times are on the event loop's clock. The zero value holds nothing back.
type handOver struct{ holdUntil, holdLimit int64 }

func (h *handOver) holds() bool { return h.holdUntil != 0 }

func (h *handOver) beginHold(now int64) {
	h.holdUntil = now + int64(handOverPause)
	h.holdLimit = now + int64(maxHandOver)
}

// holdsBack reports whether the datagram d must wait because the shard's previous leader may still be
// forwarding older datagrams. If d is itself such a forwarded datagram (d.Late), the wait is extended.
func (h *handOver) holdsBack(d *endpoint.Datagram, now int64) bool {
	if h.holds() && d.Late {
		h.holdUntil = min(now+int64(handOverPause), h.holdLimit)
	}
	return h.holds()
}

// followLeaders updates the queue of waiting datagrams after shards have changed leaders. Datagrams for a shard that
// this event loop has gained are released once the old leader has had time to forward its own. Datagrams for a shard
// that it has lost are scheduled for forwarding.
func (l *loop) followLeaders() {
	n := &l.lines
	shards := l.options.Env.Shards
	for _, s := range l.led {
		if s.holds() && l.clock >= s.holdUntil {
			s.handOver = handOver{}
			n.room.Advance(func(handle uint32) bool { return shards.OfHandle(handle) == s.ID })
		}
	}
	n.holding = slices.ContainsFunc(l.led, (*shard).holds)
	if n.leadsChanged {
		// The list interleaves the shards, so that no new leader sees a pause and ends its hold early.
		n.leaving = n.room.Handles(func(handle uint32) bool { return l.shards[shards.OfHandle(handle)] == nil })
		n.leadsChanged = false
	}
}

// insertByArrival inserts w into a device's list of datagrams, which is ordered by arrival time. Time
// differences of up to arrivalSlack are ignored.
func insertByArrival(list []waiter, w waiter) []waiter {
	at := len(list)
	for at > 0 && list[at-1].Arrived.Sub(w.Arrived) > arrivalSlack {
		at--
	}
	return slices.Insert(list, at, w)
}
