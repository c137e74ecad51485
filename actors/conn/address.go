package conn

import (
	"net/netip"
	"time"

	"dormouse/actors/agenda"
	"dormouse/actors/session"
	"dormouse/codec/coap"
	"dormouse/codec/dtlsrec"
	"dormouse/codec/wire"
)

// Anybody who can read a device's datagrams can send them on from another address. The device's address therefore
// follows only the newest record, and a new address counts as unproven until a second datagram comes from it (RFC 9146,
// section 6). Responses are always sent to an unproven address. A request is sent only if the total number of bytes sent
// stays within maxAmplification times the number received. Otherwise the request waits for the answer to a 4-byte ping.
const maxAmplification = 3

// addressMove is the state of validating a new address. It is not stored, so a node that has restarted assumes that it
// has received nothing from an unproven address.
type addressMove struct {
	previous       netip.AddrPort // the address before the move, until TakePreviousAddress is called
	received, sent int32          // bytes of datagrams since the move

	hasWithheldRequest bool   // the outstanding request waits for the address to be proven
	isPinging          bool   // a ping has been sent, and a further one repeats its message ID
	pingID             uint16 // the message ID of the newest ping
}

// addressMove returns the state of address validation, which is allocated only for devices that need it.
func (c Conn) addressMove() *addressMove {
	if c.State.move == nil {
		c.State.move = new(addressMove)
	}
	return c.State.move
}

// followAddress updates the device's path after a datagram of the given length has brought authentic records. It
// reports whether the datagram has proven a new address.
func (c Conn) followAddress(from wire.ReturnPath, length int, records []session.Content, fx *agenda.Effects) bool {
	isNewest := false
	for i := range records {
		isNewest = isNewest || records[i].Newest
	}
	r := &c.Record
	if from.Peer == r.Path.Peer {
		if isNewest {
			*r.Path = from // the device may have used another of the server's addresses
		}
		wasUnproven := *r.Unproven
		*r.Unproven = false
		return wasUnproven
	}
	if isNewest {
		fx.AddNotice(agenda.AddressMoved, c.Host.Name(), from.Peer.String())
		move := c.addressMove()
		move.previous = r.Path.Peer
		move.received = int32(length)
		move.sent = 0
		*r.Path = from
		*r.Unproven = true
	}
	return false
}

// TakePreviousAddress returns the address that the device had before the channel last changed it, and forgets that
// address. If there is none, it returns the current address.
func (c Conn) TakePreviousAddress() netip.AddrPort {
	move := c.State.move
	if move == nil || !move.previous.IsValid() {
		return c.Record.Path.Peer
	}
	previous := move.previous
	move.previous = netip.AddrPort{}
	return previous
}

// SendRequest sends a message of the server's outstanding request to the device's current path. If the message is too
// long for an unproven address, it sends a ping instead, and calls Host.RepeatRequest once the address is proven.
func (c Conn) SendRequest(m *coap.Message, fx *agenda.Effects) {
	path := *c.Record.Path
	if !c.Record.HasCredentials || !*c.Record.Unproven || !m.Code.IsRequest() || c.isWithinAllowance(m) {
		c.Send(path, m, fx)
		return
	}
	move := c.addressMove()
	move.hasWithheldRequest = true
	if !move.isPinging {
		move.pingID = c.State.exchanges.ids.Next()
		move.isPinging = true
		*c.Record.Changed = true
	}
	fx.AddNotice(agenda.Probed, c.Host.Name(), path.Peer.String())
	sent := move.sent
	c.Send(path, &coap.Message{Type: coap.Confirmable, MessageID: move.pingID}, fx)
	move.sent = sent // a ping does not count, because it is shorter than the datagram that has caused it
}

// isWithinAllowance reports whether a request may be sent to the unproven address.
func (c Conn) isWithinAllowance(m *coap.Message) bool {
	move := c.addressMove()
	return int(move.sent)+len(c.encode(m))+dtlsrec.MaxOverhead <= maxAmplification*int(move.received)
}

// sendWithheldRequest ends the validation of an address that has been proven.
func (c Conn) sendWithheldRequest(now time.Time, fx *agenda.Effects) {
	move := c.State.move
	if move == nil {
		return
	}
	hasWithheldRequest := move.hasWithheldRequest
	move.hasWithheldRequest = false
	move.isPinging = false
	if hasWithheldRequest {
		c.Host.RepeatRequest(now, fx)
	}
}

// AnswersPing reports whether a message answers the newest ping. That should be a Reset, but some clients send an ACK.
func (c Conn) AnswersPing(m *coap.Message, r Received) bool {
	move := c.State.move
	return r.Authenticated && m.Code == coap.Empty && move != nil && move.pingID != 0 && m.MessageID == move.pingID
}
