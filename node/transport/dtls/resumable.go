package dtls

import (
	"errors"
	"fmt"
	"time"

	"dormouse/actors/session"
	"dormouse/codec/dtlsrec"
	"dormouse/codec/ids"
	"dormouse/codec/wire"
)

// This file decides whether a ClientHello may resume a session. abbreviated.go makes the handshake that follows.

// Options.Resume declines to resume a session by returning an error that wraps one of these errors.
var (
	ErrUnknownSession = errors.New("no session has this ID")
	ErrExpiredSession = errors.New("the session is too old to be resumed")
	ErrRefusedSession = errors.New("the device may no longer use the credentials of the session")
)

var errLostExtendedMaster = errors.New("the client resumes a session without its extended master secret")

// ResumptionResult is what has become of a client's offer to resume a session.
type ResumptionResult uint8

const (
	SessionResumed  ResumptionResult = iota // the abbreviated handshake has been committed
	SessionUnknown                          // ErrUnknownSession, or the session could not be read
	SessionExpired                          // ErrExpiredSession
	SessionMismatch                         // the hello does not fit the session
	SessionRefused                          // ErrRefusedSession, or Commit has rejected the resumed session
	resumptionResults
)

// ResumptionResults is the number of results, for tables of counters.
const ResumptionResults = int(resumptionResults)

var resumptionResultNames = [resumptionResults]string{"resumed", "unknown", "expired", "mismatch", "refused"}

func (r ResumptionResult) String() string { return resumptionResultNames[r] }

// issuesSessionIDs reports whether sessions can be resumed at the listener of the path. A bootstrap session is needed
// only once, so the bootstrap server resumes none.
func (f *Front) issuesSessionIDs(path wire.ReturnPath) bool {
	return f.o.Resume != nil && !path.Bootstrap()
}

// mayResume reports whether a hello offers a session ID that must be looked up.
func (f *Front) mayResume(path wire.ReturnPath, c *clientHello) bool {
	return len(c.sessionID) == len(ids.SessionID{}) && f.issuesSessionIDs(path)
}

// chargedSuite returns the suite whose handshake the rate limit counts for a hello. Resuming needs no signature, so it
// counts like a handshake with a pre-shared key. See chargeFallback.
func (f *Front) chargedSuite(path wire.ReturnPath, c *clientHello) dtlsrec.Suite {
	if f.mayResume(path, c) {
		return 0
	}
	return c.agreedSuite()
}

// chargeFallback counts the rest of a full handshake for a hello that was admitted as a resumption.
func (f *Front) chargeFallback(r *running) {
	if !r.suite.ECDSA() {
		return
	}
	busy := f.o.Busy()
	f.mu.Lock()
	defer f.mu.Unlock()
	f.pace.charge(time.Now(), ecdsaCost-1, len(f.queue.byPath), busy)
}

// resumable is a session that a hello may resume, with the name of its endpoint.
type resumable struct {
	session  *session.Resumption
	endpoint string
}

// findResumable returns the session that a hello resumes, or nil if the handshake must be a full one. It may block. An
// error ends the handshake.
func (f *Front) findResumable(r *running, c *clientHello) (*resumable, error) {
	if len(c.sessionID) == 0 || !f.issuesSessionIDs(r.path) {
		return nil, nil
	}
	if !f.mayResume(r.path, c) {
		f.o.Events.resumption(SessionUnknown)
		return nil, nil
	}
	s, endpoint, err := f.o.Resume(ids.SessionID(c.sessionID))
	result := SessionUnknown
	switch {
	case err != nil && f.o.Transient(err):
		return nil, fmt.Errorf("%w: %w", errTryAgain, err)
	case errors.Is(err, ErrExpiredSession):
		result = SessionExpired
	case errors.Is(err, ErrRefusedSession):
		result = SessionRefused
	case err != nil:
	case s.ExtendedMaster && !c.extendedMaster: // RFC 7627 section 5.3
		f.o.Events.resumption(SessionMismatch)
		return nil, errLostExtendedMaster
	case !c.fits(s):
		result = SessionMismatch
	default:
		return &resumable{s, endpoint}, nil
	}
	f.o.Events.resumption(result)
	f.chargeFallback(r)
	return nil, nil
}

// fits reports whether a hello allows its session to be resumed (RFC 5246 section 7.4.1.2, RFC 6066 section 3).
//
// RFC 7627 advises against resuming a session that has no extended master secret. The attack that it describes needs a
// renegotiation, which this server never performs, and many modems lack the extension.
func (c *clientHello) fits(s *session.Resumption) bool {
	return containsUint16(c.suites, uint16(s.Suite)) && c.extendedMaster == s.ExtendedMaster &&
		session.HashServerName(c.ecdsa.serverName) == s.ServerName
}

// resumption returns what a client needs to resume the session of a full handshake, or nil if it was given no session ID.
func (h *hellos) resumption(c *candidate, identity []byte, credential Credential) *session.Resumption {
	if h.sessionID == nil {
		return nil
	}
	return &session.Resumption{
		ID: ids.SessionID(h.sessionID), Master: c.masterSecret, Suite: h.suite, ExtendedMaster: h.client.extendedMaster,
		ServerName: session.HashServerName(h.client.ecdsa.serverName), RecordLimit: h.limit.limit(),
		Identity: string(identity), Proof: credential.Proof, Serial: credential.Serial, Created: time.Now(),
	}
}
