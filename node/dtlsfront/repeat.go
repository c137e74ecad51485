package dtlsfront

import (
	"time"

	"dormouse/codec/wire"
)

const (
	// maxHelloFlights is how often a handshake's hello is answered at most.
	maxHelloFlights = 64
	// We repeat a flight by ourselves after firstRepeat, and then after twice the pause before.
	// That leaves a small device time for its signatures.
	firstRepeat   = 3 * time.Second
	maxOwnRepeats = 4
)

// helloFlightLocked returns the datagrams that answer the hello. If they are several, it sets
// a timer: clients such as GnuTLS stop repeating their hello as soon as one of them arrives.
func (f *Front) helloFlightLocked(r *running) [][]byte {
	if r.held {
		return nil
	}
	datagrams := r.helloFlight()
	if len(datagrams) > 1 && r.ownRepeats < maxOwnRepeats {
		if pause := firstRepeat << r.ownRepeats; r.repeater == nil {
			r.repeater = time.AfterFunc(pause, func() { f.repeatUnasked(r) })
		} else {
			r.repeater.Reset(pause)
		}
	}
	return datagrams
}

// repeatUnasked sends our flight again, unless the client has begun to answer it.
func (f *Front) repeatUnasked(r *running) {
	var datagrams [][]byte
	f.mu.Lock()
	if !r.dropped && r.stage == talking && !r.flight.begun {
		r.ownRepeats++
		datagrams = f.helloFlightLocked(r)
	}
	f.mu.Unlock()
	f.sendAll(r, datagrams)
}

// repeatLocked answers the same ClientHello again; record is its number. If the client's
// answer is there already, it has moved on: nothing.
func (f *Front) repeatLocked(r *running, record uint64, now time.Time) [][]byte {
	if r.stage != talking || r.sent >= maxHelloFlights {
		return nil
	}
	r.next, r.heard, r.held = max(r.next, record), now, false
	return f.helloFlightLocked(r)
}

// repeatHello reports that the hello is that of a handshake that waits or is under way, and
// answers it as before. Its cookie was good then, and may be too old by now.
func (f *Front) repeatHello(path wire.ReturnPath, c *clientHello, now time.Time) (known bool) {
	var datagrams [][]byte
	f.mu.Lock()
	r, w := f.handshakes[path], f.queue.byPath[path]
	if r != nil && string(r.hello) == string(c.message) {
		known, datagrams = true, f.repeatLocked(r, c.record, now)
	} else if w != nil && string(w.message) == string(c.message) {
		known = f.queue.add(now, path, c)
	}
	f.mu.Unlock()
	f.sendAll(r, datagrams)
	return known
}
