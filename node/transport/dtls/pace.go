package dtls

import (
	"context"
	"time"

	"dormouse/codec/dtlsrec"
	"dormouse/internal/util/timing"
)

// pace is a rate limiter that spaces the starts of handshakes evenly. It is not safe for concurrent
// use.
type pace struct {
	rate int       // handshakes per second; 0 means unlimited
	next time.Time // the earliest time at which the next handshake may start
}

const (
	// paceBurst limits bursts of handshakes. After an idle period, the rate limiter catches up on at most
	// this much unused time.
	paceBurst = 25 * time.Millisecond
	// busySlowdown is the factor by which the handshake rate is reduced while the node is busy.
	// Handshakes never stop completely, because one tenant's load would then lock out the devices of
	// all tenants.
	busySlowdown = 10
	// shortQueue is the number of queued ClientHellos below which handshakes start at twice the configured
	// rate. The processor has time for them, because so few waiting clients cause few retransmitted hellos.
	shortQueue = 256
	// ecdsaCost is the processor time of one ECDSA handshake, as a multiple of the time of a handshake
	// with a pre-shared key.
	ecdsaCost = 5
	// stormQueue is the number of queued hellos at which Events.Storm reports a connection storm.
	stormQueue = 1024
	// paceStep is the interval at which drain checks the queue while no handshake may start.
	paceStep = 2 * time.Millisecond
)

func (p *pace) allows(now time.Time) bool { return !p.next.After(now) }

// take accounts for one started handshake by advancing the time at which the next may start. The
// interval depends on the cipher suite, the number of waiting hellos and whether the node is busy.
func (p *pace) take(now time.Time, suite dtlsrec.Suite, waiting int, busy bool) {
	cost := 1
	if suite.ECDSA() {
		cost = ecdsaCost
	}
	p.charge(now, cost, waiting, busy)
}

// charge is take for work that costs as much as the given number of handshakes with a pre-shared key.
func (p *pace) charge(now time.Time, cost, waiting int, busy bool) {
	if p.rate == 0 {
		return
	}
	p.next = timing.Max(p.next, now.Add(-paceBurst))
	gap := time.Second / time.Duration(p.rate) * time.Duration(cost)
	if busy {
		gap *= busySlowdown
	} else if waiting < shortQueue {
		gap /= 2
	}
	p.next = p.next.Add(gap)
}

// AwaitTurn blocks until the rate limit allows a handshake with a certificate that takes place elsewhere, such as one of
// TLS, and counts that handshake. It returns the error of ctx if that ends first. Callers are served in order, and
// compete with the queue of ClientHellos one at a time.
func (f *Front) AwaitTurn(ctx context.Context) error {
	select {
	case f.turnstile <- struct{}{}:
		defer func() { <-f.turnstile }()
	case <-ctx.Done():
		return ctx.Err()
	}
	for !f.takeTurn(time.Now(), f.o.Busy()) {
		if !timing.Sleep(ctx, paceStep) {
			return ctx.Err()
		}
	}
	return nil
}

func (f *Front) takeTurn(now time.Time, busy bool) bool {
	f.mu.Lock()
	defer f.mu.Unlock()
	isAllowed := f.pace.allows(now)
	if isAllowed {
		f.pace.charge(now, ecdsaCost, len(f.queue.byPath), busy)
	}
	return isAllowed
}

// SetRate sets the number of handshakes that may start per second, replacing Options.Rate. It may be
// called at any time.
func (f *Front) SetRate(perSecond int) {
	f.mu.Lock()
	defer f.mu.Unlock()
	f.pace.rate = perSecond
}

// Rate returns the number of handshakes that may start per second while many clients are waiting. That
// is Options.Rate, or a tenth of it while the node is busy.
func (f *Front) Rate() float64 {
	busy := f.o.Busy()
	f.mu.Lock()
	defer f.mu.Unlock()
	if busy {
		return float64(f.pace.rate) / busySlowdown
	}
	return float64(f.pace.rate)
}

// Waiting returns the number of ClientHello messages that are queued until their handshake may start.
func (f *Front) Waiting() int {
	f.mu.Lock()
	defer f.mu.Unlock()
	return len(f.queue.byPath)
}

// drain starts the handshakes of queued hellos at the permitted rate, and returns when the queue is
// empty.
func (f *Front) drain() {
	step := time.NewTicker(paceStep)
	defer step.Stop()
	storm := false
	for {
		if !storm && f.o.Events.Storm != nil && f.Waiting() >= stormQueue {
			storm = true
			f.o.Events.Storm(true)
			defer f.o.Events.Storm(false)
		}
		greet, empty := f.dequeue(time.Now(), f.o.Busy())
		switch {
		case empty:
			return
		case greet != nil:
			greet()
		default:
			<-step.C
		}
	}
}

// dequeue removes the next ClientHello from the queue. The result do is a function that responds to the hello
// or reports its rejection, and the caller must run it without holding f.mu. That result is nil if no
// handshake may start now. The result empty is true if the queue is empty or the Front is closed.
func (f *Front) dequeue(now time.Time, busy bool) (do func(), empty bool) {
	f.mu.Lock()
	defer f.mu.Unlock()
	if f.closed || len(f.queue.byPath) == 0 {
		f.draining = false
		return nil, true
	}
	if !f.pace.allows(now) || f.admission.full() {
		return nil, false
	}
	w := f.queue.next(f.admission.prefixFull)
	if w == nil {
		return nil, false
	}
	prefix := prefixOf(w.path.Peer.Addr())
	refusal := Abandoned
	admitted := false
	// Some clients never retransmit a hello, so a hello that seems abandoned is still served while
	// plenty of handshake slots are free.
	if !w.abandoned(now) || f.admission.roomy(prefix) {
		refusal, admitted = f.admission.admit(prefix, now)
	}
	if !admitted {
		return func() { f.o.Events.refused(w.path, refusal) }, false
	}
	c := w.hello()
	f.pace.take(now, f.chargedSuite(w.path, c), len(f.queue.byPath), busy)
	greet := f.start(w.path, c, now)
	if w.suspect {
		f.holdLocked(f.handshakes[w.path])
	}
	if c.agreedSuite().ECDSA() || f.mayResume(w.path, c) { // do not block the queue on a lookup or a signature
		return func() { f.runInBackground(greet) }, false
	}
	return greet, false
}
