package shell

import (
	"time"

	"dormouse/actors/endpoint"
	"dormouse/codec/coap"
	"dormouse/codec/ids"
	"dormouse/codec/wire"
)

// AddressGuard prevents an unencrypted request from reaching the wrong device when the address of its recipient has
// been reassigned, for example by a NAT. The shell's event loops call its methods concurrently, and the methods must
// not block.
type AddressGuard interface {
	// HoldRequest offers the guard a request before it is sent. If it returns true, the guard is responsible for sending
	// the request, and the caller must not send it.
	HoldRequest(r endpoint.GuardedRequest) bool
	// AddressChanged tells the guard that the address identified by sign has passed from the endpoint previous to the
	// endpoint holder, because of a request that arrived at the given time.
	AddressChanged(sign wire.Sign, previous, holder ids.Endpoint, arrived time.Time)
}

// passToGuard lets Options.AddressGuard hold back an unencrypted UDP request, whose destination address may now belong
// to another device. It returns true if the guard has taken the request, in which case the caller must not send it.
func (l *loop) passToGuard(g *group, out Out, expiry time.Time) bool {
	isPlain := !out.Path.Secure() && !out.Path.IsStream() && !out.Path.Bootstrap()
	isRequest := len(out.Payload) > 1 && coap.Code(out.Payload[1]).IsRequest()
	if !isPlain || !isRequest || l.options.AddressGuard == nil || g.owner == nil {
		return false
	}
	// A request needs no check if its device has just been heard from the same address.
	isJustHeard := g.datagram != nil && g.datagram.Path.SamePeer(out.Path) && time.Since(g.arrival()) < wire.LateAfter
	return !isJustHeard && l.options.AddressGuard.HoldRequest(endpoint.GuardedRequest{
		Recipient: g.fx.Recipient, Endpoint: g.owner.id, Path: out.Path, Datagram: out.Payload, Expiry: expiry,
	})
}

// reportTakeover tells Options.AddressGuard that a source address has passed from one device to another. It does
// nothing if the address has already changed owners within the last second.
func (l *loop) reportTakeover(s *shard, sign wire.Sign, previous, holder ids.Endpoint, arrived time.Time) {
	last, hasChanged := s.takeovers.since[sign]
	// Many clients may share one socket, and each of their Updates would otherwise trigger a check.
	isShared := hasChanged && (l.claimTimeOf(time.Now())-last).duration() < time.Second
	if l.options.AddressGuard != nil && !isShared {
		l.options.AddressGuard.AddressChanged(sign, previous, holder, arrived)
	}
}
