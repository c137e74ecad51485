package dtls

import (
	"sync"
	"time"

	"dormouse/codec/dtlsrec"
	"dormouse/codec/wire"
)

// A fragmented ClientHello (RFC 6347 section 4.2.3) is the only state that is kept for a peer before
// its cookie has been verified. These limits restrict that state to about 2 MiB in total. They do not
// apply to unfragmented hellos.
const (
	maxHello         = 4096 // bytes
	maxPartialHellos = 512  // when the limit is reached, a new hello replaces the oldest
	fragmentTimeout  = 30 * time.Second
)

// receiveFragments adds all ClientHello fragments in a datagram to the peer's reassembly buffer, and
// processes the hello as soon as it is complete.
func (f *Front) receiveFragments(path wire.ReturnPath, datagram []byte) {
	now := time.Now()
	for len(datagram) > 0 {
		h, record, nextRecord, err := dtlsrec.ParseHeader(datagram, 0)
		if err != nil || h.Epoch != 0 || h.Type != dtlsrec.TypeHandshake {
			return
		}
		for datagram = nextRecord; len(record) > 0; {
			m, fragment, rest, err := dtlsrec.ParseHandshake(record)
			if err != nil || m.Type != dtlsrec.ClientHello {
				f.o.Events.refused(path, Malformed)
				return
			}
			if m.Length > maxHello {
				f.o.Events.refused(path, Fragmented)
				return
			}
			if hello := f.fragments.add(now, path, m, fragment); hello != nil {
				f.receiveHello(path, h, hello)
				return
			}
			record = rest
		}
	}
}

// reassembly reassembles fragmented ClientHello messages, and holds at most one incomplete hello per
// peer. The zero value is ready to use, and is safe for concurrent use.
type reassembly struct {
	mu     sync.Mutex // guards the fields below
	byPath map[wire.ReturnPath]*partialHello
	ring   [maxPartialHellos]*partialHello // ordered by the arrival of each hello's first fragment
	oldest int
}

type partialHello struct {
	partial
	path  wire.ReturnPath
	since time.Time
}

// add stores one fragment of a peer's ClientHello. It returns the reassembled message if this fragment
// completes it, and nil otherwise.
func (r *reassembly) add(now time.Time, path wire.ReturnPath, m dtlsrec.Handshake, fragment []byte) (message []byte) {
	r.mu.Lock()
	defer r.mu.Unlock()
	p := r.byPath[path]
	if p == nil {
		p = r.insertLocked(path)
	}
	if now.Sub(p.since) > fragmentTimeout || !p.fits(m, fragment) {
		p.since = now
		p.partial = partial{}
	}
	message = p.add(m, fragment)
	if message != nil {
		delete(r.byPath, path)
	}
	return message
}

// insertLocked creates an empty reassembly buffer for a peer, evicting the oldest buffer if the ring is
// full. The caller must hold r.mu.
func (r *reassembly) insertLocked(path wire.ReturnPath) *partialHello {
	if r.byPath == nil {
		r.byPath = map[wire.ReturnPath]*partialHello{}
	}
	if old := r.ring[r.oldest]; old != nil && r.byPath[old.path] == old {
		delete(r.byPath, old.path)
	}
	p := &partialHello{path: path}
	r.byPath[path] = p
	r.ring[r.oldest] = p
	r.oldest = (r.oldest + 1) % len(r.ring)
	return p
}
