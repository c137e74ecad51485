package shell

import (
	"dormouse/actors/endpoint"
	"dormouse/codec/wire"
)

// strayTaker is an optional interface for a device's state machine. It lets the state machine receive CoAP responses
// that match no outstanding request.
type strayTaker interface {
	WantsStrays(from wire.ReturnPath) bool
}

// senderOf returns the in-memory device that accepts m, a CoAP response that matches no outstanding request. It
// searches the linked list that starts at c, and returns nil if no device accepts the response.
func (l *loop) senderOf(c *cell, m *message) *cell {
	d, isDatagram := m.event.(*endpoint.Datagram)
	for ; c != nil && isDatagram; c = c.sibling {
		wants := false
		if taker, ok := c.state.(strayTaker); ok {
			l.guard(c.id, func() { wants = taker.WantsStrays(d.Path) })
		}
		if wants {
			return c
		}
	}
	return nil
}
