package dtlsfront

import "time"

// verifierIdleTimeout is how long an idle verifier goroutine waits for another handshake before it exits.
// Goroutines are reused because a new one would have to grow its stack again.
const verifierIdleTimeout = 50 * time.Millisecond

// verifyIfReadyLocked starts verifying the client's final flight of handshake messages. It does nothing if
// the flight is incomplete, or if the handshake is paused because the client may have restarted. The caller
// must hold f.mu.
func (f *Front) verifyIfReadyLocked(r *running) {
	if r.stage == talking && !r.held && !r.isAbbreviated && r.flight.ready() {
		r.stage = verifying
		f.verifyInBackground(r)
	}
}

// verifyInBackground passes a handshake to an idle verifier goroutine, or starts a new one. Verification runs
// in the background because looking up the key may block. The caller must hold f.mu.
func (f *Front) verifyInBackground(r *running) {
	select {
	case f.unverified <- r:
	default:
		f.wait.Go(func() { f.runVerifier(r) })
	}
}

// runVerifier is the body of a verifier goroutine. It verifies r, and then further handshakes until it
// has been idle for verifierIdleTimeout.
func (f *Front) runVerifier(r *running) {
	idle := time.NewTimer(verifierIdleTimeout)
	for {
		f.verify(r)
		idle.Reset(verifierIdleTimeout)
		select {
		case r = <-f.unverified:
		case <-idle.C:
			return
		}
	}
}
