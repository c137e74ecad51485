package link

import "dormouse/codec/ids"

// probeMark is the plaintext prefix that identifies a frame as a connectivity test. A forwarded datagram never starts
// with these bytes: they would encode a waiting time of zero, which is never sent.
var probeMark = []byte{0, 0}

// Probe sends a UDP frame to the given node to test connectivity. The receiver counts the frame (see ProbesFrom) and
// does not respond. Releases before 0.6.0 count it as malformed.
func (l *Link) Probe(to ids.Node) {
	p := (*l.peers.Load())[to]
	if p == nil {
		return
	}
	// The probe has the full frame size, so that it also reveals a network path whose MTU is too small.
	text := make([]byte, max(l.o.FrameSize-Overhead, len(probeMark)))
	frame, addr, isPeer := p.next(nil, l.o.Self, text, new([nonceSize]byte))
	if isPeer {
		_, _ = l.socket.WriteToUDPAddrPort(frame, addr) // the other node's count shows a failure
	}
}

// ProbesFrom returns the number of test frames (see Probe) received from the given node since that node last started.
func (l *Link) ProbesFrom(from ids.Node) uint64 {
	if p := (*l.peers.Load())[from]; p != nil {
		return p.probes.Load()
	}
	return 0
}
