package shell

import (
	"dormouse/actors/endpoint"
	"dormouse/codec/wire"
)

// An unencrypted Send names no device, so it first visits the loop that has the routing entry of its address, and may be
// parked there. All other datagrams from that address take the same way. Otherwise a De-register could overtake the last
// Send, or another device's Register could take over the address first. This holds only within one node.

// firstLoop returns the loop that a new message must visit first, given the loop of its destination.
func (s *Shell) firstLoop(m *message, d *endpoint.Datagram, last *loop) *loop {
	m.followsSends = m.to.kind != toSign && !d.Sealed && d.Path.Peer.IsValid() && !d.Path.IsStream()
	if !m.followsSends || len(s.loops) == 1 {
		return last
	}
	shard := s.options.Env.SignShard(wire.AddressSign(d.Path.Peer))
	if !s.Leads(shard) {
		return last
	}
	return s.loopOf(shard)
}

// followSends parks a message behind the Sends of its address, or passes it to the loop of its destination. It reports
// whether the message is still this loop's to handle.
func (l *loop) followSends(m *message) (isHere bool) {
	if !m.followsSends {
		return true
	}
	if l.parked > 0 {
		key := parkingKey{sign: wire.AddressSign(m.event.(*endpoint.Datagram).Path.Peer)}
		if s := l.shards[l.options.Env.SignShard(key.sign)]; s != nil && s.parked[key] != nil {
			l.park(s, key, m, false)
			return false
		}
	}
	m.followsSends = false
	return l.passOn(l.shell.shardOf(m.to), m)
}
