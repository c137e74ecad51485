package device

import (
	"context"
	"net"

	"dormouse/bench/device/secure"
)

// handshake makes a DTLS session over a socket. If the fleet resumes sessions, it offers the session in o.Resume.
func (g *guard) handshake(
	ctx context.Context, conn *net.UDPConn, received <-chan []byte, o secure.Options,
) (made secure.Outcome, err error) {
	send := func(datagram []byte) { _, _ = conn.Write(datagram) } // a lost flight is repeated
	if g.security != nil && g.security.Resume {
		return secure.HandshakeOrResume(ctx, send, received, o)
	}
	made.Link, err = secure.Handshake(ctx, send, received, o)
	return made, err
}

// wake is called before a device sends its first message after sleep. With Security.ReconnectOnWake, the device gets a
// new port and gives up its keys, so that the message causes a handshake.
func (g *guard) wake(m *member) {
	if g.security == nil || !g.security.ReconnectOnWake || m.line == nil || m.shaking != nil {
		return
	}
	m.line.silent()
	g.move(m)
}
