package shell

import (
	"dormouse/actors/endpoint"
	"dormouse/codec/wire"
)

// An unencrypted Send does not name its device. It therefore first goes to the event loop that has the routing entry of
// its source address, where it may have to wait for the disk. All other unencrypted datagrams from that address take
// the same route, so that they stay in order. Otherwise a De-register could overtake the last Send, or another device's
// Register could take over the address first. The order is preserved only within one node.

// firstLoop returns the event loop that should receive an incoming datagram first. By default this is the given loop,
// which serves the datagram's destination. An unencrypted UDP datagram instead starts at the loop for its source
// address, so that datagrams from one address stay in order.
func (s *Shell) firstLoop(m *message, d *endpoint.Datagram, last *loop) *loop {
	// The flag tells the receiving loop to keep m behind earlier Sends from the same address.
	m.followsSends = m.to.kind != toSign && !d.Sealed && d.Path.Peer.IsValid() && !d.Path.IsStream()
	if !m.followsSends || len(s.loops) == 1 {
		return last
	}
	shard := s.options.Env.SignShard(wire.AddressSign(d.Path.Peer))
	// The order can be preserved only if this node routes the address.
	if !s.Leads(shard) {
		return last
	}
	return s.loopOf(shard)
}

// followSends keeps an unencrypted datagram from overtaking earlier LwM2M Send requests from the same address. It
// returns true if the caller should handle m now. Otherwise m has been queued behind those requests or passed on
// towards its destination.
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
