package secure

import (
	"bytes"

	"dormouse/codec/dtlsrec"
)

// Packed is a client's Link without pointers, and without its audit. The garbage collector
// need not look at a million of these; for as many Links it would hold up the measurement.
type Packed struct {
	next            uint64
	window          dtlsrec.Window
	suite           dtlsrec.Suite
	ownLen, peerLen uint8
	bytes           [100]byte // key block, own and peer
}

// Pack reports false where the session has ended, still has a LastFlight, or its Connection IDs are too long.
func (l *Link) Pack(p *Packed) bool {
	if l.ended || l.server || l.lastFlight != nil || len(l.secrets.KeyBlock)+len(l.own)+len(l.peer) > len(p.bytes) {
		return false
	}
	*p = Packed{next: l.next, window: l.window, suite: l.secrets.Suite, ownLen: uint8(len(l.own)), peerLen: uint8(len(l.peer))}
	n := copy(p.bytes[:], l.secrets.KeyBlock)
	n += copy(p.bytes[n:], l.own)
	copy(p.bytes[n:], l.peer)
	return true
}

// Link goes on where the packed one stopped.
func (p *Packed) Link() *Link {
	b := bytes.NewBuffer(bytes.Clone(p.bytes[:]))
	l := &Link{next: p.next, window: p.window, audit: audit{most: 1}}
	l.secrets = dtlsrec.Secrets{Suite: p.suite, KeyBlock: b.Next(p.suite.KeyBlockLen())}
	l.own = b.Next(int(p.ownLen))
	l.peer = b.Next(int(p.peerLen))
	return l
}
