package conn

import (
	"time"

	"dormouse/actors/internal/effects"
	"dormouse/actors/session"
	"dormouse/codec/wire"
)

// Handshake is the result of a completed DTLS handshake.
type Handshake struct {
	Session *session.Session
	Path    wire.ReturnPath
	Serial  uint64 // the serial number of the credentials that the device has used
}

// Establish takes over a new session, whose credentials the caller has checked. The session replaces the main session,
// unless the device is pulling firmware and may have opened the session for that; see sideSession.
func (c Conn) Establish(now time.Time, h Handshake, isPullingFirmware bool, fx *effects.Effects) {
	c.dropSideSessions(fx, func(s *sideSession) bool {
		return !isPullingFirmware || !s.isDownload || s.path.Peer == h.Path.Peer
	})
	isFromMainAddress := c.hasMainSession() && c.Record.Path.Peer == h.Path.Peer
	if isPullingFirmware && !isFromMainAddress {
		c.addSideSession(h, fx)
		return
	}
	c.replaceMainSession(now, h.Session, h.Path, fx)
}

// replaceMainSession makes a session the main one. The device may have restarted and use its message IDs again, so the
// stored responses are discarded.
func (c Conn) replaceMainSession(now time.Time, live *session.Session, path wire.ReturnPath, fx *effects.Effects) {
	c.Host.SessionBeginning(now, fx)
	c.State.exchanges.forgetResponses()
	c.removeMainSession(fx)

	main, secret, state := BeginSession(live, c.Host.Keys(), c.secretOwner())
	c.State.main = main
	c.setSecret(secret)
	*c.Record.Session, *c.Record.Path, *c.Record.Unproven = state, path, false

	fx.Signposts = append(fx.Signposts, effects.Signpost{Sign: main.sign(path.Peer)})
	fx.AddNotice(effects.SessionBegun, c.Host.Name(), main.CipherSuite())
	c.Host.TraceEvent("handshake, "+main.Credential(), fx)
	c.Host.SessionBegun(now, fx)
}

// CheckProof reports whether the main session may be used. If the device's certificate or raw public key is no longer
// accepted, it ends all sessions. If the host cannot tell, the sessions remain but the result is false.
func (c Conn) CheckProof(now time.Time, fx *effects.Effects) bool {
	if !c.Record.HasKeyPair || !c.hasMainSession() {
		return true
	}
	main := c.mainSession()
	why, err := c.Host.JudgeProof(now, main.live.Proof)
	if why == "" {
		return err == nil
	}
	c.dropAllSideSessions(fx)
	main.Close(*c.Record.Path, fx)
	rejection := c.Host.DescribeRejection(why)
	rejection.Proof = string(main.live.Proof)
	c.endSession(now, why, fx)
	fx.Notices[len(fx.Notices)-1].Refused = rejection
	return false
}

// endSession ends the main session. The device stays registered, but cannot be reached until its next handshake.
func (c Conn) endSession(now time.Time, why string, fx *effects.Effects) {
	c.Host.SessionEnding(now, fx)
	c.Host.TraceEvent("session ended "+why, fx)
	c.removeMainSession(fx)
	fx.AddNotice(effects.SessionEnded, c.Host.Name(), why)
}

// removeMainSession deletes the main session, if there is one, together with its signpost. The signpost of a session
// that cannot be read stays. That is harmless, because the records that it leads here cannot be decrypted.
func (c Conn) removeMainSession(fx *effects.Effects) {
	if !c.hasMainSession() {
		return
	}
	main, err := c.loadMainSession()
	if err == nil {
		fx.Signposts = append(fx.Signposts, effects.Signpost{Sign: main.sign(c.Record.Path.Peer), Clear: true})
	}
	c.State.main, c.State.move = Session{}, nil
	*c.Record.Session, *c.Record.Unproven = nil, false
	c.deleteSecret(fx)
}
