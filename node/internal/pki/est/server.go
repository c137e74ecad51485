// Package est gives devices certificates of their tenant's CA, by EST over CoAP (RFC 9148). A device
// asks within a DTLS session that it has made with a certificate. Its new key never leaves it.
//
//	endpoint ── ESTRequest ─▶ Server ── blocks, formats ─▶ Registrar ── who may, which name ─▶ ca
//	         ◀─ ESTAnswer ───
//
// The Server runs at the device's owner, and keeps transfers in memory. After a change of owner the device
// gets 4.08 for a further block, and begins anew. Keys are never made here, so /skg and /skc are not served.
package est

import (
	"context"
	"log/slog"
	"maps"
	"math/rand/v2"
	"sync"
	"time"

	"dormouse/actors/endpoint"
	"dormouse/codec/coap"
	"dormouse/codec/exchange"
	"dormouse/codec/ids"
)

const (
	// maxTransfers bounds the devices that are remembered. Each takes up to 16 KB.
	maxTransfers = 8192
	// workers answer requests, and maxQueued more wait. Further ones are dropped, and their devices repeat them.
	workers, maxQueued = 16, 1024
	// answerTimeout bounds the work for one request.
	answerTimeout = 10 * time.Second
)

// Server answers the requests of EST. It may be used concurrently.
type Server struct {
	issuer Issuer
	send   func(ids.Endpoint, *endpoint.ESTAnswer)
	logger *slog.Logger
	queue  chan endpoint.ESTRequest

	mu        sync.Mutex
	transfers map[sessionKey]*transfer
}

type sessionKey struct {
	endpoint  ids.Endpoint
	bootstrap bool
}

// NewServer returns a Server that gives its answers to send.
func NewServer(issuer Issuer, send func(ids.Endpoint, *endpoint.ESTAnswer), logger *slog.Logger) *Server {
	return &Server{issuer: issuer, send: send, logger: logger, queue: make(chan endpoint.ESTRequest, maxQueued), transfers: map[sessionKey]*transfer{}}
}

// Enqueue takes a request without blocking.
func (s *Server) Enqueue(r endpoint.ESTRequest) {
	select {
	case s.queue <- r:
	default:
	}
}

// Run answers requests until ctx is done.
func (s *Server) Run(ctx context.Context) {
	var running sync.WaitGroup
	for range workers {
		running.Go(func() {
			for {
				select {
				case r := <-s.queue:
					s.serve(ctx, r)
				case <-ctx.Done():
					return
				}
			}
		})
	}
	running.Wait()
}

// serve answers one request. It drops one that comes while another of the session is at work.
func (s *Server) serve(ctx context.Context, r endpoint.ESTRequest) {
	now := time.Now()
	t := s.transferOf(now, &r)
	if !t.busy.TryLock() {
		return
	}
	defer t.busy.Unlock()
	m := r.Message
	fingerprint := exchange.Fingerprint(0, m)
	encoded, repeated := t.answers.Lookup(now, fingerprint, m.MessageID)
	if !repeated {
		ctx, cancel := context.WithTimeout(ctx, answerTimeout)
		defer cancel()
		answer, err := t.answer(ctx, now, s.issuer, &r)
		if err != nil {
			s.logger.Warn("EST: the device is told to try again later", "endpoint", r.Name, "error", err)
			answer = tryLater()
		}
		if reply := exchange.Reply(m, answer, &t.mids); reply != nil {
			encoded, _ = reply.Append(nil) // its token and options were parsed or are ours
		}
		t.answers.Remember(now, fingerprint, m.MessageID, m.Type == coap.Confirmable, encoded)
	}
	if len(encoded) > 0 {
		s.send(r.Endpoint, &endpoint.ESTAnswer{Bootstrap: r.Bootstrap, Message: encoded})
	}
}

// transferOf returns what is remembered of a session. A session with another proof inherits nothing.
func (s *Server) transferOf(now time.Time, r *endpoint.ESTRequest) *transfer {
	s.mu.Lock()
	defer s.mu.Unlock()
	key := sessionKey{r.Endpoint, r.Bootstrap}
	t := s.transfers[key]
	if t == nil || t.proof != string(r.Proof) || now.Sub(t.used) > exchange.ExchangeLifetime {
		s.makeRoomLocked(now)
		t = &transfer{proof: string(r.Proof), mids: exchange.MIDs{Last: uint16(rand.Uint32())}}
		s.transfers[key] = t
	}
	t.used = now
	return t
}

// makeRoomLocked forgets the devices that have been silent longest, at least a quarter of them.
func (s *Server) makeRoomLocked(now time.Time) {
	if len(s.transfers) < maxTransfers {
		return
	}
	for silent := exchange.ExchangeLifetime; len(s.transfers) > maxTransfers*3/4; silent = silent/2 - time.Millisecond {
		maps.DeleteFunc(s.transfers, func(_ sessionKey, t *transfer) bool { return now.Sub(t.used) > silent })
	}
}
