package shell

import (
	"bytes"

	"dormouse/actors/endpoint"
	"dormouse/codec/wire"
)

// strayLogger is a Cell with a message log.
type strayLogger interface {
	WantsStrays(from wire.ReturnPath) bool
}

// logStray shows a response that nobody owns to its sender's cell, which is c or one of
// its siblings.
func (l *loop) logStray(c *cell, m *message) {
	d, isDatagram := m.event.(*endpoint.Datagram)
	for ; c != nil && isDatagram; c = c.sibling {
		if logger, ok := c.state.(strayLogger); ok && logger.WantsStrays(d.Path) {
			stray := &endpoint.Stray{Path: d.Path, Message: bytes.Clone(d.Raw())}
			l.guard(0, func() { stray.Answer = l.options.Stray(d) })
			l.handle(c, &message{to: ToEndpoint(c.id), event: stray})
			return
		}
	}
}
