package endpoint

import (
	"slices"
	"time"

	"dormouse/actors/firmware"
	"dormouse/actors/intake"
	"dormouse/actors/session"
	"dormouse/codec/coap"
	"dormouse/codec/dtlsrec"
	"dormouse/codec/exchange"
	"dormouse/codec/wire"
)

// A sideSession is a DTLS session beside the main one. A device that pulls firmware over coaps
// opens it from a second socket, with the same key. Its handshake looks like that of a device
// that has restarted, so the messages decide:
//
//	handshake during a pull ─▶ undecided ── GET /f/… ──▶ downloads
//	                               └──── any LwM2M message ───┴──▶ replaces the main session
//
// An endpoint has one of each kind at most. They are stored, so a download outlives its node.
// Nothing is stored for a block: sequence numbers are reserved in large ranges, and the replay
// window stays in memory. A GET that is replayed after a restart changes nothing, and every
// other message is committed as one of the main session.
type sideSession struct {
	*session.Session
	path      wire.ReturnPath // of its handshake
	serial    uint64          // of the credentials that it was made with
	downloads bool
}

// sideRange is how many sequence numbers a side session reserves with one write.
const sideRange = 1 << 16

func (s *sideSession) sign() wire.Sign {
	if s.HasLocal {
		return wire.CIDSign(s.Local)
	}
	return wire.SecureSign(s.path.Peer)
}

func (e *Endpoint) sideOf(sign wire.Sign) *sideSession {
	for _, s := range e.sideSessions() {
		if s.sign() == sign {
			return s
		}
	}
	return nil
}

// establishSide keeps a new session beside the main one where it may be for a download, and
// reports that. In any case it drops the side sessions that the new one makes obsolete.
func (e *Endpoint) establishSide(ev *Establish, fx *Effects) bool {
	pulling := e.firmware().job() != nil && e.firmware().job().Stage == firmware.Pull
	e.dropSides(fx, func(s *sideSession) bool { return !pulling || !s.downloads || s.path.Peer == ev.Path.Peer })
	if !pulling || e.at.Session != nil && e.at.Path.Peer == ev.Path.Peer {
		return false
	}
	side := &sideSession{Session: ev.Session, path: ev.Path, serial: ev.Serial}
	side.Audit = e.shard.Env.Audit
	e.storeSides(append(e.sideSessions(), side), fx)
	fx.Signposts = append(fx.Signposts, Signpost{Sign: side.sign()})
	return true
}

// dropSides removes side sessions with their signposts.
func (e *Endpoint) dropSides(fx *Effects, drop func(*sideSession) bool) {
	var kept []*sideSession
	for _, s := range e.sideSessions() {
		if drop(s) {
			fx.Signposts = append(fx.Signposts, Signpost{Sign: s.sign(), Clear: true})
		} else {
			kept = append(kept, s)
		}
	}
	if len(kept) < len(e.sideSessions()) {
		e.storeSides(kept, fx)
	}
}

// fromSide reports a datagram that the main session need not try: that session hangs on its
// address, and the datagram comes from the address of a side session in memory.
func (e *Endpoint) fromSide(d *Datagram) bool {
	return e.sides != nil && d.Path.Peer != e.at.Path.Peer && !e.secure.session.HasLocal && e.sideOf(wire.SecureSign(d.Path.Peer)) != nil
}

// openSide tries a datagram that the main session did not open. It returns nil where no side
// session does either.
func (e *Endpoint) openSide(d *Datagram) (*sideSession, []session.Content) {
	for _, side := range e.sideSessions() {
		if contents, _ := side.Open(d.Buffer); len(contents) > 0 {
			return side, contents
		}
	}
	return nil, nil
}

// sideRecords handles what a side session opened, and reports that it became the main session.
func (e *Endpoint) sideRecords(now time.Time, d *Datagram, side *sideSession, contents []session.Content, fx *Effects) bool {
	if why, err := e.shard.Env.JudgeProof(now, side.Proof); why != "" || err != nil {
		e.dropSides(fx, func(s *sideSession) bool { return s == side && why != "" })
		return false
	}
	if main := e.secure.session; main != nil {
		main.Sleep() // a download needs one cipher in memory, not two
	}
	for i, c := range contents {
		if c.Reply != nil {
			e.storeSides(e.sideSessions(), fx) // Open has used a sequence number
			fx.SendBytes(d.Path, c.Reply)
		}
		if e.Suspended() || c.Type != dtlsrec.TypeApplicationData || coap.Parse(c.Payload, &d.Message) != nil {
			continue
		}
		switch target, fault := intake.Sort(&d.Message); target {
		case intake.Nothing:
			e.sideRequest(d, side, fault, fx)
		case intake.Empty: // the Reset for an answer that came twice
		default:
			return e.promote(now, side, fx) && e.opened(now, d, contents[i:], fx)
		}
	}
	e.dropSides(fx, func(s *sideSession) bool { return s.Ended() || e.Suspended() })
	return false
}

// sideRequest serves a download, and refuses anything else as the main session would.
func (e *Endpoint) sideRequest(d *Datagram, side *sideSession, fault intake.Fault, fx *Effects) {
	if !intake.IsDownload(&d.Message, fault) {
		var reply coap.Message
		if intake.Refuse(&d.Message, fault, &reply) {
			if out, err := reply.Append(nil); err == nil {
				e.sendSide(side, d.Path, out, fx)
			}
		}
		return
	}
	if !side.downloads {
		e.dropSides(fx, func(s *sideSession) bool { return s.downloads })
		side.downloads = true
		e.storeSides(e.sideSessions(), fx)
		e.happens("second session opened for the firmware download", fx)
	}
	e.download(d, side.sign(), fx)
}

func (e *Endpoint) sendSide(side *sideSession, path wire.ReturnPath, message []byte, fx *Effects) {
	if side.Reserve(sideRange) {
		e.storeSides(e.sideSessions(), fx)
	}
	fx.SendSealed(path, side.Session, exchange.ClipDiagnostic(message, side.MaxMessage()))
}

// promote makes a side session the main one, if its credentials still hold.
func (e *Endpoint) promote(now time.Time, side *sideSession, fx *Effects) bool {
	this := func(s *sideSession) bool { return s == side }
	if c, found, err := e.credentials(); err != nil || !found || !c.made(side.Session, side.serial) {
		e.dropSides(fx, this)
		return false
	}
	e.storeSides(slices.DeleteFunc(e.sideSessions(), this), fx)
	e.adopt(now, side.Session, side.path, fx)
	return true
}
