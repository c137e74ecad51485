package dtls

import (
	"time"

	"dormouse/codec/dtlsrec"
	"dormouse/codec/wire"
)

// A client that gives up on a handshake starts again from the same address, with a new random value. A
// ServerHello does not indicate which ClientHello it responds to. If the client mistakes the response
// to its old hello for the response to its new hello, it derives different keys than the server, and
// the failure looks like a wrong key. This file prevents that.

// holdTime is how long a handshake is paused while the server waits for a restarted client to resend
// its new hello with a cookie.
const holdTime = maxInitialRetransmitTimeout

// suspectRestart handles a ClientHello without a valid cookie, which may mean that the client has restarted
// its handshake. If an older handshake with the same client address is in progress, suspectRestart pauses it.
// It does not end that handshake, because the hello could be spoofed (RFC 6347 section 4.2.8).
func (f *Front) suspectRestart(path wire.ReturnPath, c *clientHello) {
	f.mu.Lock()
	defer f.mu.Unlock()
	if w := f.queue.byPath[path]; w != nil && !c.hasRandomOf(w.message) {
		w.suspect = true
	}
	if r := f.handshakes[path]; r != nil && r.stage <= talking && !c.hasRandomOf(r.hello) {
		f.holdLocked(r)
	}
}

// hasRandomOf reports whether a complete ClientHello message has the same random value as c, and
// therefore belongs to the same handshake attempt.
func (c *clientHello) hasRandomOf(message []byte) bool {
	const behindVersion = dtlsrec.HandshakeHeaderLen + 2
	return [32]byte(message[behindVersion:]) == c.random
}

// holdLocked pauses the handshake r because its client may have restarted. While paused, r neither sends nor
// verifies messages. The pause ends after holdTime, or when the client retransmits the ClientHello that
// started r. A handshake is paused at most once. The caller must hold f.mu.
func (f *Front) holdLocked(r *running) {
	if r.holder == nil {
		r.held, r.holder = true, time.AfterFunc(holdTime, func() { f.release(r) })
	}
}

// release resumes a handshake that holdLocked paused, and performs any transmission or verification
// that was postponed.
func (f *Front) release(r *running) {
	var datagrams [][]byte
	f.mu.Lock()
	held := r.held
	r.held = false
	if !r.dropped && r.stage == talking {
		if held && r.awaitsClientFlight() && (r.sent == 0 || r.repeater != nil) {
			datagrams = f.helloFlightLocked(r)
		}
		f.verifyIfReadyLocked(r)
	}
	f.mu.Unlock()
	f.sendAll(r, datagrams)
}

// passesTurn reports whether a client that restarts the handshake r, with a new ClientHello and a valid
// cookie, may skip the queue of waiting handshakes. A client may skip the queue only once, because it could
// otherwise evade the handshake rate limit.
func (r *running) passesTurn() bool { return r != nil && r.stage <= talking && !r.inherited }

// inheritLocked replaces the handshake of a client that has restarted: it ends the handshake given as old,
// and starts one for the new ClientHello c. It returns a function that sends the server's response.
//
// If both are full handshakes with a pre-shared key, the new one reuses the server random and both IDs. Both
// responses are then identical, so it does not matter which one the client receives. The reuse is safe
// because only the new handshake can lead to a session.
func (f *Front) inheritLocked(old *running, c *clientHello, now time.Time) (greet func()) {
	f.admission.count(old.prefix, now)
	greet = f.start(old.path, c, now)
	r := f.handshakes[old.path]
	r.inherited = true
	if !old.suite.ECDSA() && !r.suite.ECDSA() && !old.isAbbreviated {
		r.earlier = old.hellos
	}
	return greet
}
