package updates

import (
	"fmt"
	"slices"
	"time"

	"dormouse/actors/endpoint"
	"dormouse/bench/device/fota"
	"dormouse/codec/coap"
	"dormouse/codec/wire"
)

// datagram is one that was put on the network.
type datagram struct {
	coap.Message
	at   time.Time
	down bool // to the device
	lost bool

	repeatAfter time.Duration // it arrives once more, that much later; 0: it does not
}

// is reports a request of the server, such as "PUT 5/0/0".
func (d *datagram) is(request string) bool {
	method := map[coap.Code]string{coap.GET: "GET ", coap.PUT: "PUT ", coap.POST: "POST "}[d.Code]
	return d.down && method+d.Path() == request
}

// block is that of an image which the datagram carries, by push or by pull.
func (d *datagram) block() (b coap.Block, carries bool) {
	option := coap.OptBlock1
	if d.Code == coap.Content {
		option = coap.OptBlock2
	}
	b, has, _ := d.Block(option)
	return b, has && d.down
}

func (d *datagram) String() string {
	b, _ := d.block()
	return fmt.Sprintf("%s down=%-5v lost=%-5v %s %s #%d %s block %d %.60q",
		d.at.UTC().Format("02 15:04:05.000"), d.down, d.lost, d.Type, d.Code, d.MessageID, d.Path(), b.Num, d.Payload)
}

// transmit delivers a datagram after the latency, unless it is lost.
func (w *world) transmit(raw []byte, down bool, deliver func(*datagram)) {
	d := &datagram{at: w.now, down: down, lost: w.random.Float64() < w.loss}
	w.must(coap.Parse(raw, &d.Message))
	if w.sent = append(w.sent, d); w.meddle != nil {
		w.meddle(d)
	}
	w.after(w.latency, func() {
		if d.lost = d.lost || w.now.Before(w.darkUntil); !d.lost {
			deliver(d)
		}
	})
	if d.repeatAfter > 0 {
		w.after(w.latency+d.repeatAfter, func() { deliver(d) })
	}
}

func (w *world) encode(m *coap.Message) []byte {
	raw, err := m.Append(nil)
	w.must(err)
	return raw
}

func (w *world) toDevice(s endpoint.Send) {
	w.transmit(s.Payload, true, func(d *datagram) {
		if s.Path.Peer == w.address {
			w.fromDevice(w.device.Handle(w.now, w.encode(&d.Message)))
		}
	})
}

func (w *world) fromDevice(datagrams [][]byte) {
	from := wire.ReturnPath{Peer: w.address}
	for _, raw := range datagrams {
		w.transmit(raw, false, func(d *datagram) {
			ev := new(endpoint.Datagram)
			w.must(ev.Parse(from, w.encode(&d.Message)))
			w.post(ev)
		})
	}
}

// nextFetch is when the device asks for a block. Every scheme is simulated as CoAP.
func (w *world) nextFetch() (time.Time, func()) {
	wanted := w.device.Download()
	if wanted == nil {
		return time.Time{}, nil
	}
	if wanted != w.download {
		w.download, w.fetch = wanted, fota.NewFetch(w.now, wanted, 512, uint16(w.random.Uint32()))
	}
	fetch := w.fetch
	take := func(p *fota.Piece) {
		if p != nil {
			w.fromDevice(w.device.Downloaded(w.now, *p))
		}
	}
	return fetch.Deadline(), func() {
		request, failed := fetch.Tick(w.now)
		if take(failed); failed != nil || wanted.URL.Scheme == w.blocked {
			return
		}
		w.transmit(request, false, func(d *datagram) {
			if !w.now.Before(w.downUntil) {
				answer := w.encode(w.serveBlock(wanted.URL.String(), &d.Message))
				w.transmit(answer, true, func(*datagram) { take(fetch.Handle(w.now, answer)) })
			}
		})
	}
}

// action is something that will happen.
type action struct {
	at time.Time
	do func()
}

func (w *world) after(d time.Duration, do func()) {
	w.actions = append(w.actions, action{w.now.Add(d), do})
	slices.SortStableFunc(w.actions, func(a, b action) int { return a.at.Compare(b.at) })
}

// step moves the clock to whatever happens next, and reports that this is before the limit.
func (w *world) step(limit time.Time) bool {
	next := action{at: limit}
	offer := func(at time.Time, do func()) {
		if !at.IsZero() && at.Before(next.at) {
			next = action{at, do}
		}
	}
	if len(w.actions) > 0 {
		first := w.actions[0]
		offer(first.at, func() { w.actions = w.actions[1:]; first.do() })
	}
	offer(w.device.Deadline(), func() { w.fromDevice(w.device.Tick(w.now)) })
	offer(w.wake, func() { w.post(endpoint.Tick{}) })
	offer(w.nextTimer())
	offer(w.nextFetch())
	if next.at.After(w.now) {
		w.now = next.at
	}
	if w.steps++; w.steps > maxSteps {
		w.fatalf("the simulation does not come to rest")
	}
	if next.do != nil {
		next.do()
	}
	return next.do != nil
}

const maxSteps = 200_000
