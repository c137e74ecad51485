package dtlsfront

import "time"

// verifierPatience is how long a goroutine waits for another handshake to verify. A new one
// would have to grow its stack again.
const verifierPatience = 50 * time.Millisecond

// verifyIfReadyLocked has the client's last flight verified if it is whole, unless r is held.
func (f *Front) verifyIfReadyLocked(r *running) {
	if r.stage == talking && !r.held && r.flight.ready() {
		r.stage = verifying
		f.verifyAside(r)
	}
}

// verifyAside calls verify on a goroutine, because looking up the key may block. mu is held.
func (f *Front) verifyAside(r *running) {
	select {
	case f.unverified <- r:
	default:
		f.wait.Go(func() { f.verifyFrom(r) })
	}
}

func (f *Front) verifyFrom(r *running) {
	idle := time.NewTimer(verifierPatience)
	for {
		f.verify(r)
		idle.Reset(verifierPatience)
		select {
		case r = <-f.unverified:
		case <-idle.C:
			return
		}
	}
}
