package shell

import "dormouse/actors/endpoint"

// senderOf returns the in-memory device that accepts m, a CoAP response that matches no outstanding request. It
// searches the linked list that starts at c, and returns nil if no device accepts the response.
func (l *loop) senderOf(c *cell, m *message) *cell {
	d, isDatagram := m.event.(*endpoint.Datagram)
	for ; c != nil && isDatagram; c = c.sibling() {
		wants := false
		if c.state != nil {
			l.guard(c.id, func() { wants = c.state.WantsStrays(d.Path) })
		}
		if wants {
			return c
		}
	}
	return nil
}
