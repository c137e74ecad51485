package route

import (
	"bytes"
	"cmp"
	"sync"
	"time"

	"dormouse/actors/endpoint"
	"dormouse/codec/coap"
	"dormouse/codec/ids"
	"dormouse/codec/wire"
)

const (
	// maxChecks limits the checks in progress. Further requests are dropped, and their endpoints retransmit them.
	maxChecks = 4096
	// maxSenderChecks is the number of checks in progress from which an AddressGuard starts only those for requests.
	maxSenderChecks = maxChecks / 2
	// maxEarlyChecks is a smaller limit for optional checks, which the device's next request repeats anyway.
	maxEarlyChecks = 64
	// maxDelay is how long a request may wait for its check. By then its endpoint is about to retransmit it.
	maxDelay = 2 * time.Second
	// A signpost can name a device that does not exist: one that has been deleted, or one whose first Register is not
	// committed yet. A check looks for the device at intervals of creationPoll, and after creationWait takes it as deleted.
	creationWait, creationPoll = 500 * time.Millisecond, 50 * time.Millisecond
)

// AddressNode is what an AddressGuard needs of its node. The methods are called concurrently, and only those that
// return an error may block.
type AddressNode interface {
	HasSeveralTenants() bool
	// Holder returns the endpoint that a signpost names, or 0 if there is no such signpost.
	Holder(sign wire.Sign) (ids.Endpoint, error)
	// Registration returns nil if there is no such device.
	Registration(id ids.Endpoint) (*endpoint.Registration, error)
	Send(path wire.ReturnPath, datagram []byte)
	// Claim lets a signpost name an endpoint, unless a later request has claimed it. It may drop the claim.
	Claim(sign wire.Sign, id ids.Endpoint, arrived time.Time)
	// Displace posts the event to an endpoint on any node. It may drop the event.
	Displace(id ids.Endpoint, ev *endpoint.AddressTaken)
}

// AddressGuard implements shell.AddressGuard.
type AddressGuard struct {
	Node AddressNode // nil if the guard is switched off
	// IsExclusive is true if the devices of one tenant may share an address only with different alternate paths.
	IsExclusive bool
	// Started is when the node started. Before that, a device may have lost its address without being told.
	Started time.Time

	running  sync.WaitGroup
	mu       sync.Mutex
	checks   int
	isClosed bool
}

// HoldRequest reports whether it has taken over a request. It sends the request once it knows that no other device
// would carry it out. If it cannot find that out, it drops the request.
func (g *AddressGuard) HoldRequest(r endpoint.GuardedRequest) bool {
	mayBeUntold := g.IsExclusive && (r.Root != "" || r.LastUpdate.Before(g.Started))
	if !mayBeUntold && !g.Node.HasSeveralTenants() {
		return false
	}
	held := r
	held.Datagram = bytes.Clone(r.Datagram)
	since := time.Now()
	g.start(maxChecks, func() { g.checkRequest(held, since) })
	return true
}

func (g *AddressGuard) checkRequest(r endpoint.GuardedRequest, since time.Time) {
	sign := wire.AddressSign(r.Path.Peer)
	holder, err := g.Node.Holder(sign)
	if err != nil {
		return
	}
	user, err := g.classify(r.Endpoint, holder)
	if err != nil {
		return
	}
	for user == unknown && holder != 0 && time.Since(since) < creationWait {
		time.Sleep(creationPoll)
		user, err = g.classify(r.Endpoint, holder)
		if err != nil {
			return
		}
	}
	switch {
	case user != harmless:
		var request coap.Message
		_ = coap.Parse(r.Datagram, &request) // the server has encoded it
		g.displace(r.Endpoint, sign, since, request.Token)
	case time.Since(since) <= maxDelay && (r.Expiry.IsZero() || time.Now().Before(r.Expiry)):
		g.Node.Send(r.Path, r.Datagram)
	}
}

// AddressChanged tells the previous user of an address if it must not share it with the new user. The device is then
// shown as disconnected before there is a request for it.
func (g *AddressGuard) AddressChanged(sign wire.Sign, previous, holder ids.Endpoint, arrived time.Time) {
	if !g.Node.HasSeveralTenants() {
		return
	}
	g.start(maxEarlyChecks, func() {
		if user, _ := g.classify(previous, holder); user == stranger { // after an error, the next request is checked
			g.displace(previous, sign, arrived, nil)
		}
	})
}

