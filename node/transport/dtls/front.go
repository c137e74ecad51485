package dtls

import (
	"sync"
	"sync/atomic"
	"time"

	"dormouse/codec/dtlsrec"
	"dormouse/codec/ids"
	"dormouse/codec/wire"
)

// Front is the handshakes of a node. Its methods are safe for concurrent use.
type Front struct {
	o         Options
	secrets   secrets
	fragments reassembly
	steps     chan func()    // to an idle worker
	turnstile chan struct{}  // held by the one caller of AwaitTurn that is next
	wait      sync.WaitGroup // goroutines that call functions of Options

	// count is len(handshakes): most datagrams need no lock to see that it is 0.
	count atomic.Int64

	// mu is never held while a function of Options is called.
	mu         sync.Mutex
	closed     bool
	admission  *admission
	pace       pace
	queue      queue
	earlyBytes int  // of the records that abbreviated handshakes hold
	draining   bool // a goroutine works through the queue
	handshakes map[wire.ReturnPath]*running
	finals     []*running // finished ones in the order of time, some dropped
}

// New makes a front. ErrOptions says what is missing.
func New(o Options) (*Front, error) {
	o, err := o.withDefaults()
	if err != nil {
		return nil, err
	}
	return &Front{
		o: o, secrets: newSecrets(o.CookieKey), admission: newAdmission(o),
		pace: pace{rate: o.Rate}, queue: queue{limit: o.QueueBytes},
		handshakes: map[wire.ReturnPath]*running{}, steps: make(chan func()), turnstile: make(chan struct{}, 1),
	}, nil
}

// HalfOpen is how many handshakes are under way: begun, and neither committed
// nor failed.
func (f *Front) HalfOpen() int {
	f.mu.Lock()
	defer f.mu.Unlock()
	return f.admission.halfOpen
}

// SetMaxHalfOpen changes Options.MaxHalfOpen, at least 1, at any time, and PerPrefix
// to a quarter of it. Handshakes under way go on.
func (f *Front) SetMaxHalfOpen(n int) {
	f.mu.Lock()
	defer f.mu.Unlock()
	f.admission.maxHalfOpen, f.admission.perPrefix = n, max(1, n/4)
}

// Handles reports that a datagram belongs to a handshake of its path: that it is
// for Receive, and not for a session. A session of the same path goes on beside
// a handshake. Datagrams whose first record is of epoch 0 are for Receive in any
// case and need not be asked about.
func (f *Front) Handles(path wire.ReturnPath, datagram []byte) bool {
	h, fragment, _, err := dtlsrec.ParseHeader(datagram, ids.CIDLen)
	if err != nil {
		return false
	}
	if h.Epoch == 0 {
		return true
	}
	if f.count.Load() == 0 {
		return false
	}
	f.mu.Lock()
	defer f.mu.Unlock()
	r := f.handshakes[path]
	switch {
	case r == nil || !r.owns(h):
		return false
	case r.isAbbreviated:
		return r.stage != finished && r.abbreviated.opens(h, fragment)
	case r.stage != finished:
		return h.Type != dtlsrec.TypeApplicationData && h.Type != dtlsrec.TypeAlert
	}
	content, t, err := r.last.cipher.Open(nil, h, fragment)
	repeated := err == nil && t == dtlsrec.TypeHandshake && len(content) > 0 && content[0] == byte(dtlsrec.Finished)
	if err == nil && !repeated {
		f.drop(r) // the client has its Finished: it uses the session
		f.trim()
	}
	return repeated
}

// owns reports that a record of epoch 1 has the Connection ID of r, or none
// where r has none.
func (r *running) owns(h dtlsrec.Header) bool {
	return h.Epoch == 1 && string(h.CID) == string(r.cid)
}

// Receive takes a datagram of a handshake, which it does not keep.
func (f *Front) Receive(path wire.ReturnPath, datagram []byte) {
	h, fragment, _, err := dtlsrec.ParseHeader(datagram, ids.CIDLen)
	if err != nil {
		f.o.Events.refused(path, Malformed)
		return
	}
	if h.IsClientHello(fragment) {
		if m, _, _, err := dtlsrec.ParseHandshake(fragment); err == nil && !m.Whole() {
			f.receiveFragments(path, datagram)
		} else {
			f.receiveHello(path, h, fragment)
		}
		return
	}
	f.mu.Lock()
	r := f.handshakes[path]
	if r == nil {
		f.mu.Unlock()
		f.o.Events.refused(path, Stray)
		return
	}
	r.traffic.AddReceived(len(datagram))
	if r.isAbbreviated {
		actions := f.receiveAbbreviatedLocked(r, datagram, time.Now())
		f.mu.Unlock()
		for _, act := range actions {
			act()
		}
		return
	}
	again, err := r.receive(datagram, time.Now())
	if err == nil {
		f.verifyIfReadyLocked(r)
	}
	var send func()
	if again {
		send = f.repeatLastFlightLocked(r)
	}
	f.mu.Unlock()
	if err != nil {
		f.fail(r, err)
	}
	if send != nil {
		send()
	}
}

