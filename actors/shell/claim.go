package shell

import (
	"maps"
	"slices"
	"sync"
	"time"

	"dormouse/actors/endpoint"
	"dormouse/codec/ids"
	"dormouse/codec/wire"
)

// Each unencrypted Register or Update claims its source address for its device, by updating the address's routing entry
// (signpost). Claims can be processed out of order, because they wait in different overload queues, wait for different
// leaders, or are retried. The address belongs to the device whose request reached the cluster last. The leader of the
// entry's shard therefore remembers the arrival time of the newest claim, and ignores older claims. These times are
// kept only in memory, with the cached entries. If no time is known, a claim always succeeds.
//
// Sends that arrived before an address changed its owner are dropped, so that they are not stored for the new owner.
// With Options.ExclusiveAddresses, the previous owner's endpoint is also notified, so that its requests do not reach
// the new owner. Options.AddressGuard covers the cases for which that notification is not enough.

// claimTime is a 32-bit timestamp for the arrival of a request. It is used to decide which device used a source address
// last. It counts milliseconds on an event loop's clock, and wraps around after 49 days. 0 means unknown.
type claimTime uint32

func (l *loop) claimTimeOf(t time.Time) claimTime {
	return claimTime(l.clockOf(t)/int64(time.Millisecond) + 1)
}

func (t claimTime) duration() time.Duration { return time.Duration(t) * time.Millisecond }

// isAfter reports whether t is later than other. It returns false if t is 0 (unknown). Neither timestamp may be later
// than now.
//
// The result is correct even if the counter has wrapped around, because isAfter compares the timestamps' ages.
func (t claimTime) isAfter(other, now claimTime) bool { return t != 0 && now-t < now-other }

// claim decides whether a source address should be routed to the device that has just sent a request from it. The
// device whose request arrived last wins, and a change of owner is recorded and reported.
//
// If needsWrite is true, the caller must write the address's routing entry and remember the returned timestamp with it.
func (l *loop) claim(s *shard, sign wire.Sign, id ids.Endpoint, arrived time.Time) (at claimTime, needsWrite bool) {
	at = l.claimTimeOf(arrived)
	holder, found, err := l.signpost(s, sign)
	if err != nil || !found {
		return at, true
	}
	if newest := s.newestClaim(sign); newest.isAfter(at, l.claimTimeOf(time.Now())) {
		if holder != id {
			return 0, false
		}
		at = newest
	}
	if holder != id {
		l.reportTakeover(s, sign, holder, id, arrived)
		s.takeovers.add(sign, at, l.claimTimeOf(time.Now()))
		return at, true
	}
	if s.isChanging(sign) {
		return at, true
	}
	s.hints.learn(hint{sign: sign, at: at, id: id})
	return at, false
}

// loserOf returns the device that would lose a source address if the address were reassigned to the given device. It
// returns 0 if no device would, for example because a newer request has already claimed the address. It always returns
// 0 unless Options.ExclusiveAddresses is set.
func (l *loop) loserOf(s *shard, sign wire.Sign, id ids.Endpoint, arrived time.Time) ids.Endpoint {
	if !l.options.ExclusiveAddresses {
		return 0
	}
	holder, found, err := l.signpost(s, sign)
	isOutdated := s.newestClaim(sign).isAfter(l.claimTimeOf(arrived), l.claimTimeOf(time.Now()))
	if err != nil || !found || holder == id || isOutdated {
		return 0
	}
	return holder
}

// displaceTimeout is how long to wait for a device's actor to give up a source address that another device now uses.
// After a timeout the address is not reassigned, and the other device retransmits its request.
const displaceTimeout = 5 * time.Second

// displace tells a device's actor that another device has taken over its source address. It calls done on this event
// loop when the actor has committed the change, or with an error after a failure or timeout.
//
// The caller must not change the address's routing entry before then, because it is the only record of the old owner.
func (l *loop) displace(loser ids.Endpoint, sign wire.Sign, arrived time.Time, done func(error)) {
	var once sync.Once
	finish := func(err error) { once.Do(func() { l.inbox.post(func() { done(err) }) }) }
	timeout := time.AfterFunc(displaceTimeout, func() { finish(endpoint.ErrBusy) })
	ev := &endpoint.AddressTaken{Sign: sign, At: arrived, Reply: func(err error) {
		timeout.Stop()
		finish(err)
	}}
	if !l.shell.Leads(l.options.Env.Shards.Of(loser)) && l.options.RemoteDisplace != nil {
		l.options.RemoteDisplace(loser, ev)
	} else if err := l.shell.Post(loser, ev); err != nil {
		ev.Reply(err)
	}
}

// takeovers records which source addresses have recently passed from one device to another, and when. It is used to
// drop delayed datagrams from an address's previous owner.
type takeovers struct {
	since   map[wire.Sign]claimTime
	sweptAt claimTime
}

// maxTakeovers is the maximum number of recently reassigned addresses that a shard remembers. While the limit is
// reached, further reassignments are not recorded.
const maxTakeovers = 4096

func (t *takeovers) add(sign wire.Sign, at, now claimTime) {
	if t.since == nil {
		t.since = map[wire.Sign]claimTime{}
	}
	if (now - t.sweptAt).duration() >= time.Second {
		t.sweptAt = now
		maps.DeleteFunc(t.since, func(_ wire.Sign, at claimTime) bool { return (now - at).duration() > MaxWait })
	}
	if len(t.since) < maxTakeovers {
		t.since[sign] = at
	}
}

// precedesTakeover reports whether m is a datagram that arrived before its source address was reassigned to another
// device. Such a datagram must not be attributed to the new device.
func (l *loop) precedesTakeover(s *shard, m *message) bool {
	since, found := s.takeovers.since[m.to.sign]
	d, isDatagram := m.event.(*endpoint.Datagram)
	return found && isDatagram && since.isAfter(l.claimTimeOf(d.Arrived), l.claimTimeOf(time.Now()))
}

// newestClaim returns the arrival time of the latest request that bound the given source address to a device. It
// returns 0 if that time is not cached.
func (s *shard) newestClaim(sign wire.Sign) claimTime {
	if p, found := s.posts[sign]; found {
		return p.at
	}
	if h := s.hints.look(sign); h != nil {
		return h.at
	}
	return 0
}

// isChanging reports whether the routing entry with the given key has an uncommitted write or deletion.
func (s *shard) isChanging(sign wire.Sign) bool {
	wipes := func(p *proposal) bool { return p != nil && slices.Contains(p.wiped, sign) }
	_, isBeingSet := s.posts[sign]
	return isBeingSet || wipes(s.writes) || slices.ContainsFunc(s.flying, wipes)
}

// arrival returns when the last of g's incoming datagrams was received. It returns the current time if g has no
// datagram or the time is unknown.
func (g *group) arrival() time.Time {
	d := g.datagram
	for d != nil && d.Next != nil {
		d = d.Next
	}
	if d == nil || d.Arrived.IsZero() {
		return time.Now()
	}
	return d.Arrived
}
