package dtls

import "time"

// workerIdleTimeout is how long an idle worker goroutine waits for another step of a handshake before it exits.
// Goroutines are reused because a new one would have to grow its stack again.
const workerIdleTimeout = 50 * time.Millisecond

// verifyIfReadyLocked starts verifying the client's final flight of handshake messages. It does nothing if
// the flight is incomplete, or if the handshake is paused because the client may have restarted. The caller
// must hold f.mu.
func (f *Front) verifyIfReadyLocked(r *running) {
	if r.stage == talking && !r.held && !r.isAbbreviated && r.flight.ready() {
		r.stage = verifying
		f.runInBackground(func() { f.verify(r) })
	}
}

// runInBackground passes a step of a handshake to an idle worker goroutine, or starts a new one. Steps run in the
// background because looking up a key or a session may block. The caller must hold f.mu, or be a goroutine of f.wait.
func (f *Front) runInBackground(step func()) {
	select {
	case f.steps <- step:
	default:
		f.wait.Go(func() { f.runWorker(step) })
	}
}

// runWorker is the body of a worker goroutine. It runs step, and then further steps until it has been idle for
// workerIdleTimeout.
func (f *Front) runWorker(step func()) {
	idle := time.NewTimer(workerIdleTimeout)
	for {
		step()
		idle.Reset(workerIdleTimeout)
		select {
		case step = <-f.steps:
		case <-idle.C:
			return
		}
	}
}
