package conn

import (
	"time"

	"dormouse/actors/agenda"
	"dormouse/codec/coap"
	"dormouse/codec/wire"
)

// A TCP connection, or stream, ends at the node that has accepted it. Towards the endpoint, that node acts as a device
// on UDP (package node/transport/coaptcp): it gives each message an ID and retransmits it until it is acknowledged. The
// path of these messages has the number of the stream, and the endpoint's current stream is the one in Record.Path.
//
// The node sends an empty ACK for a request, or a CoAP ping, only when it has just read something from the device. Both
// therefore mean the same as over UDP. relaysignal.go lists what else the node and the endpoint tell each other.

// tcpChannel is CoAP over TCP without any protection. A stream becomes the current one by a Register or an Update.
type tcpChannel struct{ plainChannel }

func (ch tcpChannel) receive(c Conn, now time.Time, d Datagram, fx *agenda.Effects) Outcome {
	isCurrent := !c.Record.HasCredentials && d.Path.SamePeer(*c.Record.Path)
	if isCurrent {
		c.heardFromStream(now, d.Message)
	}
	switch {
	case d.Message.Code == RelayNotWritten:
		return Ignored
	case d.Message.Code == RelayStillOpen:
		c.noteSuccessorOpen(*d.Path)
		return Ignored
	case d.Message.Code == RelayClosed && isCurrent:
		c.Host.TraceEvent("connection closed", fx)
		c.Host.PathLost(now, fx)
		c.Host.StreamClosed(now, fx)
		return Accepted
	case d.Message.Code == RelayClosed:
		return Ignored
	case !isCurrent && !d.Message.Code.IsRequest():
		c.AbortStream(*d.Path, whyReplaced, fx)
		return Ignored
	}
	outcome := ch.plainChannel.receive(c, now, d, fx)
	if isCurrent && c.Host.IsSuspended() {
		c.Close(now, whySuspended, fx)
	}
	return outcome
}

func (tcpChannel) close(c Conn, now time.Time, why string, fx *agenda.Effects) {
	c.AbortStream(*c.Record.Path, why, fx)
	c.Host.PathLost(now, fx)
}

// tlsChannel is CoAP over TLS. The node of the stream makes the handshake, which ends with Conn.Establish, and it
// encrypts and decrypts. The main session holds only the proof of the device's certificate.
type tlsChannel struct{ dtlsChannel }

func (tlsChannel) receive(c Conn, now time.Time, d Datagram, fx *agenda.Effects) Outcome {
	isCurrent := c.hasMainSession() && d.Path.SamePeer(*c.Record.Path)
	if isCurrent {
		c.heardFromStream(now, d.Message)
	}
	switch {
	case d.Message.Code == RelayNotWritten:
		return Ignored
	case d.Message.Code == RelayClosed && isCurrent:
		c.endSession(now, "by its peer", fx)
		c.Host.StreamClosed(now, fx)
		return Accepted
	case d.Message.Code == RelayClosed:
		return Ignored
	case !isCurrent:
		c.AbortStream(*d.Path, whyReplaced, fx)
		return Ignored
	}
	if !c.CheckProof(now, fx) {
		return Accepted
	}
	c.Host.Deliver(now, d.Event, Received{Raw: d.Bytes, Authenticated: true}, fx)
	if c.Host.IsSuspended() {
		c.Close(now, whySuspended, fx)
	}
	return Accepted
}

func (tlsChannel) send(c Conn, path wire.ReturnPath, message []byte, fx *agenda.Effects) {
	// The message is not encrypted here, so it must never leave by another path than that of the session.
	if c.hasMainSession() && path.SamePeer(*c.Record.Path) {
		plainChannel{}.send(c, path, message, fx)
	}
}

// heardFromStream notes a message or a signal that concerns the current TCP connection.
func (c Conn) heardFromStream(now time.Time, m *coap.Message) {
	if m.Code == RelayClosed || m.Code == RelayNotWritten {
		c.Host.RequestNotWritten(m.Token)
	}
	if h := c.pendingHandover(); h != nil && m.Code != RelayNotWritten {
		h.heard = now
	}
}

const (
	whyReplaced  = "this is no longer the device's current connection"
	whySuspended = "the tenant is suspended"
)

// AbortStream has the TCP connection of a path closed. why is sent to the device as the diagnostic text.
func (c Conn) AbortStream(path wire.ReturnPath, why string, fx *agenda.Effects) {
	fx.SendBytes(path, c.encode(&coap.Message{Type: coap.NonConfirmable, Code: RelayCloseNow, Payload: []byte(why)}))
}

// PostponeNotification is called for a notification that stays unacknowledged because there is no room for its values.
// The node of a TCP connection is told, so that it lets the device's other messages pass.
func (c Conn) PostponeNotification(path wire.ReturnPath, m *coap.Message, fx *agenda.Effects) {
	if path.IsStream() {
		fx.SendBytes(path, c.encode(&coap.Message{Type: coap.NonConfirmable, Code: RelayNoRoom, MessageID: m.MessageID}))
	}
}

// IsRelaysResponse reports whether the node of a TCP connection has responded in the place of the device, as it does to a
// request that is too long. A device's own responses are never piggybacked.
func IsRelaysResponse(path wire.ReturnPath, m *coap.Message) bool {
	return path.IsStream() && m.Type == coap.Acknowledgement && m.Code.IsResponse()
}
