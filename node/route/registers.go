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
	// registerPatience ends before a device repeats its request (RFC 7252 ACK_TIMEOUT).
	registerPatience = 1500 * time.Millisecond
	// maxUnsorted Registers may wait for the look-up of their tenant, and maxRegisters in
	// all. Beyond that, each tenant still has tenantPlaces.
	maxUnsorted  = 16384
	maxRegisters = 16384
	tenantPlaces = 64
	// maxRefusals may wait to be sent. Beyond that a request gets no answer, and its device repeats it.
	maxRefusals = maxUnsorted + maxRegisters
	// returnGap is the time between two devices that were told to come again.
	returnGap = 200 * time.Microsecond
	// registerStep is the time between two looks at the backlog.
	registerStep = 2 * time.Millisecond
)

// RegisterOptions are all needed, but for Known. All but Tenant are called concurrently and must not block.
type RegisterOptions struct {
	Shell   Shell
	Backlog func() int
	Leads   func(ids.Endpoint) bool
	Known   func(handle uint32) bool // such a device waits in the shell's room instead; nil: none does
	Tenant  func(ids.Endpoint) string
	Answer  func(path wire.ReturnPath, payload []byte)
	Count   func(intake.Fault)
}

// RegisterQueue keeps plain Registers and Bootstrap-Requests out of the way of cheaper
// messages while the node is behind. Tenants take turns. A request whose turn does not come
// in time is answered 5.03, which costs the loops nothing. Over DTLS the handshakes wait
// instead.
type RegisterQueue struct {
	o        RegisterOptions
	unsorted chan heldRegister
	held     atomic.Int64                             // unsorted, or in tenants
	tenants  overload.FairQueue[string, heldRegister] // of Run
	refusals chan *shell.Out

	mu     sync.Mutex // guards spread
	spread overload.Spread
}

type heldRegister struct {
	id       ids.Endpoint
	datagram *endpoint.Datagram
	since    time.Time
}

// NewRegisterQueue makes a queue that needs Run.
func NewRegisterQueue(o RegisterOptions) *RegisterQueue {
	return &RegisterQueue{o: o, unsorted: make(chan heldRegister, maxUnsorted), refusals: make(chan *shell.Out, maxRefusals)}
}

// Len is how many requests wait.
func (q *RegisterQueue) Len() int { return int(q.held.Load()) }

// hold reports that it has taken the datagram. A nil queue takes none.
func (q *RegisterQueue) hold(key ids.Key, d *endpoint.Datagram) bool {
	if q == nil || q.Len() == 0 && q.o.Backlog() < overload.QueueRegisters || !introduces(d) {
		return false
	}
	id, _ := named(key, &d.Message)
	if !q.o.Leads(id) {
		return false // its owner decides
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

// introduces reports the first message of a registration or a bootstrap.
func introduces(d *endpoint.Datagram) bool {
	target, _ := sort(&d.Message, d.Path)
	block, _, _ := d.Message.Block(coap.OptBlock1)
	return block.Num == 0 && (target == intake.Register || target == intake.Bootstrap || target == intake.Pack)
}

// Run passes requests on until ctx ends. Those that wait then are repeated by their devices.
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
		if q.release(time.Now()); q.Len() > 0 {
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

// release delivers what there is room for, and refuses what has waited too long.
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
			if q.held.Add(-1); !q.o.Shell.Deliver(shell.ToEndpoint(r.id), r.datagram) {
				q.o.Count(intake.Overload)
			}
		}
	}
}

func (q *RegisterQueue) refuse(d *endpoint.Datagram) {
	q.held.Add(-1)
	var reply coap.Message
	intake.Answer(&d.Message, coap.ServiceUnavailable, &reply)
	q.mu.Lock()
	reply.Options = append(reply.Options, q.spread.MaxAge(time.Now(), returnGap, rand.Uint32()))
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

// sendRefusals has a goroutine of its own. Sending costs far more than sorting, and when the
// sorting falls behind, the Registers of all tenants are refused alike.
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
