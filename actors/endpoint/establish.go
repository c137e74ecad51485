package endpoint

import (
	"errors"
	"fmt"
	"slices"
	"time"

	"dormouse/actors/conn"
	"dormouse/actors/firmware"
	"dormouse/actors/gateway/gatewaywork"
	"dormouse/actors/keyring"
	"dormouse/actors/session"
	"dormouse/codec/coap"
	"dormouse/codec/wire"
	"dormouse/internal/domain/traffic"
)

// Establish says that a handshake is done: its last flight leaves when Reply is
// called with nil. ErrCredentials says that the endpoint has others by now.
type Establish struct {
	Session *session.Session // the endpoint's from now on
	Path    wire.ReturnPath
	Serial  uint64 // of the credentials that the handshake was made with
	Reply   func(error)

	// Resumption is the session that the handshake has resumed if IsResumed is set. Otherwise it lets the device resume
	// Session, and is nil if the device was given no session ID.
	Resumption *session.Resumption
	IsResumed  bool
	// WantsToResume means that Resumption must be stored even if the device has had no resumable session before.
	WantsToResume bool
	// Age is the time since a TLS connection was accepted, or since the ClientHello of a DTLS handshake arrived. It
	// grows with each attempt to commit the session.
	Age time.Duration

	Traffic traffic.Handshake
}

// ErrOvertaken rejects a handshake because the device has made a newer connection or session in the meantime.
var ErrOvertaken = errors.New(conn.WhyConnectedAgain)

func (ev *Establish) handle(e *Endpoint, now time.Time, fx *Effects) { e.establish(now, ev, fx) }
func (ev *Establish) refuse(err error)                               { ev.Reply(err) }

// establish puts a session in the place of the one before it. The device may
// have restarted: its memory of message IDs, and ours of its messages, mean
// nothing any more. It is asked nothing before it has said something.
func (e *Endpoint) establish(now time.Time, ev *Establish, fx *Effects) {
	c, err := e.mayBegin(ev)
	if err != nil {
		replyError(ev.Reply, err, fx)
		return
	}
	h := conn.Handshake{
		Session: ev.Session, Path: ev.Path, Serial: ev.Serial, Begun: now.Add(-ev.Age),
		Resumption: ev.Resumption, IsResumed: ev.IsResumed, WantsToResume: ev.WantsToResume,
	}
	if e.conn().ConfirmEstablished(h, fx) {
		replyError(ev.Reply, nil, fx)
		return
	}
	isPulling := e.firmware().Job() != nil && e.firmware().Job().Stage == firmware.Pull
	if e.conn().IsOvertaken(now, ev.Path, h.Begun, e.at.LastUpdate) || !isPulling && e.isAbandoned(now, ev) {
		replyError(ev.Reply, ErrOvertaken, fx)
		return
	}
	if e.conn().AwaitsOldStream(now, ev.Path, fx) {
		replyError(ev.Reply, errAwaitsOldStream, fx)
		return
	}
	e.proof = &c // the Register that follows needs them
	hasEndedKeys := e.useKey(now, &c, ev.Serial, fx)
	isPulling = isPulling && !hasEndedKeys // no session of an ended key may stay beside this one
	e.shard.meter.event.Add(&ev.Traffic.Counts)
	e.shard.meter.count(traffic.Handshakes)
	e.at.Traffic.RecordOverhead = ev.Traffic.RecordOverhead
	err = e.conn().Establish(now, h, isPulling, fx)
	if err != nil {
		err = fmt.Errorf("%w: %w", ErrCredentials, err)
	}
	replyError(ev.Reply, err, fx)
}

func (h connHost) SessionBeginning(now time.Time, fx *Effects) { h.e.forgetRequests(now, fx) }

// forgetRequests is called when a device has a new session or TCP connection, in which it would not recognise a
// repetition of any earlier request.
func (e *Endpoint) forgetRequests(now time.Time, fx *Effects) {
	e.disconnect(now, fx)
	e.voidAttempts(now, fx)
	e.abandonUploads()
	e.firmware().Tell(now, firmware.NewSession{}, fx)
}

func (h connHost) SessionBegun(now time.Time, origin conn.Origin, previous wire.ReturnPath, fx *Effects) {
	e := h.e
	e.countHandshake(now, origin, fx)
	e.at.Asleep = true
	e.retrying = false // or each handshake would restart an unanswered request without any pause
	if e.pathReplaced(now, previous, fx) {
		e.gateway().ReachabilityChanged(now, fx)
	}
	switch {
	case origin == conn.FullHandshake:
		noteFullHandshake(e, now, fx)
	case e.known && e.at.Registered:
		e.reconnected(now)
	}
}

func (h connHost) PathLost(now time.Time, fx *Effects) {
	h.e.disconnect(now, fx)
	h.e.at.Displaced, h.e.retrying, h.e.saveContact = true, false, true
}

func (h connHost) SessionEnding(now time.Time, proof []byte, fx *Effects) {
	h.e.rememberProof(proof, fx)
	h.e.disconnect(now, fx)
	h.e.at.Asleep = true
}

func (h connHost) HasCredentials(s *session.Session, serial uint64) bool {
	c, found, err := h.e.credentials()
	return err == nil && found && c.made(s, serial)
}

// mayBegin checks the credentials again: they may have changed while the
// handshake was under way.
func (e *Endpoint) mayBegin(ev *Establish) (Credentials, error) {
	c, found, err := e.credentials()
	switch {
	case err != nil:
		return c, err
	case !found || !c.made(ev.Session, ev.Serial):
		return c, fmt.Errorf("%w: the credentials were changed during the handshake", ErrCredentials)
	case e.Suspended():
		return c, ErrSuspended
	case e.shard.Env.Full() && e.at.Session == nil:
		return c, ErrFull
	}
	return c, nil
}

// made reports that a handshake was made with these credentials, or with the former.
func (c *Credentials) made(s *session.Session, serial uint64) bool {
	if c.Mode != "" || len(s.Proof) > 0 {
		return c.Mode != "" && len(s.Proof) > 0 && (c.Serial == serial || c.Former != nil && c.Former.Serial == serial)
	}
	isUsed := func(k keyring.Key) bool { return k.Identity == s.Identity && k.Serial == serial }
	return isUsed(c.newestKey()) || slices.ContainsFunc(c.Ring().Server.Older, isUsed)
}

// voidAttempts lets the redelivery rule take operations for such as the device
// does not recognise (platform 10: a new session voids its memory).
func (e *Endpoint) voidAttempts(now time.Time, fx *Effects) {
	e.client = nil
	e.gateway().VisitDue(now, fx, func(m *gatewaywork.Member) { endpointOf(m.Device()).voidAttempts(now, fx) })
	for _, op := range e.activeOperations() {
		if op.Attempt.Token != "" {
			op.Attempt.Token = ""
			e.putOperation(op, fx)
		}
	}
}

// ServeEST hands a request to Env.EST once the turn is committed. Of r, the caller sets Mode and Bootstrap.
func (e *Endpoint) ServeEST(r ESTRequest, in *session.Session, m *coap.Message, fx *Effects) {
	e.serveEST(r, conn.PeerOf(in), m, fx)
}
