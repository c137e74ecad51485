package coaptcp

import (
	"slices"
	"time"

	"dormouse/actors/conn"
	"dormouse/actors/intake"
	"dormouse/codec/coap"
	"dormouse/codec/exchange"
	"dormouse/codec/ids"
	"dormouse/internal/util/timing"
)

// maxInbox is how many messages of a device may wait for their endpoint. The server stops reading from a connection
// whose inbox is full. Until then it keeps reading, because it must answer Pings while the endpoint is overloaded.
const maxInbox = 16

// An inbox is also full if its messages have maxInboxBytes, or if maxSetAside postponed notifications or Pings wait.
const (
	maxInboxBytes = 64 << 10
	maxSetAside   = 256
)

// An endpoint asks for a Register or Update to be repeated while the device's previous connection is still open; see
// actors/conn/handover.go.
const (
	// quickRepeatPause is the pause before such a repetition.
	quickRepeatPause = 100 * time.Millisecond
	// maxAbandonedWait ends the repetitions for a connection that the device has closed without waiting for the response.
	// The other connection is then most likely the newer one.
	maxAbandonedWait = 5 * time.Second
)

// inbox holds the messages from a device that its endpoint has not acknowledged. Only the oldest is forwarded, because
// the endpoint may recognise duplicates of only the last two requests after a restart. That also keeps their order.
type inbox struct {
	messages []inbound
	received uint64 // the number of IDs that have been given out
	lastID   uint16
	heldBack time.Time // the last time at which the server did not keep up with the connection

	postponed   []inbound // see postponed.go; the oldest first
	nextOffer   time.Time
	lastRelief  time.Time // when the endpoint has last taken a postponed notification
	pings       []custodyPing
	hasDropped  bool
	hasRejected bool // the endpoint has rejected a notification since the last Pong for a custodyPing

	firstTimeout time.Duration
	// These fields concern the oldest message. firstSent is zero until it has been forwarded.
	firstSent, nextSend time.Time
	timeout             time.Duration
	isAskedFor          bool // the endpoint has asked for the next repetition
}

// inbound is a device's message as a confirmable datagram.
type inbound struct {
	datagram  []byte
	messageID uint16
	target    intake.Target
	// to is the endpoint that the message names. If it names none, to is 0 until the message is forwarded.
	to   ids.Endpoint
	name string // from a Register

	number      uint64    // grows with each message of the connection
	observation []byte    // the token of a notification or a response; empty for a request
	postponedAt time.Time // zero unless it has been postponed
}

func newInbox(random uint32) inbox {
	jitter := time.Duration(random>>16) * (exchange.DefaultAckTimeout / 2) >> 16
	return inbox{lastID: uint16(random), firstTimeout: exchange.DefaultAckTimeout + jitter}
}

func (q *inbox) nextID() uint16 {
	q.received++
	q.lastID++
	return q.lastID
}

func (q *inbox) isFull() bool {
	return len(q.messages) >= maxInbox || max(len(q.postponed), len(q.pings)) >= maxSetAside ||
		countBytes(q.messages)+countBytes(q.postponed) >= maxInboxBytes
}

func countBytes(messages []inbound) (bytes int) {
	for i := range messages {
		bytes += len(messages[i].datagram)
	}
	return bytes
}

func (q *inbox) len() int        { return len(q.messages) + len(q.postponed) }
func (q *inbox) isWaiting() bool { return !q.firstSent.IsZero() }

func (q *inbox) holds(messageID uint16) bool {
	hasID := func(m inbound) bool { return m.messageID == messageID }
	return slices.ContainsFunc(q.messages, hasID) || slices.ContainsFunc(q.postponed, hasID)
}

// waiting returns the message that has been forwarded and is not acknowledged, or nil.
func (q *inbox) waiting() *inbound {
	if !q.isWaiting() {
		return nil
	}
	return &q.messages[0]
}

func (q *inbox) pop() {
	q.messages = withoutFirst(q.messages)
	q.firstSent = time.Time{}
}

// withoutFirst returns nil instead of an empty list, so that an idle connection keeps no memory for its inbox.
func withoutFirst[T any](list []T) []T {
	if len(list) == 1 {
		return nil
	}
	return slices.Delete(list, 0, 1)
}

func (q *inbox) clear(out *output) {
	q.noteDropped(q.len(), out)
	q.messages = nil
	q.postponed = nil
	q.firstSent = time.Time{}
}

