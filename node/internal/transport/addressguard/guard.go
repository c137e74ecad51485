// Package addressguard keeps the requests for an unencrypted device from reaching a device of another tenant.
//
// A request does not name its device, so whoever uses the address carries it out. The signpost of an address names the
// device that has announced itself from there last. Before a request leaves, a Guard compares the tenant of that device
// with the tenant of the request's device. The check needs no state of its own, so it also holds if the address has had
// many users, if a device has been moved to another tenant, and if an earlier release has written the signpost.
package addressguard

import (
	"bytes"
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
	// maxEarlyChecks is the number of checks in progress from which a Guard starts only those for requests.
	maxEarlyChecks = 64
	// maxDelay is how long a request may wait for its check. By then its endpoint is about to retransmit it.
	maxDelay = 2 * time.Second
	// A signpost can name a device that does not exist: one that has been deleted, or one whose first Register is not
	// committed yet. A check looks for the device at intervals of creationPoll, and after creationWait takes it as deleted.
	creationWait, creationPoll = 500 * time.Millisecond, 50 * time.Millisecond
)

// Node is what a Guard needs of its node. The methods are called concurrently, and only those that return an error may block.
type Node interface {
	HasSeveralTenants() bool
	// Holder returns the endpoint that a signpost names, or 0 if there is no such signpost.
	Holder(sign wire.Sign) (ids.Endpoint, error)
	TenantOf(id ids.Endpoint) (tenant string, isKnown bool, err error)
	Send(path wire.ReturnPath, datagram []byte)
	// Claim lets a signpost name an endpoint, unless a later request has claimed it. It may drop the claim.
	Claim(sign wire.Sign, id ids.Endpoint, arrived time.Time)
	// Displace posts the event to an endpoint on any node. It may drop the event.
	Displace(id ids.Endpoint, ev *endpoint.AddressTaken)
}

// Guard implements shell.AddressGuard.
type Guard struct {
	Node Node // nil if the guard is switched off

	running  sync.WaitGroup
	mu       sync.Mutex
	checks   int
	isClosed bool
}

// HoldRequest reports whether it has taken over a request. It sends the request once it knows that no other tenant's
// device has the address. If it cannot find that out, it drops the request.
func (g *Guard) HoldRequest(id ids.Endpoint, path wire.ReturnPath, datagram []byte) bool {
	return g.HoldExpiringRequest(id, path, datagram, time.Time{})
}

// HoldExpiringRequest is HoldRequest for a request that must not leave after the given time, unless that is zero.
func (g *Guard) HoldExpiringRequest(id ids.Endpoint, path wire.ReturnPath, datagram []byte, expiry time.Time) bool {
	if !g.Node.HasSeveralTenants() {
		return false
	}
	held := bytes.Clone(datagram)
	since := time.Now()
	g.start(maxChecks, func() { g.checkRequest(id, path, held, since, expiry) })
	return true
}

func (g *Guard) checkRequest(id ids.Endpoint, path wire.ReturnPath, datagram []byte, since, expiry time.Time) {
	sign := wire.AddressSign(path.Peer)
	holder, err := g.Node.Holder(sign)
	if err != nil {
		return
	}
	user, err := g.classify(id, holder)
	if err != nil {
		return
	}
	for user == unknown && holder != 0 && time.Since(since) < creationWait {
		time.Sleep(creationPoll)
		user, err = g.classify(id, holder)
		if err != nil {
			return
		}
	}
	switch {
	case user != sameTenant:
		var request coap.Message
		_ = coap.Parse(datagram, &request) // the server has encoded it
		g.displace(id, sign, since, request.Token)
	case time.Since(since) <= maxDelay && (expiry.IsZero() || time.Now().Before(expiry)):
		g.Node.Send(path, datagram)
	}
}

// AddressChanged tells the previous user of an address if the new user belongs to another tenant. The device is then
// shown as disconnected before there is a request for it.
func (g *Guard) AddressChanged(sign wire.Sign, previous, holder ids.Endpoint, arrived time.Time) {
	if !g.Node.HasSeveralTenants() {
		return
	}
	g.start(maxEarlyChecks, func() {
		if user, _ := g.classify(previous, holder); user == otherTenant { // after an error, the next request is checked
			g.displace(previous, sign, arrived, nil)
		}
	})
}

// Rejected says that the server has rejected a request that named a known device. That device uses the address all
// the same, so it takes the address from a device of another tenant.
func (g *Guard) Rejected(path wire.ReturnPath, id ids.Endpoint, tenant string) {
	if g.Node == nil || !path.Peer.IsValid() || path.Secure() || path.IsStream() || !g.Node.HasSeveralTenants() {
		return
	}
	sign := wire.AddressSign(path.Peer)
	arrived := time.Now()
	g.start(maxEarlyChecks, func() {
		holder, err := g.Node.Holder(sign)
		if err != nil || holder == 0 {
			return
		}
		if other, isKnown, err := g.Node.TenantOf(holder); err == nil && isKnown && other != tenant {
			g.Node.Claim(sign, id, arrived)
			g.displace(holder, sign, arrived, nil)
		}
	})
}

// lastUser says whose device has used an address last.
type lastUser int

const (
	unknown lastUser = iota // the device has left or has been deleted, so it may have belonged to any tenant
	sameTenant
	otherTenant
)

// classify compares the tenant of holder, which may be 0, with that of id.
func (g *Guard) classify(id, holder ids.Endpoint) (lastUser, error) {
	switch holder {
	case 0:
		return unknown, nil
	case id:
		return sameTenant, nil
	}
	other, isKnown, err := g.Node.TenantOf(holder)
	if err != nil || !isKnown {
		return unknown, err
	}
	switch own, _, err := g.Node.TenantOf(id); {
	case err != nil:
		return unknown, err
	case own != other:
		return otherTenant, nil
	}
	return sameTenant, nil
}

func (g *Guard) displace(id ids.Endpoint, sign wire.Sign, at time.Time, withheld []byte) {
	g.Node.Displace(id, &endpoint.AddressTaken{Sign: sign, At: at, ByOtherTenant: true, Withheld: withheld, Reply: func(error) {}})
}

// start runs a check in the background, unless limit checks are in progress.
func (g *Guard) start(limit int, check func()) {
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
func (g *Guard) Close() {
	g.mu.Lock()
	g.isClosed = true
	g.mu.Unlock()
	g.running.Wait()
}
