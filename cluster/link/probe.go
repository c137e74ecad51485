package link

import "dormouse/codec/ids"

// probeMark begins the text of a probe. No envelope begins like that, because it would give a waiting time of zero.
var probeMark = []byte{0, 0}

// Probe sends a frame of the full size without datagrams, which the other node only counts (see ProbesFrom). A path
// with a wrong MTU would let a small frame through. Releases before 0.6.0 count a probe as malformed.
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
