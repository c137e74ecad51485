package coaptcp

import (
	"time"

	"dormouse/actors/conn"
	"dormouse/codec/coap"
	"dormouse/codec/ids"
	"dormouse/internal/util/timing"
)

const (
	// maxFrame is the length in bytes of the longest frame that the server announces. It is the default of RFC 8323, so a
	// client may send before it has the server's CSM, and no client uses blocks of more than 1024 bytes (BERT).
	maxFrame = coap.DefaultMaxMessageSize
	// maxResponseFrame is the length of the longest response or notification that the server accepts nevertheless. Some
	// clients do not split these into blocks.
	maxResponseFrame = 16 << 10
	// bindTimeout is how long an unencrypted connection may exist without a successful Register or Update, and how long
	// any connection may remain after a De-register.
	bindTimeout = 2 * time.Minute
	// pongTimeout is how long the server waits for any frame after it has sent a Ping.
	pongTimeout = 93 * time.Second
)

// relay is the protocol state of one connection. It does no I/O and reads no clock: its methods take the time, and add
// what must be done to an output.
type relay struct {
	key       ids.Key
	pingAfter time.Duration // the silence after which the device gets a Ping; 0 for never

	// endpoint is the device that uses the connection, or 0. A TLS handshake fixes it. Otherwise it is the endpoint of
	// the last Register or Update that has succeeded.
	endpoint        ids.Endpoint
	name            string // of that endpoint, if the connection has shown it
	isAuthenticated bool

	inbox        inbox
	written      writtenMessages
	observations observations
	request      openRequest

	deviceMaxFrame int
	heard          time.Time
	isPinging      bool // a Ping after pingAfter is unanswered
	isProbing      bool // a Ping after a request is unanswered
	lastLifeSign   time.Time
	// unregisteredSince is when the connection was opened or its device has de-registered. It is zero while the connection
	// is in use.
	unregisteredSince time.Time

	// farewell is the Abort or Release that the device gets when the connection closes. It is set once the server has
	// decided to close the connection.
	farewell *coap.Message
	// graceEnd is until when a stopping node waits for the response to the open request.
	graceEnd time.Time

	hasStoppedReceiving bool // the reader has been told to see the end of the stream
	hasLastFrame        bool // the device has said that it will send no more
	isClosed            bool // nothing more is read from the connection or written to it
	isDone              bool // the inbox has also been emptied, and the endpoint has been told
}

// output is what a relay wants done.
type output struct {
	frames   []byte    // to write to the device
	forwards []forward // to send to endpoints, in this order
	fault    *Fault    // why the relay has aborted the connection, if the device is to blame
	rejected []rejectedRequest
	dropped  int // the number of the device's messages that will never be delivered

	// stopsReceiving means that the reader must see the end of the stream once it has read what has already arrived.
	stopsReceiving bool
}

type forward struct {
	to       ids.Endpoint
	datagram []byte
	age      time.Duration // see Options.Forward
}

// newRelay starts a relay, and adds the server's CSM to out. random makes the message IDs of a device's connections
// differ, and spreads the retransmissions of many connections.
func newRelay(now time.Time, key ids.Key, pingAfter time.Duration, random uint32, out *output) *relay {
	csm := coap.Message{Code: coap.CSM}
	csm.AddUint(coap.OptMaxMessageSize, maxFrame)
	csm.Add(coap.OptBlockWiseTransfer, nil)
	out.write(&csm)
	return &relay{
		key: key, pingAfter: pingAfter, inbox: newInbox(random),
		deviceMaxFrame: coap.DefaultMaxMessageSize, unregisteredSince: now, heard: now,
	}
}

// authenticate fixes the endpoint of a TLS connection.
func (r *relay) authenticate(endpoint ids.Endpoint, name string) {
	r.endpoint = endpoint
	r.name = name
	r.isAuthenticated = true
	r.unregisteredSince = time.Time{}
}

// write adds one of the server's own messages, or a parsed one. Both can always be encoded.
func (o *output) write(m *coap.Message) { o.frames, _ = m.AppendFrame(o.frames) }

func (o *output) forward(to ids.Endpoint, m *coap.Message) {
	datagram, _ := m.Append(nil)
	o.forwards = append(o.forwards, forward{to: to, datagram: datagram})
}

// reportClosed tells an endpoint that it no longer has the connection. unwritten is the token of the endpoint's request
// that could not be written for that reason, or nil.
func (o *output) reportClosed(to ids.Endpoint, unwritten []byte) {
	o.forward(to, &coap.Message{Type: coap.NonConfirmable, Code: conn.RelayClosed, Token: unwritten})
}

