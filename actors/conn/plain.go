package conn

import (
	"time"

	"dormouse/actors/agenda"
	"dormouse/codec/wire"
)

// plainChannel is CoAP over UDP without any protection. It has no state, and knows a device only by its address.
type plainChannel struct{}

func (plainChannel) receive(c Conn, now time.Time, d Datagram, fx *agenda.Effects) Outcome {
	if c.Record.HasCredentials {
		return Unprotected
	}
	c.Host.Deliver(now, d.Event, Received{Raw: d.Bytes}, fx)
	return Accepted
}

func (plainChannel) send(c Conn, path wire.ReturnPath, message []byte, fx *agenda.Effects) {
	fx.SendBytes(path, message)
	c.Host.TraceSent(path, message, fx)
}

func (plainChannel) knows(c Conn, sign wire.Sign) bool {
	return c.Record.OwnsAddress && sign == wire.AddressSign(c.Record.Path.Peer)
}

func (plainChannel) traits() Traits                                 { return Traits{} }
func (plainChannel) peer(Conn) Peer                                 { return Peer{} }
func (plainChannel) maxMessage(Conn) int                            { return 0 }
func (plainChannel) close(Conn, time.Time, string, *agenda.Effects) {}
