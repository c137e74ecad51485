package dtlsfront

import (
	"sync"
	"time"

	"dormouse/codec/dtlsrec"
	"dormouse/codec/wire"
)

// A ClientHello in fragments (RFC 6347 section 4.2.3) is the only thing that is kept of a
// peer before its cookie is checked. These bounds hold that to about 2 MiB. A hello in one
// piece never comes here.
const (
	maxHello         = 4096 // bytes
	maxPartialHellos = 512  // one more replaces the oldest
	fragmentTimeout  = 30 * time.Second
)

// receiveFragments takes all fragments of a ClientHello that a datagram has.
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

// reassembly has at most one incomplete hello for each peer. Its zero value is ready, and
// it may be used concurrently.
type reassembly struct {
	mu     sync.Mutex // guards what follows
	byPath map[wire.ReturnPath]*partialHello
	ring   [maxPartialHellos]*partialHello // in the order of their first fragments
	oldest int
}

type partialHello struct {
	partial
	path  wire.ReturnPath
	since time.Time
}

// add returns the whole message with its last fragment.
func (r *reassembly) add(now time.Time, path wire.ReturnPath, m dtlsrec.Handshake, fragment []byte) (message []byte) {
	r.mu.Lock()
	defer r.mu.Unlock()
	p := r.byPath[path]
	if p == nil {
		p = r.insertLocked(path)
	}
	if now.Sub(p.since) > fragmentTimeout || !p.fits(m, fragment) {
		p.since, p.partial = now, partial{}
	}
	if message = p.add(m, fragment); message != nil {
		delete(r.byPath, path)
	}
	return message
}

func (r *reassembly) insertLocked(path wire.ReturnPath) *partialHello {
	if r.byPath == nil {
		r.byPath = map[wire.ReturnPath]*partialHello{}
	}
	if old := r.ring[r.oldest]; old != nil && r.byPath[old.path] == old {
		delete(r.byPath, old.path)
	}
	p := &partialHello{path: path}
	r.byPath[path], r.ring[r.oldest] = p, p
	r.oldest = (r.oldest + 1) % len(r.ring)
	return p
}
