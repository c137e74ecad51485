package dtlsfront

import (
	"time"

	"dormouse/codec/dtlsrec"
	"dormouse/codec/wire"
)

// A client that gives up begins anew from the same address, with another random. Nothing in a
// ServerHello says which ClientHello it answers. A client that takes our answer to its old hello
// for that to the new one derives other keys than we do, and looks as if its key were wrong.

// holdTime is how long a handshake stands still for a new hello to come back with its cookie.
const holdTime = firstPause

// suspectRestart notes a hello without a good cookie. Anybody may have sent it, so it ends
// nothing (RFC 6347 section 4.2.8): it only has an older handshake of its path held.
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

// hasRandomOf reports that a whole ClientHello message is of the same attempt as c.
func (c *clientHello) hasRandomOf(message []byte) bool {
	const behindVersion = dtlsrec.HandshakeHeaderLen + 2
	return [32]byte(message[behindVersion:]) == c.random
}

// holdLocked keeps r from sending and verifying, until holdTime is over or the client repeats
// the hello of r. A handshake is held only once.
func (f *Front) holdLocked(r *running) {
	if r.holder == nil {
		r.held, r.holder = true, time.AfterFunc(holdTime, func() { f.release(r) })
	}
}

// release does what a handshake has put off while it was held.
func (f *Front) release(r *running) {
	var datagrams [][]byte
	f.mu.Lock()
	held := r.held
	r.held = false
	if !r.dropped && r.stage == talking {
		if held && !r.flight.begun && (r.sent == 0 || r.repeater != nil) {
			datagrams = f.helloFlightLocked(r)
		}
		f.verifyIfReadyLocked(r)
	}
	f.mu.Unlock()
	f.sendAll(r, datagrams)
}

// passesTurn reports that a new hello with a good cookie may take the place of r without
// waiting again. A turn is passed on only once, or a client could evade the rate.
func (r *running) passesTurn() bool { return r != nil && r.stage <= talking && !r.inherited }

// inheritLocked begins the handshake of c in the place of old, and returns what start does.
// With a pre-shared key it repeats our random and Connection ID. Our two answers are then the
// same, so it does not matter which the client takes. old ends here, so only one session has them.
func (f *Front) inheritLocked(old *running, c *clientHello, now time.Time) (greet func()) {
	f.admission.count(old.prefix, now)
	greet = f.start(old.path, c, now)
	r := f.handshakes[old.path]
	r.inherited = true
	if !old.suite.ECDSA() && !r.suite.ECDSA() {
		r.earlier = old.hellos
	}
	return greet
}
