package members

import (
	"encoding/binary"
	"sync/atomic"

	"github.com/hashicorp/memberlist"

	"dormouse/codec/ids"
)

// The gossip protocol silently works around a blocked port as far as it can. The probes in this file test the UDP and
// TCP ports directly, so that such a fault can be reported. A probe is a memberlist user message, which earlier
// releases ignore.

// ProbeUDP sends a test datagram to the given member's UDP gossip port. The receiver does not respond, but counts the
// datagram (see ProbesFrom). A count that stops growing reveals a blocked port.
func (m *Members) ProbeUDP(to Member) {
	_ = m.list.SendBestEffort(nodeOf(to), binary.BigEndian.AppendUint64(nil, uint64(m.id))) // the count shows a failure
}

// ProbeTCP sends an empty message to the given member's TCP gossip port, and returns an error if that fails. It blocks
// for a few seconds at most.
func (m *Members) ProbeTCP(to Member) error { return m.list.SendReliable(nodeOf(to), nil) }

// ProbesFrom returns the number of UDP probes (see ProbeUDP) received from the given node. Counting starts with the
// first call of ProbesFrom for that node.
func (m *Members) ProbesFrom(from ids.Node) uint64 {
	count, _ := m.announcer.probes.LoadOrStore(from, new(atomic.Uint64))
	return count.(*atomic.Uint64).Load()
}

func nodeOf(m Member) *memberlist.Node {
	return &memberlist.Node{Name: m.Name, Addr: m.Addr.Addr().AsSlice(), Port: m.Addr.Port()}
}

// NotifyMsg counts a received UDP probe, which consists of the sender's 8-byte node ID. It ignores other messages, and
// probes from nodes for which ProbesFrom has never been called. It implements memberlist.Delegate.
func (a *announcer) NotifyMsg(b []byte) {
	if len(b) != 8 {
		return
	}
	if count, isAwaited := a.probes.Load(ids.Node(binary.BigEndian.Uint64(b))); isAwaited {
		count.(*atomic.Uint64).Add(1)
	}
}
