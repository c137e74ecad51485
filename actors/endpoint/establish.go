package endpoint

import (
	"fmt"
	"time"

	"dormouse/actors/firmware"
	"dormouse/actors/session"
	"dormouse/codec/exchange"
	"dormouse/codec/wire"
)

// Establish says that a handshake is done: its last flight leaves when Reply is
// called with nil. ErrCredentials says that the endpoint has others by now.
type Establish struct {
	Session *session.Session // the endpoint's from now on
	Path    wire.ReturnPath
	Serial  uint64 // of the credentials that the handshake was made with
	Reply   func(error)
}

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
	e.proof = &c                                  // the Register that follows needs them
	if c.Former != nil && ev.Serial == c.Serial { // the new ones have reached the device
		c.Former = nil
		e.putCredentials(&c, fx)
	}
	if !e.establishSide(ev, fx) {
		e.adopt(now, ev.Session, ev.Path, fx)
	}
	replyError(ev.Reply, nil, fx)
}

// adopt makes a session the main one.
func (e *Endpoint) adopt(now time.Time, s *session.Session, path wire.ReturnPath, fx *Effects) {
	e.interrupt(now, fx)
	e.voidAttempts(fx)
	e.firmware().tellJob(now, firmware.NewSession{}, fx)
	e.clearSession(fx)
	s.Audit = e.shard.Env.Audit
	e.secure.session = s
	e.sealSecret()
	e.at.Session = s.AppendState(nil)
	e.at.Path, e.at.Unproven = path, false
	e.at.Asleep, e.saveContact = true, true
	e.knocks = false // or each handshake would restart an unanswered request without any pause
	fx.Signposts = append(fx.Signposts, Signpost{Sign: e.sessionSign()})
	fx.AddNotice(SessionBegun, e.name(), s.Secrets.Suite.String())
	e.happens(handshake(s), fx)
	e.observer().fullHandshake(now, fx)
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
	identity := s.Identity
	return c.Identity == identity && c.Serial == serial ||
		c.Former != nil && c.Former.Identity == identity && c.Former.Serial == serial
}

// voidAttempts lets the redelivery rule take operations for such as the device
// does not recognise (platform 10: a new session voids its memory).
func (e *Endpoint) voidAttempts(fx *Effects) {
	e.answers = exchange.Answers{}
	e.client = nil
	e.gateway().visitDue(fx, func(m *member) { m.voidAttempts(fx) })
	for _, op := range e.activeOperations() {
		if op.Attempt.Token != "" {
			op.Attempt.Token = ""
			e.putOperation(op, fx)
		}
	}
}

// sessionSign is what the session's records are found by.
func (e *Endpoint) sessionSign() wire.Sign {
	if s := e.secure.session; s.HasLocal {
		return wire.CIDSign(s.Local)
	}
	return wire.SecureSign(e.at.Path.Peer)
}

// clearSession removes the session, if there is one.
func (e *Endpoint) clearSession(fx *Effects) {
	if e.at.Session == nil {
		return
	}
	// One that cannot be read leaves its signpost, which leads to records that do
	// not open.
	if _, err := e.readable(); err == nil {
		fx.Signposts = append(fx.Signposts, Signpost{Sign: e.sessionSign(), Clear: true})
	}
	e.secure = secure{}
	e.at.Session, e.at.Unproven = nil, false
	dropSecret(&e.at, e.id, e.shard.Env.level(), &fx.Batch)
	e.saveContact = true
}

// endSession ends the session and not the registration: the device is out of
// reach until it makes another.
func (e *Endpoint) endSession(now time.Time, why string, fx *Effects) {
	e.interrupt(now, fx)
	e.happens("session ended "+why, fx)
	e.clearSession(fx)
	e.at.Asleep = true
	fx.AddNotice(SessionEnded, e.name(), why)
}
