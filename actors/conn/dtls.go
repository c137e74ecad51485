package conn

import (
	"slices"
	"time"

	"dormouse/actors/agenda"
	"dormouse/actors/intake"
	"dormouse/actors/session"
	"dormouse/codec/coap"
	"dormouse/codec/wire"
)

// dtlsChannel is CoAP over DTLS. The handshake takes place in package node/transport/dtls, and ends with Conn.Establish.
type dtlsChannel struct{}

// receive decrypts a datagram. The replay window that includes the accepted records is committed with this event,
// before anything leaves that the records have caused.
func (dtlsChannel) receive(c Conn, now time.Time, d Datagram, fx *agenda.Effects) Outcome {
	main := c.mainSession()
	var records []session.Content
	err := ErrNoSession
	if main.Exists() && !c.isFromSideSession(d.Path.Peer) {
		*d.Plaintext = slices.Grow((*d.Plaintext)[:0], len(d.Bytes))[:len(d.Bytes)]
		records, err = main.live.OpenInto(*d.Plaintext, d.Bytes)
	}
	if len(records) == 0 {
		side, sideRecords := c.decryptInSideSession(d.Bytes)
		if side != nil {
			return c.receiveInSideSession(now, d, side, sideRecords, fx)
		}
	}
	if err != nil {
		fx.AddNotice(agenda.RecordRefused, c.Host.Name(), err.Error())
	}
	switch {
	case len(records) > 0:
		c.receiveInMainSession(now, d, records, fx)
		return Accepted
	case main.isDirty(): // an authentic record without meaning has still changed the replay window
		return Accepted
	}
	return Ignored
}

// receiveInMainSession handles the records of a datagram that the main session has accepted.
func (c Conn) receiveInMainSession(now time.Time, d Datagram, records []session.Content, fx *agenda.Effects) {
	main := c.State.main
	isValidated := c.followAddress(*d.Path, len(d.Bytes), records, fx)
	if !c.CheckProof(now, fx) {
		return
	}
	for i := range records {
		c.receiveRecord(now, d, &records[i], fx)
	}
	switch {
	case main.HasEnded():
		if slices.ContainsFunc(records, isFatalAlert) {
			c.ForbidResumption(fx)
		}
		c.endSession(now, "by its peer", fx)
	case c.Host.IsSuspended():
		c.Close(now, whySuspended, fx)
	case isValidated:
		c.sendWithheldRequest(now, fx)
	}
}

// receiveRecord delivers the message in a record of the main session, or rejects a malformed confirmable message.
func (c Conn) receiveRecord(now time.Time, d Datagram, record *session.Content, fx *agenda.Effects) {
	path := *c.Record.Path
	message, isMessage := Unwrap(record, path, fx)
	if !isMessage {
		return
	}
	*d.Path = path
	err := coap.Parse(message, d.Message)
	switch {
	case err == nil:
		c.Host.Deliver(now, d.Event, Received{Raw: message, Authenticated: true}, fx)
	case d.Message.Type == coap.Confirmable && hasCoAPHeader(message):
		var reset coap.Message
		if intake.Refuse(d.Message, intake.Malformed, &reset) {
			c.Send(path, &reset, fx)
		}
	}
}

// hasCoAPHeader reports whether b begins with the four header bytes of CoAP version 1.
func hasCoAPHeader(b []byte) bool { return len(b) >= 4 && b[0]>>6 == 1 }

func (dtlsChannel) send(c Conn, path wire.ReturnPath, message []byte, fx *agenda.Effects) {
	main := c.mainSession()
	if !main.Exists() {
		return
	}
	sent, recordLength := main.Send(path, message, fx)
	c.Host.TraceSent(path, sent, fx)
	if move := c.State.move; move != nil {
		move.sent += int32(recordLength)
	}
}

func (dtlsChannel) traits() Traits {
	return Traits{Authenticated: true, ShortTokens: true, TracksAddress: true}
}

func (dtlsChannel) peer(c Conn) Peer { return c.State.main.Peer() }

func (dtlsChannel) maxMessage(c Conn) int {
	main, _ := c.loadMainSession() // a session that cannot be read is empty, and has no limit
	return main.Peer().MaxMessage
}

func (dtlsChannel) knows(c Conn, sign wire.Sign) bool {
	if sign.Class == wire.ClassAddress {
		return false
	}
	main, _ := c.loadMainSession() // a session that cannot be read is empty, and has no sign
	return main.isRouted() && sign == main.sign(c.Record.Path.Peer) || c.findSideSession(sign) != nil
}

func (dtlsChannel) close(c Conn, now time.Time, why string, fx *agenda.Effects) {
	c.dropAllSideSessions(fx)
	if !c.hasMainSession() {
		return
	}
	if c.Record.Path.IsStream() || c.Host.IsAwake(now) {
		c.announceEnd(why, fx)
	}
	c.endSession(now, why, fx)
}
