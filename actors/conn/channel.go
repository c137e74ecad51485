package conn

import (
	"time"

	"dormouse/actors/agenda"
	"dormouse/codec/wire"
)

// A channel is one way to carry and protect CoAP messages. Message IDs and stored responses lie above it, and work in
// the same way for all channels.
//
// Implementations are empty structs, so selecting one does not allocate. A channel keeps its durable state in
// Record.Session and Record.Secret, and the rest in State. To add a channel, implement this interface and extend
// selectChannel.
type channel interface {
	// receive passes the authentic messages in a datagram to Host.Deliver.
	receive(c Conn, now time.Time, d Datagram, fx *agenda.Effects) Outcome
	// send protects and sends an encoded message, of which it keeps no part.
	send(c Conn, path wire.ReturnPath, message []byte, fx *agenda.Effects)

	// The remaining methods implement the methods of Conn with the same names.
	traits() Traits
	peer(c Conn) Peer
	maxMessage(c Conn) int
	knows(c Conn, sign wire.Sign) bool
	close(c Conn, now time.Time, why string, fx *agenda.Effects)
}

// Traits are the properties in which channels differ for the endpoint.
type Traits struct {
	// Authenticated means that the channel proves who has sent each message.
	Authenticated bool
	// ShortTokens means that responses reach the endpoint without the help of their token, which may therefore be short.
	ShortTokens bool
	// TracksAddress means that the channel keeps Record.Path up to date. Otherwise the endpoint must take the path from
	// each Register and Update.
	TracksAddress bool
}

// Peer describes an authenticated device.
type Peer struct {
	Identity   string // the identity of its pre-shared key
	Proof      []byte // identifies its certificate or raw public key; empty with a pre-shared key
	MaxMessage int    // the length in bytes of the longest message that it accepts, or 0 if there is no limit
	// CanRoam reports whether it can continue from another address without a handshake, as a Connection ID allows.
	CanRoam bool
}

// channel returns the channel that the device is required to use.
func (c Conn) channel() channel {
	return selectChannel(c.Record.Path.IsStream(), c.Record.HasCredentials)
}

// channelOf returns the channel by which a datagram has come, which need not be the one that the device must use.
func channelOf(d *Datagram) channel {
	if d.Path.IsStream() {
		return selectChannel(true, d.Path.Secure())
	}
	return selectChannel(false, d.IsDTLS)
}

func selectChannel(isStream, isSecure bool) channel {
	switch {
	case isStream && isSecure:
		return tlsChannel{}
	case isStream:
		return tcpChannel{}
	case isSecure:
		return dtlsChannel{}
	}
	return plainChannel{}
}
