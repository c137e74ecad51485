package trace

import (
	"container/list"
	"slices"
	"time"

	"dormouse/codec/ids"
)

const (
	// Kept is the maximum number of exchanges that a Book keeps per device.
	Kept = 500
	// MaxBytes is the approximate memory limit for the recorded exchanges of all devices together.
	MaxBytes = 64 << 20
	// lookBack is the number of a device's most recent exchanges that are searched for the exchange
	// that a new message belongs to.
	lookBack = 32
)

// Book keeps the recent CoAP exchanges of many devices in memory. When it exceeds its limits, it
// discards the oldest exchanges.
type Book struct {
	logs  map[ids.Endpoint]*record
	order list.List // all exchanges as *place, oldest first
	bytes int
	most  int // the memory limit in bytes
}

// record holds the recorded exchanges of one device, oldest first.
type record struct {
	era    uint32
	since  time.Time // the recording is complete from this time on
	places []*list.Element

	requests [lookBack]uint16 // the message IDs of the most recent requests
}

// newRequest reports whether d is a request with a message ID that was not seen recently, and remembers
// the ID. A new request always starts a new exchange, so most messages need no search through the
// recorded exchanges.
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

// NewBook returns an empty Book for recording CoAP exchanges. The argument most is its approximate memory
// limit in bytes.
func NewBook(most int) *Book { return &Book{logs: map[ids.Endpoint]*record{}, most: most} }

// Len returns the number of devices that have recorded exchanges.
func (b *Book) Len() int { return len(b.logs) }

// Add records the redacted CoAP message m for the device with the given endpoint ID.
//
// The argument era changes whenever the device's shard gets a new leader. If it differs from that of the
// earlier messages, another node may have handled the device in between. The recording could then be
// incomplete, so Add discards the device's earlier exchanges.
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
	p := b.findExchange(r, &d, m.Bootstrap)
	if p == nil || m.Event != "" {
		p = &place{of: of, Exchange: Exchange{
			Number: uint64(m.At.UnixMicro()), At: m.At, Peer: m.Peer, Local: m.Local, Secure: m.Secure, TCP: m.TCP, Bootstrap: m.Bootstrap,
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

// findExchange returns the recent exchange of r that the datagram d belongs to, or nil if d starts a new
// exchange.
func (b *Book) findExchange(r *record, d *Datagram, bootstrap bool) *place {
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

// drop discards the oldest recorded exchange of a device. To discard the oldest exchange of the whole Book,
// call drop for the device at the front of b.order. This works because b.order and each device's list are
// both sorted by start time.
func (b *Book) drop(of ids.Endpoint, r *record) {
	b.bytes -= b.order.Remove(r.places[0]).(*place).bytes
	r.places[0] = nil
	r.places = r.places[1:]
	if len(r.places) == 0 {
		delete(b.logs, of)
		return
	}
	r.since = r.places[0].Value.(*place).At
}

// Forget discards all recorded exchanges of a device.
func (b *Book) Forget(of ids.Endpoint) {
	if r := b.logs[of]; r != nil {
		for len(r.places) > 0 {
			b.drop(of, r)
		}
		delete(b.logs, of)
	}
}

// Of returns a page of a device's recorded CoAP exchanges, newest first. The argument most limits their
// count. If the argument before is not 0, only exchanges with a lower Number are returned. The caller must
// not modify the exchanges.
//
// The result since is the time from which the recording is complete. It is zero if nothing was recorded in
// the given era (period of shard leadership). The result more is true if older exchanges remain.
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
