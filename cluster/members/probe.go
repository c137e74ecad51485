package members

import (
	"encoding/binary"
	"sync/atomic"

	"github.com/hashicorp/memberlist"

	"dormouse/codec/ids"
)

// Gossip works around a blocked port as well as it can, and does not tell. These probes make such a fault visible.
// A probe is a user message of memberlist, which earlier releases ignore.

// ProbeUDP sends a datagram with this node's ID, which the other member counts (see ProbesFrom).
func (m *Members) ProbeUDP(to Member) {
	_ = m.list.SendBestEffort(nodeOf(to), binary.BigEndian.AppendUint64(nil, uint64(m.id))) // the count shows a failure
}

// ProbeTCP opens a connection to the gossip port of a member. It waits for a few seconds at most.
func (m *Members) ProbeTCP(to Member) error { return m.list.SendReliable(nodeOf(to), nil) }

// ProbesFrom returns the number of UDP probes that have arrived from a node since the first call for that node.
func (m *Members) ProbesFrom(from ids.Node) uint64 {
	count, _ := m.announcer.probes.LoadOrStore(from, new(atomic.Uint64))
	return count.(*atomic.Uint64).Load()
}

func nodeOf(m Member) *memberlist.Node {
	return &memberlist.Node{Name: m.Name, Addr: m.Addr.Addr().AsSlice(), Port: m.Addr.Port()}
}

// NotifyMsg implements memberlist.Delegate.
func (a *announcer) NotifyMsg(b []byte) {
	if len(b) != 8 {
		return
	}
	if count, isAwaited := a.probes.Load(ids.Node(binary.BigEndian.Uint64(b))); isAwaited {
		count.(*atomic.Uint64).Add(1)
	}
}
