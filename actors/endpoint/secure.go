package endpoint

import (
	"errors"
	"fmt"
	"net/netip"
	"slices"
	"time"

	"dormouse/actors/intake"
	"dormouse/actors/internal/effects"
	"dormouse/actors/session"
	"dormouse/codec/coap"
	"dormouse/codec/dtlsrec"
	"dormouse/codec/exchange"
	"dormouse/codec/wire"
)

// secure is what an endpoint that is awake holds of its DTLS session.
type secure struct {
	session *session.Session // nil: not read yet, or none

	// Since the peer is Unproven at its path: bytes of datagrams. A node that was
	// restarted does not know, and begins at none.
	heard, sent int32
	left        *netip.AddrPort // where it was before, until an Update is told of; nil: it has not moved
	withheld    bool            // the request under way is too long for what was heard
	ping        uint16          // message ID of the newest probe
	pinging     bool
}

// keep puts the session's state into the contact, which is written then.
func (s *secure) keep(c *Contact, buffer []byte, save *bool) {
	if s.session == nil || c.Session == nil || !s.session.Dirty() {
		return
	}
	c.Session = s.session.AppendState(buffer)
	*save = true
}

// live is the session, nil for none.
func (e *Endpoint) live() *session.Session {
	s, err := e.readable()
	if err != nil {
		effects.Abort(fmt.Errorf("endpoint %016x: cannot read the stored DTLS session: %w", uint64(e.id), err))
	}
	return s
}

// readable is live, for those who can go on without.
func (e *Endpoint) readable() (s *session.Session, err error) {
	if e.secure.session == nil && e.at.Session != nil {
		e.secure.session, err = e.readSession()
	}
	return e.secure.session, err
}

// readSession builds the session from its secret and its state. Where it cannot
// be read the endpoint cannot go on, as in reg: a handshake replaces it.
func (e *Endpoint) readSession() (*session.Session, error) {
	env := e.shard.Env
	sealed, err := sealedSecret(e.shard, e.id, &e.at)
	if err != nil {
		return nil, err
	}
	place := e.id.Append(append(e.shard.opened[:0], byte(wire.ClassContact))) // SealPlace
	secret, err := env.Seal.Open(place[len(place):], sealed, place)
	if err != nil {
		return nil, err
	}
	defer clear(secret)
	s, err := session.ParseSecret(secret)
	if err == nil {
		err = s.ParseState(e.at.Session)
	}
	if err != nil {
		return nil, err
	}
	s.Audit = env.Audit
	return s, nil
}

// records opens a datagram of the session. Each record that is accepted is
// committed as such with this event, before anything that it leads to leaves.
func (e *Endpoint) records(now time.Time, d *Datagram, fx *Effects) (accepted bool) {
	var contents []session.Content
	s, err := e.live(), errNoSession
	if s != nil && !e.fromSide(d) {
		d.decrypted = slices.Grow(d.decrypted[:0], len(d.Buffer))[:len(d.Buffer)]
		contents, err = s.OpenInto(d.decrypted, d.Buffer)
	}
	if len(contents) == 0 {
		if side, contents := e.openSide(d); side != nil {
			return e.sideRecords(now, d, side, contents, fx)
		}
	}
	if err != nil {
		fx.AddNotice(RecordRefused, e.name(), err.Error())
	}
	if len(contents) == 0 {
		return s != nil && s.Dirty() // a record of the peer's that means nothing
	}
	return e.opened(now, d, contents, fx)
}

var errNoSession = errors.New("no session")

// opened handles the records of a datagram that the main session has accepted.
func (e *Endpoint) opened(now time.Time, d *Datagram, contents []session.Content, fx *Effects) (accepted bool) {
	s := e.secure.session
	proven := e.heardFrom(d, contents, fx)
	if !e.proofHolds(now, fx) {
		return true
	}
	for i := range contents {
		e.content(now, d, &contents[i], fx)
	}
	switch {
	case s.Ended():
		e.endSession(now, "by its peer", fx)
	case e.Suspended():
		e.closeSession(now, "the tenant is suspended", fx)
	case proven:
		e.resend(fx)
	}
	return true
}

// content handles one record. A repeated Finished is answered by node/dtlsfront, as long
// as that is of use.
func (e *Endpoint) content(now time.Time, d *Datagram, c *session.Content, fx *Effects) {
	if c.Type != dtlsrec.TypeApplicationData {
		if c.Reply != nil {
			fx.SendBytes(e.at.Path, c.Reply)
		}
		return
	}
	d.Path = e.at.Path // also of a record that was overtaken on its way
	err := coap.Parse(c.Payload, &d.Message)
	d.raw = c.Payload
	switch {
	case err == nil:
		e.message(now, d, fx)
	case d.Message.Type == coap.Confirmable && len(c.Payload) >= 4 && c.Payload[0]>>6 == 1:
		e.faulty(d, intake.Malformed, fx)
	}
}

// transmit encodes a message and sends it, sealed where the endpoint has
// credentials. It returns the message, valid until the next one.
func (e *Endpoint) transmit(path wire.ReturnPath, m *coap.Message, fx *Effects) []byte {
	if e = e.carrier(); !e.at.Secured {
		raw := fx.SendMessage(path, m)
		e.says(&path, raw, fx)
		return raw
	}
	plain, err := m.Append(e.shard.plain[:0])
	if err != nil {
		panic("endpoint: " + err.Error()) // our own message: tokens and options are bounded
	}
	e.shard.plain = plain
	e.transmitBytes(path, plain, fx)
	return plain
}

// transmitBytes sends an encoded message. Without a session nothing is sent.
func (e *Endpoint) transmitBytes(path wire.ReturnPath, message []byte, fx *Effects) {
	if !e.at.Secured {
		fx.SendBytes(path, message)
		e.says(&path, message, fx)
		return
	}
	if s := e.live(); s != nil {
		message = exchange.ClipDiagnostic(message, s.MaxMessage())
		e.says(&path, message, fx)
		e.secure.sent += int32(fx.SendSealed(path, s, message))
	}
}

// unprotected refuses a message of plain CoAP. Nothing is kept of it.
func (e *Endpoint) unprotected(d *Datagram, fx *Effects) {
	fx.AddNotice(PlainRefused, e.name(), d.Path.Peer.String())
	if d.Message.Code.IsRequest() {
		var reply coap.Message
		intake.Answer(&d.Message, coap.Forbidden, &reply)
		d.raw = d.Buffer
		e.hears(d, fx)
		e.says(&d.Path, fx.SendMessage(d.Path, &reply), fx)
		e.turned(d, "", fx)
	}
}
