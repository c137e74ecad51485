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

// Each unencrypted Register or Update claims its source address for its device. Claims can reach the signpost out of
// order, because they wait in different overload queues, for different leaders, or in a call that is repeated. The
// address belongs to the device whose request arrived at the cluster last, so the signpost's leader remembers the
// arrival time of the newest claim, and ignores older claims. The times are kept only in memory, beside the cached
// signposts. A claim wins if no time is known.
//
// Sends that arrived before an address changed hands are dropped, so that they are not stored for the new user. With
// Options.ExclusiveAddresses, the previous user's endpoint is also told, so that its requests do not reach the new user.
// That is not the default, because several clients may share one socket on purpose. Options.AddressGuard keeps tenants
// apart in either case.

// claimTime is a time on a loop's clock, in milliseconds modulo 2^32 (49 days). 0 means that the time is unknown.
type claimTime uint32

func (l *loop) claimTimeOf(t time.Time) claimTime {
	return claimTime(l.clockOf(t)/int64(time.Millisecond) + 1)
}

func (t claimTime) duration() time.Duration { return time.Duration(t) * time.Millisecond }

// isAfter reports whether t is later than other. Neither may be later than now.
func (t claimTime) isAfter(other, now claimTime) bool { return t != 0 && now-t < now-other }

// claim decides about a claim of the endpoint to an address of the shard s. It returns the time that the signpost must
// get, and false if the signpost need not be written, because it is right or because the claim is outdated.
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

// loserOf returns the endpoint from which a claim would take an address, or 0 if there is none to be told.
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

// displaceTimeout is how long a claim waits for the endpoint that loses the address. The claim then fails, and the
// device retransmits its request.
const displaceTimeout = 5 * time.Second

// displace tells an endpoint that it has lost its address, and calls done on this loop when that has been committed. The
// signpost may change only afterwards, because it is the only record of who must be told.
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

// takeovers holds the addresses of a shard that have recently changed hands, with the arrival times of the claims.
type takeovers struct {
	since   map[wire.Sign]claimTime
	sweptAt claimTime
}

// maxTakeovers limits the takeovers of one shard. Further takeovers are not remembered.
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

// precedesTakeover reports whether m is a datagram that arrived before its address changed hands.
func (l *loop) precedesTakeover(s *shard, m *message) bool {
	since, found := s.takeovers.since[m.to.sign]
	d, isDatagram := m.event.(*endpoint.Datagram)
	return found && isDatagram && since.isAfter(l.claimTimeOf(d.Arrived), l.claimTimeOf(time.Now()))
}

func (s *shard) newestClaim(sign wire.Sign) claimTime {
	if p, found := s.posts[sign]; found {
		return p.at
	}
	if h := s.hints.look(sign); h != nil {
		return h.at
	}
	return 0
}

// isChanging reports whether a change of the signpost has not been committed yet.
func (s *shard) isChanging(sign wire.Sign) bool {
	wipes := func(p *proposal) bool { return p != nil && slices.Contains(p.wiped, sign) }
	_, isBeingSet := s.posts[sign]
	return isBeingSet || wipes(s.writes) || slices.ContainsFunc(s.flying, wipes)
}

// arrival returns when the last datagram of the group arrived, or the present time if the group has no datagram.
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
