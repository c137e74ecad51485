package dtlsfront

import (
	"time"

	"dormouse/codec/dtlsrec"
	"dormouse/internal/timing"
)

// pace lets handshakes begin at an even rate. It has no lock of its own.
type pace struct {
	rate int       // a second; 0: any
	next time.Time // when the next one may begin
}

const (
	// paceBurst is how much unused time may be made up for.
	paceBurst = 25 * time.Millisecond
	// busySlowdown divides the rate of a busy node. Handshakes never stop altogether, or
	// the load of one tenant would lock out the devices of all.
	busySlowdown = 10
	// The rate doubles while fewer than shortQueue wait: then no flood of repeated hellos
	// takes the processor.
	shortQueue = 256
	// ecdsaCost is how many handshakes with a pre-shared key take the processor time of one
	// with ECDSA.
	ecdsaCost = 5
	// stormQueue hellos that wait are told of.
	stormQueue = 1024
	// paceStep is the time between two looks at the queue.
	paceStep = 2 * time.Millisecond
)

func (p *pace) allows(now time.Time) bool { return !p.next.After(now) }

func (p *pace) take(now time.Time, suite dtlsrec.Suite, waiting int, busy bool) {
	if p.rate == 0 {
		return
	}
	p.next = timing.Max(p.next, now.Add(-paceBurst))
	gap := time.Second / time.Duration(p.rate)
	if suite.ECDSA() {
		gap *= ecdsaCost
	}
	if busy {
		gap *= busySlowdown
	} else if waiting < shortQueue {
		gap /= 2
	}
	p.next = p.next.Add(gap)
}

// SetRate changes Options.Rate at any time.
func (f *Front) SetRate(perSecond int) {
	f.mu.Lock()
	defer f.mu.Unlock()
	f.pace.rate = perSecond
}

// Rate is how many handshakes may begin in a second while many wait: Options.Rate, or a
// tenth of it while the node is busy.
func (f *Front) Rate() float64 {
	busy := f.o.Busy()
	f.mu.Lock()
	defer f.mu.Unlock()
	if busy {
		return float64(f.pace.rate) / busySlowdown
	}
	return float64(f.pace.rate)
}

// Waiting is how many hellos wait for their turn.
func (f *Front) Waiting() int {
	f.mu.Lock()
	defer f.mu.Unlock()
	return len(f.queue.byPath)
}

// drain begins the handshakes of the queue, and returns when that is empty.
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

// dequeue returns what is to be done for the next hello; nil: none may begin now.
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
	refusal, admitted := Abandoned, false
	// Some clients never repeat a hello. They get their chance while there are places to waste.
	if !w.abandoned(now) || f.admission.roomy(prefix) {
		refusal, admitted = f.admission.admit(prefix, now)
	}
	if !admitted {
		return func() { f.o.Events.refused(w.path, refusal) }, false
	}
	c := w.hello()
	f.pace.take(now, c.agreedSuite(), len(f.queue.byPath), busy)
	greet := f.start(w.path, c, now)
	if w.suspect {
		f.holdLocked(f.handshakes[w.path])
	}
	if c.agreedSuite().ECDSA() { // the queue must not wait for a certificate and a signature
		return func() { f.wait.Go(greet) }, false
	}
	return greet, false
}
