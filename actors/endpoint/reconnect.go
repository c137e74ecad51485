package endpoint

import (
	"fmt"
	"time"

	"dormouse/actors/internal/agenda"
	"dormouse/actors/internal/conn"
	"dormouse/actors/internal/work/gatewaywork"
	"dormouse/codec/exchange"
	"dormouse/codec/wire"
)

// reconnectPause is how long the server's requests wait for a device that has reconnected and is silent. After a resumed
// DTLS handshake or a TLS handshake, some clients send a Register or an Update, and would ignore or forget a request
// that arrived before it. Others, such as Anjay, keep their registration and send nothing.
const reconnectPause = 2 * time.Second

// errAwaitsOldStream rejects a new session while the device's previous TCP connection still has messages to deliver. It
// wraps ErrBusy, so the node that performed the handshake tries again. See conn.Conn.AwaitsOldStream.
var errAwaitsOldStream = fmt.Errorf("%w: the device's previous TCP connection still has messages to deliver", ErrBusy)

// reconnected counts a handshake as a contact of a registered device, and pauses the server's requests until the
// device's first message or until reconnectPause has passed.
func (e *Endpoint) reconnected(now time.Time) {
	e.contacted(now)
	e.isSilentSinceHandshake = true
}

func (e *Endpoint) reconnectPauseEnd() time.Time { return e.at.LastContact.Add(reconnectPause) }

func (e *Endpoint) isInReconnectPause(now time.Time) bool {
	return e.isSilentSinceHandshake && now.Before(e.reconnectPauseEnd())
}

// noteRequestsInPause records whether a request is waiting for the end of the reconnectPause that follows a handshake.
// If so, the endpoint stays in memory until the pause ends.
func (e *Endpoint) noteRequestsInPause(now time.Time) {
	e.awaitsEndOfPause = e.isInReconnectPause(now) && e.isDue(now, agenda.WhenAwake)
}

// awaitsOldStream reports whether a Register or Update must be ignored for now, because the device's previous TCP
// connection still has messages to deliver. The request is then handled when it is retransmitted. The call closes the
// previous connection, so the caller must first have checked that the request is valid and complete.
//
// The argument before is what unfinishedUpload returned before the request was read. If the request is the last block
// of a block-wise body, the earlier blocks are restored from it, so that the retransmission can complete the body.
func (e *Endpoint) awaitsOldStream(now time.Time, d *Datagram, before exchange.UploadSet, fx *Effects) bool {
	isDeferred := e.conn().DefersRequest(now, d.Path, &d.Message, fx)
	if isDeferred && isBlock(&d.Message) {
		e.setUpload(d, before)
	}
	return isDeferred
}

// pathReplaced handles a change of the device's return path from old to the current one, and reports whether the device
// has switched to, from or between TCP connections. In that case it aborts the old connection, drops unfinished
// uploads, and schedules the observations again, because they end with their connection (RFC 8323, section 7).
func (e *Endpoint) pathReplaced(now time.Time, old wire.ReturnPath, fx *Effects) (isNewConnection bool) {
	if old.SamePeer(e.at.Path) || !old.IsStream() && !e.at.Path.IsStream() {
		return false
	}
	if old.IsStream() {
		e.conn().AbortStream(old, conn.WhyConnectedAgain, fx)
	}
	e.dropUploads() // the last block of a request from an abandoned path must not displace the new one
	observeAgain(e, now, fx)
	return true
}

func (h connHost) IsPathLost() bool { return h.e.at.Displaced }

func (h connHost) RequestNotWritten(token []byte) {
	if h.e.task != nil && h.e.client.Owns(token) {
		h.e.task.out().unwritten++
	}
}

func (h connHost) StreamClosed(now time.Time, fx *Effects) {
	h.e.gateway().ReachabilityChanged(now, fx)
}

// observeAgain schedules new Observe requests for all observations of a device and of its end devices, after the
// device's connection has been replaced. Incomplete block-wise notifications are abandoned.
func observeAgain(e *Endpoint, now time.Time, fx *Effects) {
	if !e.known || !e.at.Registered {
		return
	}
	e.gateway().VisitAll(now, fx, func(m *gatewaywork.Member) { observeAgain(endpointOf(m.Device()), now, fx) })
	e.rests().abandonAll(now)
	e.observer().ConnectionReplaced()
}