// reportUnwritten tells an endpoint that its request with the given token has not been written to the connection, which
// has not been reported closed yet.
func (o *output) reportUnwritten(to ids.Endpoint, token []byte) {
	o.forward(to, &coap.Message{Type: coap.NonConfirmable, Code: conn.RelayNotWritten, Token: token})
}

// abort ends the connection with an Abort that says why. The messages in the inbox are still delivered.
func (r *relay) abort(now time.Time, why string, out *output) {
	r.farewell = &coap.Message{Code: coap.Abort, Payload: []byte(why)}
	r.close(now, out)
}

// reject is abort for a fault of the device, which is listed among the rejected devices.
func (r *relay) reject(now time.Time, kind FaultKind, why string, out *output) {
	if !r.isClosed {
		out.fault = &Fault{Kind: kind, Why: why, Endpoint: r.endpoint, Name: r.name}
	}
	r.abort(now, why, out)
}

// finish ends the connection with a farewell once everything that the device has sent so far is delivered.
func (r *relay) finish(now time.Time, code coap.Code, why string, out *output) {
	if r.farewell == nil {
		r.farewell = &coap.Message{Code: code, Payload: []byte(why)}
	}
	r.hurry(now, out)
	r.advance(now, out)
}

// release finishes the connection because the node is stopping. The device is told that it may connect again.
func (r *relay) release(now time.Time, out *output) {
	r.graceEnd = now.Add(responseGrace)
	r.finish(now, coap.Release, "the server node is stopping", out)
}

// abandon ends the connection at once, and drops the messages in the inbox.
func (r *relay) abandon(now time.Time, out *output) {
	r.inbox.clear(out)
	r.close(now, out)
}

// finishReceiving closes the connection once the requests that have arrived are answered (RFC 8323, section 5.5).
func (r *relay) finishReceiving(now time.Time, out *output) {
	r.hasLastFrame = true
	r.advance(now, out)
}

// close notes that the connection has ended. A device may close it directly behind its last notification or Send, so
// the relay lives on until its inbox is empty.
func (r *relay) close(now time.Time, out *output) {
	r.stopWriting(out)
	r.advance(now, out)
}

func (r *relay) stopWriting(out *output) {
	if !r.isClosed && r.farewell != nil {
		out.write(r.farewell)
	}
	r.isClosed = true
}

func (r *relay) isEnding() bool { return r.isClosed || r.hasLastFrame }

// isDraining reports whether the server has decided to close the connection of a device. There is then little time to
// read the device's last messages, so the reader must not wait for turns.
func (r *relay) isDraining() bool { return r.farewell != nil && r.endpoint != 0 }

// isCatchingUp reports whether the connection is to be closed, and is still being read.
func (r *relay) isCatchingUp() bool {
	return r.farewell != nil && !r.hasStoppedReceiving && !r.isEnding()
}

// lastReadTime returns until when a connection that is to be closed must be read (RFC 8323, section 5.5).
func (r *relay) lastReadTime() time.Time {
	if r.request.exists() {
		return timing.Max(r.inbox.caughtUpTime(), r.graceEnd)
	}
	return r.inbox.caughtUpTime()
}

// deadline returns when tick must be called, or the zero time for never.
func (r *relay) deadline() time.Time {
	switch {
	case r.isDone:
		return time.Time{}
	case r.inbox.isWaiting():
		return r.inbox.deadline()
	case len(r.inbox.postponed) > 0:
		return r.inbox.nextOffer
	case r.isCatchingUp():
		return r.lastReadTime()
	case !r.unregisteredSince.IsZero():
		return r.unregisteredSince.Add(bindTimeout)
	case r.pingAfter == 0:
		return time.Time{}
	case r.isPinging:
		return r.heard.Add(r.pingAfter + pongTimeout)
	}
	return r.heard.Add(r.pingAfter)
}

// tick does what is due at the deadline.
func (r *relay) tick(now time.Time, out *output) {
	deadline := r.deadline()
	switch {
	case deadline.IsZero() || now.Before(deadline):
	case r.inbox.isWaiting():
		r.retransmit(now, out)
	case len(r.inbox.postponed) > 0, r.isCatchingUp():
		r.advance(now, out)
	case !r.unregisteredSince.IsZero():
		r.abort(now, "no device has registered over this connection within two minutes", out)
	case r.isPinging:
		r.abort(now, "the device has not answered a Ping", out)
	default:
		r.isPinging = true
		r.heard = timing.Max(r.heard, now.Add(-r.pingAfter))
		out.write(&coap.Message{Code: coap.Ping})
	}
}
