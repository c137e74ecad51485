package conn

import (
	"time"

	"dormouse/actors/agenda"
	"dormouse/codec/coap"
	"dormouse/codec/exchange"
	"dormouse/codec/ids"
	"dormouse/codec/wire"
)

// Conn is the connection of one endpoint. It only points to the endpoint's memory, so it costs no allocation. The
// endpoint makes a new Conn for each use and does not keep it.
type Conn struct {
	Endpoint ids.Endpoint
	State    *State
	Record   Record
	Scratch  *Scratch
	Host     Host
}

// State is what a connection keeps in memory while its endpoint is loaded. The zero value is a connection over which
// nothing has been exchanged.
type State struct {
	exchanges Exchanges

	main  Session         // empty until it is first needed, or if there is none
	sides *[]*sideSession // nil until they are first needed
	move  *addressMove    // nil until the device's address changes or is probed

	streams *streams // nil until a TCP connection needs it

	// stateBuffer is the memory for a Record.Session of the usual size, which nearly every message replaces.
	stateBuffer [8]byte
}

// Recycle lets other connections use the memory of the main session. The State must not be used afterwards.
func (s *State) Recycle() {
	if s.main.Exists() {
		s.main.live.Recycle()
	}
}

// Scratch is working memory that all connections of a shard share.
type Scratch struct {
	replier exchange.Replier
	encoded []byte    // the message that is sent next
	secret  [160]byte // a session's secret while it is being decrypted
}

// Datagram is what has arrived from a device. Receive changes the values that it points to.
type Datagram struct {
	// Bytes holds DTLS records if IsDTLS is set, and otherwise one CoAP message.
	Bytes  []byte
	IsDTLS bool
	// Path is the way by which the datagram came. Before an authenticated message is delivered, Path is set to the
	// device's current path, which differs if the message was overtaken by one from a newer address.
	Path *wire.ReturnPath
	// Message is the parsed form of a plain datagram. The messages in DTLS records are parsed into it one at a time.
	Message *coap.Message
	// Plaintext is reusable memory for the decrypted records.
	Plaintext *[]byte
	// Event is the caller's own form of the datagram. It is passed back to Host.Deliver.
	Event any
}

// Received is what the connection knows about a message that it delivers.
type Received struct {
	// Raw is the encoded message without encryption.
	Raw []byte
	// Authenticated reports whether the channel has proven that the message comes from the endpoint's device.
	Authenticated bool

	fingerprint uint32 // of a request; set by AnswerDuplicate for Respond
}

// ForLaterResponse returns the part of r that Respond needs. The result does not refer to the datagram's memory.
func (r Received) ForLaterResponse() Received {
	r.Raw = nil
	return r
}

// Outcome is what has become of a datagram.
type Outcome uint8

const (
	// Ignored means that the datagram has changed nothing that belongs in the contact record.
	Ignored Outcome = iota
	// Accepted means that the datagram counts as the device's. The contact record must be saved if it has changed.
	Accepted
	// Unprotected means that the datagram is plain CoAP although the device has credentials. It was not delivered,
	// because anybody who knows the device's name could have sent it.
	Unprotected
)

// Receive passes each CoAP message in a datagram to Host.Deliver.
func (c Conn) Receive(now time.Time, d Datagram, fx *agenda.Effects) Outcome {
	return channelOf(&d).receive(c, now, d, fx)
}

// Send sends a message over the device's channel. It sends nothing if the device needs a session and has none. It
// returns the encoded message, which is valid until the shard sends the next one. Requests go through SendRequest.
func (c Conn) Send(path wire.ReturnPath, m *coap.Message, fx *agenda.Effects) []byte {
	encoded := c.encode(m)
	c.channel().send(c, path, encoded, fx)
	return encoded
}

// SendAuthenticated sends an encoded response that was prepared outside the endpoint to the device's current path. It
// sends nothing if the device's channel no longer authenticates messages.
func (c Conn) SendAuthenticated(response []byte, fx *agenda.Effects) {
	if ch := c.channel(); ch.traits().Authenticated {
		ch.send(c, *c.Record.Path, response, fx)
	}
}

// encode returns the bytes of one of the server's messages. They are valid until the next call in the shard.
func (c Conn) encode(m *coap.Message) []byte {
	encoded, err := m.Append(c.Scratch.encoded[:0])
	if err != nil {
		panic("conn: " + err.Error()) // the server's own messages have valid tokens and options
	}
	c.Scratch.encoded = encoded
	return encoded
}

// Traits returns the properties of the device's channel.
func (c Conn) Traits() Traits { return c.channel().traits() }

// Peer describes the device as its channel has authenticated it. It reads nothing from the store, and is therefore zero
// until the connection has received or sent a message since the endpoint was loaded.
func (c Conn) Peer() Peer { return c.channel().peer(c) }

// MaxMessage returns the length in bytes of the longest message that the device accepts, or 0 if there is no limit.
func (c Conn) MaxMessage() int { return c.channel().maxMessage(c) }

// Knows reports whether datagrams with the sign, which is an address or a Connection ID, belong to this connection.
func (c Conn) Knows(sign wire.Sign) bool {
	return !c.Record.Path.IsZero() && c.channel().knows(c, sign)
}

// Close ends all of the device's sessions for the given reason, and tells the device if it is awake. The device cannot
// resume any of them. The registration remains.
func (c Conn) Close(now time.Time, why string, fx *agenda.Effects) {
	c.ForbidResumption(fx)
	c.channel().close(c, now, why, fx)
}