// Rejected is like Heard for a request that a device's actor has rejected.
func (g *AddressGuard) Rejected(r *endpoint.Refused, id ids.Endpoint) {
	switch {
	case r.Known:
		g.takeAddress(r.Path, id, &endpoint.Registration{Tenant: r.Tenant})
	case g.IsExclusive || r.Asked == "": // an unknown name belongs to no tenant, but a deleted device may have
		g.Heard(r.Path, id)
	}
}

// Heard records that a device has sent a request that does not claim its address: a De-register, or a Register, an Update
// or a Bootstrap-Request that is rejected. The device uses the address all the same, so it takes the address from the
// previous user. It need not exist.
func (g *AddressGuard) Heard(path wire.ReturnPath, id ids.Endpoint) { g.takeAddress(path, id, nil) }

// takeAddress implements Heard. The argument assumed, which may be nil, describes a device that has no record.
func (g *AddressGuard) takeAddress(path wire.ReturnPath, id ids.Endpoint, assumed *endpoint.Registration) {
	if g.Node == nil || !path.Peer.IsValid() || path.Secure() || path.IsStream() {
		return
	}
	if !g.IsExclusive && !g.Node.HasSeveralTenants() {
		return
	}
	sign := wire.AddressSign(path.Peer)
	arrived := time.Now()
	g.start(maxSenderChecks, func() {
		holder, err := g.Node.Holder(sign)
		if err != nil || holder == 0 || holder == id {
			return
		}
		previous, _ := g.Node.Registration(holder) // after an error, the device's next attempt is checked
		sender, _ := g.Node.Registration(id)       // after an error, it may be any device
		if previous == nil || g.mayShare(previous, cmp.Or(sender, assumed)) {
			return
		}
		// Claims are ordered by milliseconds, and this one must lose against a Register that follows it at once.
		g.Node.Claim(sign, id, arrived.Add(-time.Millisecond))
		g.displace(holder, sign, arrived, nil)
	})
}

// mayShare reports whether a device keeps its address although sender, which may be nil, has used it without
// registering. A sender without an alternate path may never have had the chance to register one.
func (g *AddressGuard) mayShare(own, sender *endpoint.Registration) bool {
	if sender == nil || own.Tenant != sender.Tenant {
		return false
	}
	return !g.IsExclusive || own.Objects.Root != "" && sender.Objects.Root != "" && own.Objects.Root != sender.Objects.Root
}

// lastUser says what kind of device has used an address last.
type lastUser int

const (
	unknown  lastUser = iota // the device has left or has been deleted, so it may have been any device
	harmless                 // the request's own device, or one that may share the address with it
	stranger
)

// classify compares holder, which may be 0, with id.
func (g *AddressGuard) classify(id, holder ids.Endpoint) (lastUser, error) {
	switch holder {
	case 0:
		return unknown, nil
	case id:
		return harmless, nil
	}
	other, err := g.Node.Registration(holder)
	if other == nil {
		return unknown, err
	}
	own, err := g.Node.Registration(id)
	if own == nil {
		return unknown, err
	}
	isToldApart := own.Objects.Root != "" && own.Objects.Root != other.Objects.Root
	if own.Tenant != other.Tenant || g.IsExclusive && !isToldApart {
		return stranger, nil
	}
	return harmless, nil
}

func (g *AddressGuard) displace(id ids.Endpoint, sign wire.Sign, at time.Time, withheld []byte) {
	g.Node.Displace(id, &endpoint.AddressTaken{Sign: sign, At: at, IsCompared: true, Withheld: withheld, Reply: func(error) {}})
}

// start runs a check in the background, unless limit checks are in progress.
func (g *AddressGuard) start(limit int, check func()) {
	g.mu.Lock()
	defer g.mu.Unlock()
	if g.isClosed || g.checks >= limit {
		return
	}
	g.checks++
	g.running.Go(func() {
		check()
		g.mu.Lock()
		defer g.mu.Unlock()
		g.checks--
	})
}

// Close waits for the checks in progress. Later requests that need a check are dropped.
func (g *AddressGuard) Close() {
	g.mu.Lock()
	g.isClosed = true
	g.mu.Unlock()
	g.running.Wait()
}
