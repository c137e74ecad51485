package route

import (
	"context"
	"math/rand/v2"
	"sync"
	"sync/atomic"
	"time"

	"dormouse/actors/endpoint"
	"dormouse/actors/intake"
	"dormouse/actors/overload"
	"dormouse/actors/shell"
	"dormouse/codec/coap"
	"dormouse/codec/ids"
	"dormouse/codec/wire"
)

const (
	// registerPatience is the maximum time that a Register waits in the queue. It is shorter than the
	// time after which a device retransmits its request (RFC 7252 ACK_TIMEOUT).
	registerPatience = 1500 * time.Millisecond
	// maxUnsorted is the maximum number of queued Register requests whose tenant has not been looked up yet.
	// The related constant maxRegisters limits the whole queue. Even when the queue is full, each tenant may
	// still have up to tenantPlaces requests in it.
	maxUnsorted  = 16384
	maxRegisters = 16384
	tenantPlaces = 64
	// maxRefusals is the maximum number of 5.03 responses that wait to be sent. Further rejected
	// requests get no response, and their devices retransmit them.
	maxRefusals = maxUnsorted + maxRegisters
	// retrySpacing is the interval between the retry times given to successive rejected devices, so that the
	// devices do not all retry at once.
	retrySpacing = 200 * time.Microsecond
	// registerStep is the interval at which a RegisterQueue with waiting requests checks whether the node has
	// the capacity to process more of them.
	registerStep = 2 * time.Millisecond
)

// RegisterOptions configures a RegisterQueue. All fields except Known are required. All functions
// except Tenant are called concurrently and must not block.
type RegisterOptions struct {
	Shell   Shell
	Backlog func() int
	Leads   func(ids.Endpoint) bool
	Known   func(handle uint32) bool // reports a stored device, which waits in the shell's overload queue instead; may be nil
	Tenant  func(ids.Endpoint) string
	Answer  func(path wire.ReturnPath, payload []byte)
	Count   func(intake.Fault)
}

// RegisterQueue holds back unencrypted Registers and Bootstrap-Requests while the node is overloaded, so that
// they do not delay cheaper messages. It releases the requests round-robin by tenant. A request that cannot
// be served in time gets a 5.03 response directly from the queue, which causes no work for the shards.
//
// Devices that use DTLS bypass this queue, because they are made to wait during the handshake instead.
type RegisterQueue struct {
	o        RegisterOptions
	unsorted chan heldRegister
	held     atomic.Int64                             // number of requests in unsorted and tenants
	tenants  overload.FairQueue[string, heldRegister] // accessed only by Run
	refusals chan *shell.Out

	mu     sync.Mutex // guards spread
	spread overload.Spread
}

type heldRegister struct {
	id       ids.Endpoint
	datagram *endpoint.Datagram
	since    time.Time
}

// NewRegisterQueue returns an empty RegisterQueue. The caller must call Run to process the queue.
func NewRegisterQueue(o RegisterOptions) *RegisterQueue {
	return &RegisterQueue{o: o, unsorted: make(chan heldRegister, maxUnsorted), refusals: make(chan *shell.Out, maxRefusals)}
}

// Len returns the number of requests that are waiting in the queue.
func (q *RegisterQueue) Len() int { return int(q.held.Load()) }

// hold queues the datagram d if the node is overloaded and d starts the registration or bootstrap of an
// unknown device. If the result is true, the queue has taken over the datagram, and the caller must not
// process it. A nil queue always returns false.
func (q *RegisterQueue) hold(key ids.Key, d *endpoint.Datagram) bool {
	if q == nil || q.Len() == 0 && q.o.Backlog() < overload.QueueRegisters || !startsRegistrationOrBootstrap(d) {
		return false
	}
	id, _ := named(key, &d.Message)
	if !q.o.Leads(id) {
		return false // the node that leads the device's shard decides
	}
	if q.o.Known != nil && q.o.Known(id.Handle()) {
		return false
	}
	q.held.Add(1)
	select {
	case q.unsorted <- heldRegister{id, d, time.Now()}:
	default:
		q.refuse(d)
	}
	return true
}

// startsRegistrationOrBootstrap reports whether a datagram is the first message of a registration or a bootstrap.
func startsRegistrationOrBootstrap(d *endpoint.Datagram) bool {
	target, _ := sort(&d.Message, d.Path)
	block, _, _ := d.Message.Block(coap.OptBlock1)
	return block.Num == 0 && (target == intake.Register || target == intake.Bootstrap || target == intake.Pack)
}

// Run delivers queued requests to their endpoints until ctx is done. Requests that are still queued
// then are dropped, and their devices retransmit them.
func (q *RegisterQueue) Run(ctx context.Context) {
	var sending sync.WaitGroup
	defer sending.Wait()
	sending.Go(func() { q.sendRefusals(ctx) })
	step := time.NewTimer(registerStep)
	defer step.Stop()
	for {
		select {
		case <-ctx.Done():
			return
		case r := <-q.unsorted:
			q.sort(r)
		case <-step.C:
		}
		q.release(time.Now())
		if q.Len() > 0 {
			step.Reset(registerStep)
		}
	}
}

func (q *RegisterQueue) sort(r heldRegister) {
	tenant := q.o.Tenant(r.id)
	if q.Len() > maxRegisters && q.tenants.Len(tenant) >= tenantPlaces {
		q.refuse(r.datagram)
		return
	}
	q.tenants.Push(tenant, r)
}

// release delivers queued requests for as long as the node's backlog allows, and rejects the requests
// that have waited for registerPatience.
func (q *RegisterQueue) release(now time.Time) {
	for {
		room := q.o.Backlog() < overload.QueueRegisters
		r, found := q.tenants.Pop(func(_ string, r heldRegister) bool { return room || now.Sub(r.since) >= registerPatience })
		switch {
		case !found:
			return
		case !room:
			q.refuse(r.datagram)
		default:
			q.held.Add(-1)
			if !q.o.Shell.Deliver(shell.ToEndpoint(r.id), r.datagram) {
				q.o.Count(intake.Overload)
			}
		}
	}
}

// refuse removes a request from the count of waiting requests, and queues a 5.03 response whose Max-Age
// tells the device when to retry.
func (q *RegisterQueue) refuse(d *endpoint.Datagram) {
	q.held.Add(-1)
	var reply coap.Message
	intake.Answer(&d.Message, coap.ServiceUnavailable, &reply)
	q.mu.Lock()
	reply.Options = append(reply.Options, q.spread.MaxAge(time.Now(), retrySpacing, rand.Uint32()))
	q.mu.Unlock()
	payload, err := reply.Append(nil)
	if err != nil {
		return
	}
	select {
	case q.refusals <- &shell.Out{Path: d.Path, Payload: payload}:
		q.o.Count(intake.TryLater)
	default:
		q.o.Count(intake.Overload)
	}
}

// sendRefusals sends the queued 5.03 responses until ctx is done. Sending is slow, so it has its own
// goroutine and does not hold up the sorting of incoming Registers by tenant. If that sorting fell behind,
// the Registers of all tenants would be rejected indiscriminately.
func (q *RegisterQueue) sendRefusals(ctx context.Context) {
	for {
		select {
		case <-ctx.Done():
			return
		case out := <-q.refusals:
			q.o.Answer(out.Path, out.Payload)
		}
	}
}
