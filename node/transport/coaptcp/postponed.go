package coaptcp

import (
	"slices"
	"time"

	"dormouse/codec/coap"
	"dormouse/codec/exchange"
	"dormouse/internal/util/timing"
)

// An endpoint does not acknowledge a notification for which it has no room, for example on a full disk. Over UDP, the
// device's other messages arrive all the same. The relay therefore postpones such a notification, together with the later
// ones of the same observation. It offers the oldest again until a device on UDP would have given up.

// postponePause is the time between two offers. It is longer than the silence after which a device's new connection takes
// over, so postponed notifications cannot hold up that connection.
const postponePause = 3 * time.Second

// postponeFirst takes the first message out of the line.
func (q *inbox) postponeFirst(now time.Time, out *output) {
	m := q.messages[0]
	q.pop()
	switch {
	case m.postponedAt.IsZero():
		if len(q.postponed) == 0 {
			q.nextOffer = now.Add(postponePause)
		}
		m.postponedAt = now
		q.postponed = append(q.postponed, m)
	case now.Sub(timing.Max(m.postponedAt, q.lastRelief)) >= exchange.MaxTransmitWait:
		q.noteDropped(1, out)
	default:
		q.postponed = slices.Insert(q.postponed, 0, m)
		q.nextOffer = now.Add(postponePause)
	}
}

// settlePostponed takes the endpoint's ACK or Reset for a notification that had been postponed.
func (q *inbox) settlePostponed(now time.Time, ack *coap.Message, out *output) {
	q.lastRelief = now
	if ack.Type == coap.Reset { // the observation has ended in the meantime
		q.noteDropped(1, out)
	}
}

// selectNext moves the message that must be forwarded next to the front, and reports whether there is one.
func (q *inbox) selectNext(now time.Time, out *output) bool {
	if len(q.postponed) > 0 && !now.Before(q.nextOffer) {
		q.messages = slices.Insert(q.messages, 0, q.postponed[0])
		q.postponed = withoutFirst(q.postponed)
		return true
	}
	isSameObservation := func(m inbound) bool { return string(m.observation) == string(q.messages[0].observation) }
	for len(q.messages) > 0 && slices.ContainsFunc(q.postponed, isSameObservation) {
		q.postponeFirst(now, out)
	}
	return len(q.messages) > 0
}