func (q *inbox) noteDropped(count int, out *output) {
	out.dropped += count
	q.hasDropped = q.hasDropped || count > 0
}

// caughtUpTime returns from when an empty inbox shows that the device has nothing more to deliver. While the inbox was
// full or the reader took turns, TCP's flow control may have held back messages at the device, and they take a moment to
// follow.
func (q *inbox) caughtUpTime() time.Time { return q.heldBack.Add(time.Second) }

func (q *inbox) noteHeldBack(until time.Time) { q.heldBack = timing.Max(q.heldBack, until) }

func (q *inbox) giveUpTime() time.Time { return q.firstSent.Add(exchange.MaxTransmitWait) }

func (q *inbox) deadline() time.Time {
	if q.nextSend.After(q.giveUpTime()) {
		return q.giveUpTime()
	}
	return q.nextSend
}

// advance forwards the oldest message unless one is waiting for its acknowledgement. It finishes the relay of a
// connection that is ending once the inbox is empty.
func (r *relay) advance(now time.Time, out *output) {
	q := &r.inbox
	for !q.isWaiting() && q.selectNext(now, out) {
		m := &q.messages[0]
		if m.to == 0 {
			m.to = r.endpoint
		}
		if m.to == 0 {
			r.answerUnregistered(m, out)
			q.hasDropped = q.hasDropped || len(m.observation) > 0
			q.pop()
			continue
		}
		q.firstSent = now
		q.timeout = q.firstTimeout
		q.nextSend = now.Add(q.firstTimeout)
		q.isAskedFor = false
		r.forwardWaiting(now, out)
	}
	r.confirmCustody(out)
	if q.isFull() {
		q.noteHeldBack(now)
	}
	if r.isCatchingUp() && q.len() == 0 && !now.Before(r.lastReadTime()) {
		r.hasStoppedReceiving = true
		out.stopsReceiving = true
	}
	if r.isEnding() && !r.isDone && q.len() == 0 {
		r.stopWriting(out)
		r.isDone = true
		if r.endpoint != 0 {
			out.reportClosed(r.endpoint, nil)
		}
	}
}

// forwardWaiting sends the waiting message to its endpoint. A request that would bind the connection to a device carries
// its age, so that its repetitions cannot displace a connection that the device has made later.
func (r *relay) forwardWaiting(now time.Time, out *output) {
	m := r.inbox.waiting()
	f := forward{to: m.to, datagram: m.datagram}
	if m.target.IsAnnouncement() && m.to != r.endpoint {
		f.age = now.Sub(r.inbox.firstSent)
	}
	out.forwards = append(out.forwards, f)
}

// hurry repeats the waiting message now, unless it has just been sent. Its back-off may have grown to many seconds while
// the endpoint's shard had no leader.
func (r *relay) hurry(now time.Time, out *output) {
	q := &r.inbox
	if lastSent := q.nextSend.Add(-q.timeout); q.isWaiting() && now.Sub(lastSent) >= 5*quickRepeatPause {
		q.timeout = q.firstTimeout / 2
		r.retransmit(now, out)
	}
}

// retransmit repeats the waiting message with the back-off of CoAP, and gives up when a device on UDP would.
func (r *relay) retransmit(now time.Time, out *output) {
	q := &r.inbox
	m := r.inbox.waiting()
	switch {
	case !now.Before(q.giveUpTime()):
		q.clear(out)
		r.abort(now, "the server could not process a message within 93 seconds; connect again later", out)
	case q.isAskedFor && r.isEnding() && now.Sub(q.firstSent) >= maxAbandonedWait:
		q.clear(out)
		r.advance(now, out)
	case q.isAskedFor:
		if !r.isEnding() {
			out.forward(m.to, &coap.Message{Type: coap.NonConfirmable, Code: conn.RelayStillOpen})
		}
		q.nextSend = now.Add(q.timeout)
		q.isAskedFor = false
		r.forwardWaiting(now, out)
	case r.isEnding() && m.target.IsAnnouncement():
		// The connection is of no further use, and the device may have registered over a new connection since.
		q.pop()
		q.hasDropped = true
		r.advance(now, out)
	default:
		q.timeout *= 2
		q.nextSend = now.Add(q.timeout)
		r.forwardWaiting(now, out)
	}
}
