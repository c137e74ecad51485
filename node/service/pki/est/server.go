// Package est issues certificates from a tenant's CA to devices, using EST over CoAP (RFC 9148). A
// device sends its requests within a DTLS session that it established with a certificate. The new
// private key never leaves the device.
//
//	endpoint ── ESTRequest ─▶ Server ── blocks, formats ─▶ Registrar ── who may, which name ─▶ ca
//	         ◀─ ESTAnswer ───
//
// The Server runs on the leader of the device's shard, and keeps block-wise transfers in memory. After
// a change of leader, a request for a further block receives 4.08, and the device starts again. The
// server never generates keys for devices, so /skg and /skc are not supported.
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
	// maxTransfers is the maximum number of sessions whose transfer state is kept in memory. Each takes
	// up to 16 KB.
	maxTransfers = 8192
	// workers is the number of goroutines that handle requests, and maxQueued is the number of further
	// requests that may wait. Requests beyond that are dropped, and the devices retransmit them.
	workers, maxQueued = 16, 1024
	// answerTimeout is the time limit for handling one request.
	answerTimeout = 10 * time.Second
)

// Server handles the EST requests of devices. It is safe for concurrent use.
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

// NewServer returns an EST server that obtains certificates from issuer, and passes each response to
// send.
func NewServer(issuer Issuer, send func(ids.Endpoint, *endpoint.ESTAnswer), logger *slog.Logger) *Server {
	return &Server{issuer: issuer, send: send, logger: logger, queue: make(chan endpoint.ESTRequest, maxQueued), transfers: map[sessionKey]*transfer{}}
}

// Enqueue queues an EST request without blocking. It drops the request if the queue is full.
func (s *Server) Enqueue(r endpoint.ESTRequest) {
	select {
	case s.queue <- r:
	default:
	}
}

// Run handles queued requests until ctx is cancelled.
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

// serve handles one EST request and sends the response. A duplicate receives the stored response. A
// request is dropped if another request of the same session is still being handled.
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
			s.logger.Warn("EST: cannot handle a request; the device is told to try again later", "endpoint", r.Name, "error", err)
			answer = tryLater()
		}
		if reply := exchange.Reply(m, answer, &t.mids); reply != nil {
			encoded, _ = reply.Append(nil) // cannot fail: the token and options were parsed or built here
		}
		t.answers.Remember(now, fingerprint, m.MessageID, m.Type == coap.Confirmable, encoded)
	}
	if len(encoded) > 0 {
		s.send(r.Endpoint, &endpoint.ESTAnswer{Bootstrap: r.Bootstrap, Message: encoded})
	}
}

// transferOf returns the EST state (block-wise transfers and recent responses) of the request's DTLS session,
// and creates it if necessary. The state is replaced if it has expired, or if the device has since
// authenticated with a different credential.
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

// makeRoomLocked evicts transfer states if maxTransfers is reached. It removes at least a quarter of
// them, starting with those that have been idle longest. The caller must hold s.mu.
func (s *Server) makeRoomLocked(now time.Time) {
	if len(s.transfers) < maxTransfers {
		return
	}
	for silent := exchange.ExchangeLifetime; len(s.transfers) > maxTransfers*3/4; silent = silent/2 - time.Millisecond {
		maps.DeleteFunc(s.transfers, func(_ sessionKey, t *transfer) bool { return now.Sub(t.used) > silent })
	}
}
