package shell

import (
	"dormouse/actors/endpoint"
	"dormouse/codec/wire"
)

// strayTaker is a Cell that answers its device's responses though it waits for none of them.
type strayTaker interface {
	WantsStrays(from wire.ReturnPath) bool
}

// senderOf finds the cell whose device has sent a response that nobody owns. It is c or one
// of its siblings, or nil.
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
