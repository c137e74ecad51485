package conn

import (
	"time"

	"dormouse/actors/agenda"
	"dormouse/actors/session"
	"dormouse/codec/wire"
)

// Handshake is the result of a completed DTLS or TLS handshake.
type Handshake struct {
	Session *session.Session
	Path    wire.ReturnPath
	Serial  uint64    // the serial number of the credentials that the device has used
	Begun   time.Time // when the server has received the device's first message of the handshake

	// Resumption is the session that the handshake has resumed if IsResumed is set. Otherwise it lets the device resume
	// the new session, and is nil if the device was given no session ID.
	Resumption *session.Resumption
	IsResumed  bool
	// WantsToResume means that Resumption must be stored even if the device has had no resumable session before.
	WantsToResume bool
}

// Origin is the kind of handshake that has made a session.
type Origin uint8

const (
	// FullHandshake is a DTLS handshake with a key exchange. The device may have restarted.
	FullHandshake Origin = iota
	// ResumedHandshake is an abbreviated DTLS handshake. The device keeps its registration and its observations.
	ResumedHandshake
	// TLSHandshake begins a TCP connection. The device may keep its registration, but has no observations.
	TLSHandshake
)

// Origin returns the kind of the handshake.
func (h *Handshake) Origin() Origin {
	switch {
	case h.Session.IsTLS():
		return TLSHandshake
	case h.IsResumed:
		return ResumedHandshake
	}
	return FullHandshake
}

// Establish takes over a new session, whose credentials the caller has checked. The session replaces the main session,
// unless the device is pulling firmware and may have opened the session for that; see sideSession. The only error is
// ErrNotResumable, and nothing has changed then.
func (c Conn) Establish(now time.Time, h Handshake, isPullingFirmware bool, fx *agenda.Effects) error {
	isFromMainAddress := c.hasMainSession() && c.Record.Path.SamePeer(h.Path)
	isSide := isPullingFirmware && !isFromMainAddress && !h.Path.IsStream()
	var err error
	switch {
	case h.IsResumed:
		err = c.useResumption(h.Resumption, fx)
	case !isSide:
		err = c.keepResumable(&h, fx)
	}
	if err != nil {
		return err
	}
	c.dropSideSessions(fx, func(s *sideSession) bool {
		return !isPullingFirmware || !s.isDownload || s.path.SamePeer(h.Path)
	})
	if isSide {
		c.addSideSession(h, fx)
		return nil
	}
	c.streams().begun = h.Begun
	c.replaceMainSession(now, h.Session, h.Origin(), h.Path, fx)
	return nil
}

// replaceMainSession makes a session the main one. Unless the session was resumed, the device may have restarted and use
// its message IDs again, so the stored responses are discarded. A device that resumes may still retransmit a Send.
func (c Conn) replaceMainSession(
	now time.Time, live *session.Session, origin Origin, path wire.ReturnPath, fx *agenda.Effects,
) {
	previous := *c.Record.Path
	c.Host.SessionBeginning(now, fx)
	if origin != ResumedHandshake {
		c.State.exchanges.forgetResponses()
	}
	c.removeMainSession(fx)

	main, secret, state := BeginSession(live, c.Host.Keys(), c.secretOwner())
	c.State.main = main
	c.setSecret(secret)
	*c.Record.Session = state
	*c.Record.Path = path
	*c.Record.Unproven = false

	if main.isRouted() {
		fx.Signposts = append(fx.Signposts, agenda.Signpost{Sign: main.sign(path.Peer)})
	}
	fx.AddNotice(agenda.SessionBegun, c.Host.Name(), main.CipherSuite())
	c.Host.TraceEvent(originTexts[origin]+", "+main.Credential(), fx)
	c.Host.SessionBegun(now, origin, previous, fx)
}

var originTexts = [...]string{
	FullHandshake: "handshake", ResumedHandshake: "resumed handshake", TLSHandshake: "TLS handshake",
}

// HasConnectionID reports whether the device has a main session whose records carry a DTLS Connection ID.
func (c Conn) HasConnectionID() bool { return c.hasMainSession() && c.mainSession().live.HasLocal }

// CheckProof reports whether the main session may be used. If the device's certificate or raw public key is no longer
// accepted, it ends all sessions. If the host cannot tell, the sessions remain but the result is false.
func (c Conn) CheckProof(now time.Time, fx *agenda.Effects) bool {
	if !c.Record.HasKeyPair || !c.hasMainSession() {
		return true
	}
	main := c.mainSession()
	why, err := c.Host.JudgeProof(now, main.live.Proof)
	if why == "" {
		return err == nil
	}
	c.dropAllSideSessions(fx)
	c.ForbidResumption(fx)
	c.announceEnd(why, fx)
	rejection := c.Host.DescribeRejection(why)
	rejection.Proof = string(main.live.Proof)
	c.endSession(now, why, fx)
	fx.Notices[len(fx.Notices)-1].Refused = rejection
	return false
}

// announceEnd tells the device that the server ends the main session.
func (c Conn) announceEnd(why string, fx *agenda.Effects) {
	if c.Record.Path.IsStream() {
		c.AbortStream(*c.Record.Path, why, fx)
		return
	}
	main, err := c.loadMainSession()
	if err == nil {
		main.Close(*c.Record.Path, fx)
	}
}

// endSession ends the main session. The device stays registered, but cannot be reached until its next handshake.
func (c Conn) endSession(now time.Time, why string, fx *agenda.Effects) {
	main, _ := c.loadMainSession() // a session that cannot be read is empty, and has no proof
	c.Host.SessionEnding(now, main.Peer().Proof, fx)
	c.Host.TraceEvent("session ended "+why, fx)
	c.removeMainSession(fx)
	fx.AddNotice(agenda.SessionEnded, c.Host.Name(), why)
}

// removeMainSession deletes the main session, if there is one, together with its signpost. The signpost of a session
// that cannot be read stays. That is harmless, because the records that it leads here cannot be decrypted.
func (c Conn) removeMainSession(fx *agenda.Effects) {
	if !c.hasMainSession() {
		return
	}
	main, _ := c.loadMainSession()
	if main.isRouted() {
		fx.Signposts = append(fx.Signposts, agenda.Signpost{Sign: main.sign(c.Record.Path.Peer), Clear: true})
	}
	c.State.main = Session{}
	c.State.move = nil
	*c.Record.Session = nil
	*c.Record.Unproven = false
	c.deleteSecret(fx)
}
