package conn

import (
	"net/netip"
	"slices"
	"time"

	"dormouse/actors/agenda"
	"dormouse/actors/intake"
	"dormouse/actors/session"
	"dormouse/codec/coap"
	"dormouse/codec/wire"
)

// A sideSession is a DTLS session beside the main one. A device that pulls firmware over coaps opens it from a second
// socket, with the same key. Its handshake looks like that of a device that has restarted, so the messages decide:
//
//	handshake during a pull ─▶ undecided ── GET /f/… ──▶ download
//	                               └──── any LwM2M message ───┴──▶ replaces the main session
//
// A connection has at most one undecided session and one download session. Both are stored, so a download survives the
// failure of its node. Nothing is stored for a single block: sequence numbers are reserved in large ranges, and the
// replay window stays in memory. That is safe because a GET that is replayed after a restart changes nothing, and any
// other message is committed as a message of the main session.
type sideSession struct {
	Session
	path       wire.ReturnPath // the path of its handshake
	serial     uint64          // the serial number of the credentials with which it was made
	origin     Origin
	isDownload bool
}

// sideSequenceRange is how many sequence numbers a side session reserves with one write.
const sideSequenceRange = 1 << 16

func (s *sideSession) sign() wire.Sign { return s.Session.sign(s.path.Peer) }

// findSideSession returns the side session with the sign, or nil.
func (c Conn) findSideSession(sign wire.Sign) *sideSession {
	for _, s := range c.sideSessions() {
		if s.sign() == sign {
			return s
		}
	}
	return nil
}

func (c Conn) addSideSession(h Handshake, fx *agenda.Effects) {
	side := &sideSession{Session: newSession(h.Session, c.Host.Keys()), path: h.Path, serial: h.Serial, origin: h.Origin()}
	c.storeSideSessions(append(c.sideSessions(), side), fx)
	fx.Signposts = append(fx.Signposts, agenda.Signpost{Sign: side.sign()})
}

// dropSideSessions removes the side sessions that shouldDrop selects, together with their signposts.
func (c Conn) dropSideSessions(fx *agenda.Effects, shouldDrop func(*sideSession) bool) {
	var kept []*sideSession
	for _, s := range c.sideSessions() {
		if shouldDrop(s) {
			fx.Signposts = append(fx.Signposts, agenda.Signpost{Sign: s.sign(), Clear: true})
		} else {
			kept = append(kept, s)
		}
	}
	if len(kept) < len(c.sideSessions()) {
		c.storeSideSessions(kept, fx)
	}
}

func (c Conn) dropAllSideSessions(fx *agenda.Effects) {
	c.dropSideSessions(fx, func(*sideSession) bool { return true })
}

// isFromSideSession reports whether the main session need not try to decrypt a datagram. That is the case if the main
// session is tied to its address, and the datagram comes from the address of a side session that is in memory.
func (c Conn) isFromSideSession(from netip.AddrPort) bool {
	return c.State.sides != nil && from != c.Record.Path.Peer && !c.State.main.live.HasLocal &&
		c.findSideSession(wire.SecureSign(from)) != nil
}

// decryptInSideSession returns the side session that accepts a datagram and the records in it, or nil.
func (c Conn) decryptInSideSession(datagram []byte) (*sideSession, []session.Content) {
	for _, side := range c.sideSessions() {
		records, _ := side.Decrypt(datagram)
		if len(records) > 0 {
			return side, records
		}
	}
	return nil, nil
}

// receiveInSideSession handles the records that a side session has accepted. The outcome is Accepted only if the side
// session has become the main one.
func (c Conn) receiveInSideSession(
	now time.Time, d Datagram, side *sideSession, records []session.Content, fx *agenda.Effects,
) Outcome {
	why, err := c.Host.JudgeProof(now, side.live.Proof)
	if why != "" || err != nil {
		c.dropSideSessions(fx, func(s *sideSession) bool { return s == side && why != "" })
		return Ignored
	}
	if c.State.main.Exists() {
		c.State.main.live.Sleep() // a download needs only one cipher in memory
	}
	for i := range records {
		if records[i].Reply != nil {
			c.storeSideSessions(c.sideSessions(), fx) // the reply has used a sequence number
		}
		message, isMessage := Unwrap(&records[i], *d.Path, fx)
		if c.Host.IsSuspended() || !isMessage {
			continue
		}
		err := coap.Parse(message, d.Message)
		if err != nil {
			continue
		}
		target, fault := intake.Sort(d.Message)
		switch target {
		case intake.Nothing:
			c.serveSideRequest(d, side, fault, fx)
		case intake.Empty: // the Reset for a response that the device has received twice
		default:
			return c.promote(now, d, side, records[i:], fx)
		}
	}
	if side.origin == ResumedHandshake && slices.ContainsFunc(records, isFatalAlert) {
		c.ForbidResumption(fx)
	}
	c.dropSideSessions(fx, func(s *sideSession) bool { return s.HasEnded() || c.Host.IsSuspended() })
	return Ignored
}

// serveSideRequest passes a request for firmware to the host, and rejects anything else as the main session would.
func (c Conn) serveSideRequest(d Datagram, side *sideSession, fault intake.Fault, fx *agenda.Effects) {
	if !intake.IsDownload(d.Message, fault) {
		c.rejectSideRequest(d, side, fault, fx)
		return
	}
	if !side.isDownload {
		c.dropSideSessions(fx, func(s *sideSession) bool { return s.isDownload })
		side.isDownload = true
		c.storeSideSessions(c.sideSessions(), fx)
		c.Host.TraceEvent("second session opened for the firmware download", fx)
	}
	c.Host.ServeDownload(*d.Path, d.Message, side.sign(), side.Peer().MaxMessage, fx)
}

func (c Conn) rejectSideRequest(d Datagram, side *sideSession, fault intake.Fault, fx *agenda.Effects) {
	var reply coap.Message
	if !intake.Refuse(d.Message, fault, &reply) {
		return
	}
	encoded, err := reply.Append(nil)
	if err == nil {
		c.sendInSideSession(side, *d.Path, encoded, fx)
	}
}

// SendInSideSession sends an encoded response in the side session with the given sign, if that session still exists.
func (c Conn) SendInSideSession(sign wire.Sign, path wire.ReturnPath, response []byte, fx *agenda.Effects) {
	if side := c.findSideSession(sign); side != nil {
		c.sendInSideSession(side, path, response, fx)
	}
}

func (c Conn) sendInSideSession(side *sideSession, path wire.ReturnPath, message []byte, fx *agenda.Effects) {
	hasNewRange := side.live.Reserve(sideSequenceRange)
	if hasNewRange {
		c.storeSideSessions(c.sideSessions(), fx)
	}
	side.Send(path, message, fx)
}

// promote makes a side session the main one, and handles the remaining records there. It drops the session instead if
// the device's credentials have changed since the handshake.
func (c Conn) promote(
	now time.Time, d Datagram, side *sideSession, records []session.Content, fx *agenda.Effects,
) Outcome {
	isThis := func(s *sideSession) bool { return s == side }
	if !c.Host.HasCredentials(side.live, side.serial) {
		c.dropSideSessions(fx, isThis)
		return Ignored
	}
	c.storeSideSessions(slices.DeleteFunc(c.sideSessions(), isThis), fx)
	c.replaceMainSession(now, side.live, side.origin, side.path, fx)
	c.receiveInMainSession(now, d, records, fx)
	return Accepted
}
