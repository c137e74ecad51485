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

// errAwaitsOldStream makes the node of a handshake try again; see conn.Conn.AwaitsOldStream.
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

// noteRequestsInPause keeps the endpoint in memory until the end of the pause if a request is waiting for it.
func (e *Endpoint) noteRequestsInPause(now time.Time) {
	e.awaitsEndOfPause = e.isInReconnectPause(now) && e.isDue(now, agenda.WhenAwake)
}

// awaitsOldStream reports whether a valid Register or Update must be left to be repeated, because the device's previous
// TCP connection must first deliver its messages. That closes the previous connection, so the caller must already have
// rejected an invalid or incomplete request.
//
// The argument before is the result of unfinishedUpload from before the request was read. If the request is the last
// block of a body, the earlier blocks are put back, so that its repetition can complete the body again.
func (e *Endpoint) awaitsOldStream(now time.Time, d *Datagram, before exchange.UploadSet, fx *Effects) bool {
	isDeferred := e.conn().DefersRequest(now, d.Path, &d.Message, fx)
	if isDeferred && isBlock(&d.Message) {
		e.setUpload(d, before)
	}
	return isDeferred
}

// pathReplaced is called when a device has begun to use another path than old. If either path is a TCP connection, the
// device's observations have ended (RFC 8323, section 7), and the server makes them again. The result reports
// whether that is the case.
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

// observeAgain makes the observations of a device and of its end devices pending.
func observeAgain(e *Endpoint, now time.Time, fx *Effects) {
	if !e.known || !e.at.Registered {
		return
	}
	e.gateway().VisitAll(now, fx, func(m *gatewaywork.Member) { observeAgain(endpointOf(m.Device()), now, fx) })
	e.rests().abandonAll(now)
	e.observer().ConnectionReplaced()
}
