package shell

import (
	"dormouse/actors/endpoint"
	"dormouse/codec/wire"
)

// An unencrypted Send does not name its device. It therefore first goes to the event loop that has the routing entry of
// its source address, where it may have to wait for the disk. All other unencrypted datagrams from that address take
// the same route, so that they stay in order. Otherwise a De-register could overtake the last Send, or another device's
// Register could take over the address first. The order is preserved only within one node.

// firstLoop returns the event loop to which a newly received datagram must be posted, and sets m.followsSends. The
// result is normally last, the loop of the datagram's destination. An unencrypted UDP datagram first goes to the loop
// that routes its source address, if that is on this node, so that it cannot overtake earlier Sends from that address.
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

// followSends keeps an unencrypted datagram from overtaking earlier Sends from the same address. If such Sends are
// waiting for the disk, it queues m behind them. Otherwise it passes m to the event loop of its destination. It returns
// true if the caller should go on to handle m on this loop.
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
