package trace

import (
	"container/list"
	"slices"
	"time"

	"dormouse/codec/ids"
)

const (
	// Kept is how many exchanges of a device are kept.
	Kept = 500
	// MaxBytes is about how much memory those of all devices take.
	MaxBytes = 64 << 20
	// lookBack is how many exchanges of a device are searched for the other half of a message.
	lookBack = 32
)

// Book is the exchanges of many devices. When there are too many, the oldest go.
type Book struct {
	logs  map[ids.Endpoint]*record
	order list.List // of *place: all exchanges, the oldest first
	bytes int
	most  int // bytes
}

// record is that of one device.
type record struct {
	era    uint32
	since  time.Time // it is whole from here on
	places []*list.Element

	requests [lookBack]uint16 // message IDs of the newest requests
}

// newRequest takes note of a request, and reports that it repeats no recent one. That spares
// most messages the search through the exchanges.
func (r *record) newRequest(d *Datagram) bool {
	h, ok := headerOf(d.Raw)
	if !ok || !h.code.IsRequest() {
		return false
	}
	seen := slices.Contains(r.requests[:], h.id)
	copy(r.requests[1:], r.requests[:])
	r.requests[0] = h.id
	return !seen
}

type place struct {
	of ids.Endpoint
	Exchange
	bytes int
}

// NewBook makes an empty one of at most so many bytes.
func NewBook(most int) *Book { return &Book{logs: map[ids.Endpoint]*record{}, most: most} }

// Len is how many devices have exchanges in it.
func (b *Book) Len() int { return len(b.logs) }

// Add takes a message of a device. era is another number when others recorded the device
// meanwhile: it begins anew then.
func (b *Book) Add(of ids.Endpoint, era uint32, m Clean) {
	r := b.logs[of]
	if r != nil && r.era != era {
		b.Forget(of)
		r = nil
	}
	if r == nil {
		r = &record{era: era, since: m.At}
		b.logs[of] = r
	}
	d := Datagram{m.At, m.Device, m.Raw}
	p := b.taker(r, &d, m.Bootstrap)
	if p == nil || m.Event != "" {
		p = &place{of: of, Exchange: Exchange{
			Number: uint64(m.At.UnixMicro()), At: m.At, Peer: m.Peer, Local: m.Local, Secure: m.Secure, Bootstrap: m.Bootstrap,
			About: pathsText(m.About), Root: m.Root, Operation: m.Operation, Event: m.Event,
		}}
		if n := len(r.places); n > 0 {
			p.Number = max(p.Number, r.places[n-1].Value.(*place).Number+1)
		}
		r.places = append(r.places, b.order.PushBack(p))
	}
	if m.Event == "" {
		p.add(d, m.Blanked)
	}
	b.bytes -= p.bytes
	p.bytes = p.size()
	b.bytes += p.bytes
	if len(r.places) > Kept {
		b.drop(of, r)
	}
	for b.bytes > b.most && b.order.Len() > 1 {
		oldest := b.order.Front().Value.(*place).of
		b.drop(oldest, b.logs[oldest])
	}
}

// taker is the exchange that a datagram belongs to, nil for a new one.
func (b *Book) taker(r *record, d *Datagram, bootstrap bool) *place {
	if r.newRequest(d) {
		return nil
	}
	for i, n := len(r.places)-1, 0; i >= 0 && n < lookBack; i, n = i-1, n+1 {
		if p := r.places[i].Value.(*place); p.Bootstrap == bootstrap && p.takes(d) {
			return p
		}
	}
	return nil
}

// drop forgets the oldest exchange of a device. It is the oldest of all where that is the
// first in order, for both are in the order in which they began.
func (b *Book) drop(of ids.Endpoint, r *record) {
	b.bytes -= b.order.Remove(r.places[0]).(*place).bytes
	r.places[0] = nil
	if r.places = r.places[1:]; len(r.places) == 0 {
		delete(b.logs, of)
		return
	}
	r.since = r.places[0].Value.(*place).At
}

// Forget drops all of a device.
func (b *Book) Forget(of ids.Endpoint) {
	if r := b.logs[of]; r != nil {
		for len(r.places) > 0 {
			b.drop(of, r)
		}
		delete(b.logs, of)
	}
}

// Of are the newest exchanges of a device whose number is below before, 0 for any; the newest
// first, at most so many. since is from when on all are kept, zero where there are none;
// more says that there are older ones. The caller must not change them.
func (b *Book) Of(of ids.Endpoint, era uint32, before uint64, most int) (since time.Time, found []Exchange, more bool) {
	r := b.logs[of]
	if r == nil || r.era != era {
		return since, nil, false
	}
	for _, e := range slices.Backward(r.places) {
		p := e.Value.(*place)
		if before != 0 && p.Number >= before {
			continue
		}
		if len(found) == most {
			return r.since, found, true
		}
		x := p.Exchange
		x.Said = slices.Clone(x.Said)
		found = append(found, x)
	}
	return r.since, found, false
}
