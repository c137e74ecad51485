package shell

import (
	"time"

	"dormouse/codec/coap"
	"dormouse/codec/ids"
	"dormouse/codec/wire"
)

// AddressGuard keeps requests from an unencrypted address that no longer leads to their device. Loops call its methods
// concurrently, and the methods must not block.
type AddressGuard interface {
	// HoldRequest reports whether the guard takes over the sending of an endpoint's request. It must copy what it keeps.
	HoldRequest(id ids.Endpoint, path wire.ReturnPath, datagram []byte) bool
	// AddressChanged says that holder claims the address of previous, with a request that arrived at the given time.
	AddressChanged(sign wire.Sign, previous, holder ids.Endpoint, arrived time.Time)
}

// passToGuard offers an unencrypted request over UDP to the AddressGuard, and reports whether the guard has taken it. A
// request needs no check if its device has just been heard from the same address.
func (l *loop) passToGuard(g *group, out Out, expiry time.Time) bool {
	isPlain := !out.Path.Secure() && !out.Path.IsStream() && !out.Path.Bootstrap()
	isRequest := len(out.Payload) > 1 && coap.Code(out.Payload[1]).IsRequest()
	if !isPlain || !isRequest || l.options.AddressGuard == nil || g.owner == nil {
		return false
	}
	isJustHeard := g.datagram != nil && g.datagram.Path.SamePeer(out.Path) && time.Since(g.arrival()) < wire.LateAfter
	if guard, ok := l.options.AddressGuard.(expiringGuard); ok {
		return !isJustHeard && guard.HoldExpiringRequest(g.owner.id, out.Path, out.Payload, expiry)
	}
	return !isJustHeard && l.options.AddressGuard.HoldRequest(g.owner.id, out.Path, out.Payload)
}

// expiringGuard is an AddressGuard that drops a held request once its operation has expired. A zero expiry means that
// the operation never expires.
type expiringGuard interface {
	HoldExpiringRequest(id ids.Endpoint, path wire.ReturnPath, datagram []byte, expiry time.Time) bool
}

// reportTakeover tells the AddressGuard that an address changes hands. It leaves out an address that has already done so
// within the last second, because each Update of a fleet on one socket would otherwise cause a check.
func (l *loop) reportTakeover(s *shard, sign wire.Sign, previous, holder ids.Endpoint, arrived time.Time) {
	last, hasChanged := s.takeovers.since[sign]
	isShared := hasChanged && (l.claimTimeOf(time.Now())-last).duration() < time.Second
	if l.options.AddressGuard != nil && !isShared {
		l.options.AddressGuard.AddressChanged(sign, previous, holder, arrived)
	}
}
