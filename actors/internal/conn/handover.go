package conn

import (
	"time"

	"dormouse/actors/internal/effects"
	"dormouse/codec/coap"
	"dormouse/codec/wire"
)

// When a device connects again, the node of its old TCP connection may still hold notifications and responses. The device
// will never repeat them, and the endpoint would reject them once the connection has been replaced. The new connection
// therefore waits until the old one has delivered everything and has been reported closed.

const (
	// maxHandoverSilence is how long the old connection may deliver nothing. Its node has then probably died.
	maxHandoverSilence = 2 * time.Second
	// maxHandover ends the wait for an old connection that keeps delivering messages.
	maxHandover = 30 * time.Second
)

// handover is the wait for an old TCP connection.
type handover struct{ begun, heard time.Time }

// hasOpenStream reports whether the device's path is a TCP connection that has not been reported closed.
func (c Conn) hasOpenStream() bool {
	if !c.Record.Path.IsStream() {
		return false
	}
	if c.Record.HasCredentials {
		return c.hasMainSession()
	}
	return !c.Host.IsPathLost()
}

// AwaitsOldStream reports whether the device must wait before path replaces its TCP connection. In that case it asks the
// node of that connection to finish it, and the caller must leave the device's message or handshake to be repeated.
func (c Conn) AwaitsOldStream(now time.Time, path wire.ReturnPath, fx *effects.Effects) bool {
	if !c.hasOpenStream() || path.SamePeer(*c.Record.Path) {
		return false
	}
	h := c.State.handover
	if h == nil || now.Sub(h.begun) > 2*maxHandover { // the device has given up its last attempt
		h = &handover{begun: now, heard: now}
		c.State.handover = h
	}
	if now.Sub(h.heard) >= maxHandoverSilence || now.Sub(h.begun) >= maxHandover {
		c.State.handover = nil
		return false
	}
	finish := coap.Message{Type: coap.NonConfirmable, Code: coap.Release, Payload: []byte("the device has connected again")}
	fx.SendBytes(*c.Record.Path, c.encode(&finish))
	return true
}

// AskToRepeat has the node of a TCP connection repeat a request soon, instead of waiting for its retransmission timeout.
// It does nothing for other paths.
func (c Conn) AskToRepeat(path wire.ReturnPath, request *coap.Message, fx *effects.Effects) {
	if path.IsStream() {
		fx.SendBytes(path, c.encode(&coap.Message{Type: coap.NonConfirmable, Code: coap.Pong, MessageID: request.MessageID}))
	}
}
