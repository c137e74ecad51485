package dtls

import (
	"time"

	"dormouse/codec/dtlsrec"
	"dormouse/codec/wire"
	"dormouse/internal/domain/traffic"
)

const (
	// maxHelloFlights is the maximum number of times that the server responds to the ClientHello of one
	// handshake.
	maxHelloFlights = 64
	// firstRepeat is the delay after which the server retransmits its hello flight if the client has not
	// responded. The delay gives a slow device time to compute its signatures. It doubles each time, for up
	// to maxOwnRepeats retransmissions.
	firstRepeat   = 3 * time.Second
	maxOwnRepeats = 4
)

// helloFlightLocked returns the datagrams of the server's response to a ClientHello, or nil while the
// handshake is paused because the client may have restarted. For a response of several datagrams, it also
// starts a retransmission timer. Clients such as GnuTLS stop retransmitting their hello once any datagram
// arrives, so only the server can recover from the loss of the others. The timer also runs in an abbreviated
// handshake, whose client repeats its Finished only when the server repeats its flight. The caller must hold f.mu.
func (f *Front) helloFlightLocked(r *running) [][]byte {
	if r.held {
		return nil
	}
	var datagrams [][]byte
	if r.isAbbreviated {
		datagrams = r.abbreviatedFlight()
	} else {
		datagrams = r.helloFlight()
	}
	for _, d := range datagrams {
		r.traffic.AddSent(len(d))
	}
	if (len(datagrams) > 1 || r.isAbbreviated) && r.ownRepeats < maxOwnRepeats {
		f.armRepeaterLocked(r, firstRepeat<<r.ownRepeats)
	}
	return datagrams
}

func (f *Front) armRepeaterLocked(r *running, pause time.Duration) {
	if r.repeater == nil {
		r.repeater = time.AfterFunc(pause, func() { f.retransmitOnTimer(r) })
	} else {
		r.repeater.Reset(pause)
	}
}

// retransmitOnTimer retransmits the server's hello flight when the retransmission timer fires, unless the
// client has started to respond. If a resumed session is waiting for another attempt to commit it, the timer
// starts that attempt instead.
func (f *Front) retransmitOnTimer(r *running) {
	action := func() {}
	f.mu.Lock()
	switch {
	case r.awaitsClientFlight():
		r.ownRepeats++
		datagrams := f.helloFlightLocked(r)
		action = func() { f.sendAll(r, datagrams) }
	case !r.dropped && r.stage == talking && r.isAbbreviated:
		action = f.commitAbbreviatedLocked(r)
	}
	f.mu.Unlock()
	action()
}

// repeatLocked returns the datagrams that respond to a retransmitted ClientHello. The argument record is that
// hello's record sequence number. The result is nil if the handshake has already progressed past the hello,
// or if the response has been sent maxHelloFlights times. The caller must hold f.mu.
func (f *Front) repeatLocked(r *running, record uint64, now time.Time) [][]byte {
	r.traffic.AddReceived(dtlsrec.HeaderLen + len(r.hello))
	r.traffic[traffic.Retransmissions]++
	if r.stage != talking || r.sent >= maxHelloFlights || r.isAbbreviated && r.abbreviated.isProven {
		return nil
	}
	r.next = max(r.next, record)
	r.heard = now
	r.held = false
	return f.helloFlightLocked(r)
}

// repeatHello reports whether a ClientHello is a retransmission for a handshake that is queued or in
// progress. If so, it refreshes the queue entry or resends the server's flight. The cookie is not
// checked again, because it was valid originally and may have expired since.
func (f *Front) repeatHello(path wire.ReturnPath, c *clientHello, now time.Time) (known bool) {
	var datagrams [][]byte
	f.mu.Lock()
	r := f.handshakes[path]
	w := f.queue.byPath[path]
	if r != nil && string(r.hello) == string(c.message) {
		known = true
		datagrams = f.repeatLocked(r, c.record, now)
	} else if w != nil && string(w.message) == string(c.message) {
		known = f.queue.add(now, path, c)
	}
	f.mu.Unlock()
	f.sendAll(r, datagrams)
	return known
}
