package link

import "dormouse/codec/ids"

// probeMark is the prefix of the plaintext of a probe frame. It cannot be confused with a forwarded datagram, in whose
// envelope these bytes would encode a waiting time of zero, which is never sent.
var probeMark = []byte{0, 0}

// Probe sends a test frame to the node to, which only counts it (see ProbesFrom). The frame is padded to the full frame
// size, so that it also reveals a network path whose MTU is too small. Releases before 0.6.0 count a probe as a
// malformed frame.
func (l *Link) Probe(to ids.Node) {
	p := (*l.peers.Load())[to]
	if p == nil {
		return
	}
	text := make([]byte, max(l.o.FrameSize-Overhead, len(probeMark)))
	frame, addr, isPeer := p.next(nil, l.o.Self, text, new([nonceSize]byte))
	if isPeer {
		_, _ = l.socket.WriteToUDPAddrPort(frame, addr) // the other node's count shows a failure
	}
}

// ProbesFrom returns the number of probes that have arrived from the present incarnation of a node.
func (l *Link) ProbesFrom(from ids.Node) uint64 {
	if p := (*l.peers.Load())[from]; p != nil {
		return p.probes.Load()
	}
	return 0
}
