package endpoint

import (
	"fmt"
	"time"

	"dormouse/actors/agenda"
	"dormouse/actors/conn"
	"dormouse/actors/gateway/gatewaywork"
	"dormouse/codec/exchange"
	"dormouse/codec/wire"
)

// reconnectPause is how long the server holds back requests after a device has reconnected, unless the device sends a
// message first.
//
// After a resumed DTLS handshake or a TLS handshake, some clients ignore or forget requests until they have sent a
// Register or Update. Others, such as Anjay, send nothing, so the wait must be limited.
const reconnectPause = 2 * time.Second

// errAwaitsOldStream rejects a new session while the device's previous TCP connection still has messages to deliver. It
// wraps ErrBusy, so the node that performed the handshake tries again. See conn.Conn.AwaitsOldStream.
var errAwaitsOldStream = fmt.Errorf("%w: the device's previous TCP connection still has messages to deliver", ErrBusy)

// reconnected records that a registered device has completed a handshake. The server then holds back its requests until
// the device sends a message or reconnectPause has passed.
func (e *Endpoint) reconnected(now time.Time) {
	e.contacted(now)
	e.isSilentSinceHandshake = true
}

func (e *Endpoint) reconnectPauseEnd() time.Time { return e.at.LastContact.Add(reconnectPause) }

func (e *Endpoint) isInReconnectPause(now time.Time) bool {
	return e.isSilentSinceHandshake && now.Before(e.reconnectPauseEnd())
}

// noteRequestsInPause keeps the endpoint in memory if a request is being held back during the short pause after a
// handshake.
func (e *Endpoint) noteRequestsInPause(now time.Time) {
	e.awaitsEndOfPause = e.isInReconnectPause(now) && e.isDue(now, agenda.WhenAwake)
}

// awaitsOldStream reports whether a Register or Update must wait because the device's previous TCP connection still has
// messages to deliver. If so, the caller ignores the request until it is retransmitted.
//
// The call closes the previous connection, so the request must be valid and complete. The parameter before holds the
// block-wise reassembly state from before d was processed.
func (e *Endpoint) awaitsOldStream(now time.Time, d *Datagram, before exchange.UploadSet, fx *Effects) bool {
	isDeferred := e.conn().DefersRequest(now, d.Path, &d.Message, fx)
	if isDeferred && isBlock(&d.Message) {
		// Restore the earlier blocks, so that the retransmitted last block can complete the body.
		e.setUpload(d, before)
	}
	return isDeferred
}

// pathReplaced cleans up after a device has switched to, from or between TCP connections, and reports whether it has.
// It aborts the old connection, drops incomplete uploads and schedules new Observe requests.
func (e *Endpoint) pathReplaced(now time.Time, old wire.ReturnPath, fx *Effects) (isNewConnection bool) {
	if old.SamePeer(e.at.Path) || !old.IsStream() && !e.at.Path.IsStream() {
		return false
	}
	if old.IsStream() {
		e.conn().AbortStream(old, conn.WhyConnectedAgain, fx)
	}
	e.dropUploads() // the last block of a request from an abandoned path must not displace the new one
	// Observations end with their connection (RFC 8323, section 7).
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

// observeAgain schedules new Observe requests for all of a device's observations after its connection was replaced.
// Incomplete block-wise notifications are abandoned. For a gateway, it also covers the devices behind it.
func observeAgain(e *Endpoint, now time.Time, fx *Effects) {
	if !e.known || !e.at.Registered {
		return
	}
	e.gateway().VisitAll(now, fx, func(m *gatewaywork.Member) { observeAgain(endpointOf(m.Device()), now, fx) })
	e.rests().abandonAll(now)
	e.observer().ConnectionReplaced()
}