// receiveHello answers a ClientHello from what is in it, or begins a handshake.
func (f *Front) receiveHello(path wire.ReturnPath, h dtlsrec.Header, fragment []byte) {
	hello, err := parseHello(h, fragment)
	if err != nil {
		f.o.Events.refused(path, Malformed)
		return
	}
	hello.isFragmented = h.Length < len(hello.message)
	c, now := &hello, time.Now()
	// A hello that follows a HelloVerifyRequest is never the client's first message.
	if c.sequence == 0 || !f.secrets.cookieGood(path, c, now) {
		if len(c.cookie) == cookieLen && f.repeatHello(path, c, now) {
			return
		}
		if len(c.cookie) > 0 {
			f.o.Events.refused(path, BadCookie)
		}
		f.suspectRestart(path, c)
		f.o.Send(path, f.secrets.helloVerifyRequest(path, c, now))
		return
	}
	switch suite := c.agreedSuite(); {
	case !c.offers12():
		f.refuse(path, c, BadVersion, dtlsrec.ProtocolVersion)
	case c.renegotiates: // RFC 5746 section 3.6
		f.refuse(path, c, Malformed, dtlsrec.HandshakeFailure)
	case suite == 0 || !c.uncompressed || suite.ECDSA() && !f.offersECDSA():
		f.refuse(path, c, NoSuite, dtlsrec.HandshakeFailure)
	default:
		f.begin(path, c, now)
	}
}

func (f *Front) offersECDSA() bool {
	return f.o.Certificate != nil && f.o.Authenticate != nil
}

func (f *Front) refuse(path wire.ReturnPath, c *clientHello, kind Refusal, d dtlsrec.AlertDescription) {
	f.o.Events.refused(path, kind)
	f.o.Send(path, (&running{next: c.record}).alert(d))
}

// begin starts a handshake or lets it wait, unless it is under way: then the client has not
// heard us.
func (f *Front) begin(path wire.ReturnPath, c *clientHello, now time.Time) {
	busy := f.o.Busy()
	f.mu.Lock()
	old := f.handshakes[path]
	if old != nil && string(old.hello) == string(c.message) {
		datagrams := f.repeatLocked(old, c.record, now)
		f.mu.Unlock()
		f.sendAll(old, datagrams)
		return
	}
	if f.closed {
		f.mu.Unlock()
		return
	}
	if old.passesTurn() && f.queue.byPath[path] == nil {
		f.pace.take(now, f.chargedSuite(path, c), len(f.queue.byPath), busy)
		f.wait.Go(f.inheritLocked(old, c.clone(), now))
		f.mu.Unlock()
		return
	}
	refusal, taken := QueueFull, false
	if !f.draining && f.pace.allows(now) {
		refusal, taken = f.admission.admit(prefixOf(path.Peer.Addr()), now)
	}
	if taken {
		f.pace.take(now, f.chargedSuite(path, c), 0, busy)
		f.runInBackground(f.start(path, c.clone(), now))
	} else if taken = refusal != TooManyFails && f.queue.add(now, path, c); taken && !f.draining {
		f.draining = true
		f.wait.Go(f.drain)
	}
	f.mu.Unlock()
	if !taken {
		f.o.Events.refused(path, refusal)
	}
}

// start puts an admitted handshake in the place of the one before it. mu is held. What it
// returns is called without mu, and may block.
func (f *Front) start(path wire.ReturnPath, c *clientHello, now time.Time) (greet func()) {
	var over *Failed
	if old := f.handshakes[path]; old != nil {
		over = f.giveUp(old, Replaced, errReplaced)
	}
	r := &running{path: path, prefix: prefixOf(path.Peer.Addr()), suite: c.agreedSuite(), since: now, heard: now, hello: c.message, next: c.record}
	r.countHellos(c)
	r.timer = time.AfterFunc(f.o.Timeout, func() { f.expire(r) })
	f.handshakes[path] = r
	f.count.Store(int64(len(f.handshakes)))
	return func() {
		if over != nil {
			f.o.Events.failed(*over)
		}
		f.greet(r, c)
	}
}

// Close ends all handshakes and waits until no key or certificate is looked up any more. What
// was given to Commit may still be done, without effect.
func (f *Front) Close() {
	f.mu.Lock()
	f.closed = true
	var over []*Failed
	for _, r := range f.handshakes {
		over = append(over, f.giveUp(r, Closed, errClosed))
	}
	f.finals = nil
	f.mu.Unlock()
	for _, failed := range over {
		if failed != nil {
			f.o.Events.failed(*failed)
		}
	}
	f.wait.Wait()
}
