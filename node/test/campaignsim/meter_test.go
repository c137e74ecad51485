package campaignsim

import (
	"cmp"
	"fmt"
	"net/netip"
	"slices"
	"time"

	"dormouse/actors/endpoint"
	"dormouse/bench/device"
	"dormouse/bench/device/fota"
	"dormouse/codec/coap"
	"dormouse/codec/ids"
	"dormouse/codec/wire"
)

// meter is a simulated client with what it has seen. The world's lock guards it.
type meter struct {
	*device.Client
	id       ids.Endpoint
	address  netip.AddrPort
	timer    *time.Timer
	download *fota.Download
	arrival  time.Time // of its last datagram in either direction, so that none overtakes another
	cut      bool      // all its datagrams are lost
	dies     bool      // it is cut a second after an Execute of resetPath

	cell      int
	began     []time.Time // each transfer
	receiving bool
	served    time.Time   // the last request that it got
	told      []time.Time // each Execute of /5/0/2, and each of resetPath
	unheard   bool        // it was told, and no Register has reached a node since
}

const (
	latency = 200 * time.Millisecond
	// pullTime is how long a download from the repository takes.
	pullTime = 20 * time.Second
	// resetPath is what campaigns of commands execute.
	resetPath = "/3/0/12"
)

// Kinds of devices.
var (
	online = device.Options{}
	hourly = device.Options{Queue: true, Lifetime: 3600}
	daily  = device.Options{Queue: true, Lifetime: 86400}
)

func with(o device.Options, model string, f fota.Options) device.Options {
	o.Models, o.Firmware = []string{model}, f
	return o
}

// add switches devices on that run 1.0.0, and returns when all have registered.
func (w *world) add(n int, o device.Options) []*meter {
	meters := w.switchOn(n, o)
	w.pass(spreadOf(n, o) + 5*time.Second)
	return meters
}

// spreadOf is the time over which devices register: their lifetime, if it is set. A node reads model and
// cell only of devices that come slowly.
func spreadOf(n int, o device.Options) time.Duration {
	return time.Duration(max(o.Lifetime, 5*int64(n))) * time.Second
}

func (w *world) switchOn(n int, o device.Options) (meters []*meter) {
	spread := spreadOf(n, o)
	o.Objects, o.Every, o.Listen, o.Cells = append(o.Objects, 4, 5), 365*day, w.listen, cmp.Or(o.Cells, 1000)
	product, err := device.NewProduct(o)
	w.ok(err)
	w.locked(func() {
		for i := range n {
			number := len(w.meters)
			name, start := fmt.Sprint("meter-", number), time.Now().Add(spread*time.Duration(i)/time.Duration(n))
			m := &meter{
				Client: product.Client(name, w.seed<<32|uint64(number), start), id: ids.Key{}.Endpoint(name),
				address: netip.AddrPortFrom(netip.MustParseAddr("192.0.2.1"), uint16(number+1)),
			}
			w.meters[name], meters = m, append(meters, m)
			w.fromDevice(m, nil)
		}
	})
	return meters
}

// cut takes devices off the network, or puts them back.
func (w *world) cut(off bool, meters ...*meter) {
	w.locked(func() {
		for _, m := range meters {
			m.cut = off
		}
	})
}

func (w *world) transmit(m *meter, deliver func()) {
	if m.cut {
		return
	}
	wait := max(latency, time.Until(m.arrival)+time.Microsecond)
	m.arrival = time.Now().Add(wait)
	w.after(wait, deliver)
}

func (w *world) toDevice(s endpoint.Send) {
	m, raw := w.meters[fmt.Sprint("meter-", s.Path.Peer.Port()-1)], slices.Clone(s.Payload)
	if request := new(coap.Message); w.loseExecute && coap.Parse(raw, request) == nil && request.Code == coap.POST {
		return
	}
	w.transmit(m, func() { w.fromDevice(m, m.Handle(time.Now(), raw)) })
}

// fromDevice ends each step of a device.
func (w *world) fromDevice(m *meter, datagrams [][]byte) {
	for _, raw := range datagrams {
		w.transmit(m, func() {
			ev := new(endpoint.Datagram)
			if err := ev.Parse(wire.ReturnPath{Peer: m.address}, raw); err != nil {
				panic(err)
			}
			// The node hears a Register even if its answer is lost.
			if request := new(coap.Message); coap.Parse(raw, request) == nil && request.Code == coap.POST && request.Path() == "rd" {
				m.unheard = false
			}
			w.leaderOf(shards.Of(m.id)).handle(m.id, ev)
		})
	}
	if m.timer != nil {
		m.timer.Stop()
	}
	if at := m.Deadline(); !at.IsZero() {
		m.timer = w.after(time.Until(at), func() { w.fromDevice(m, m.Tick(time.Now())) })
	}
	if d := m.Download(); d != nil && d != m.download {
		m.download = d
		w.after(pullTime, func() {
			w.fromDevice(m, m.Downloaded(time.Now(), fota.Piece{Of: d, Bytes: imageAt(d.URL.String()), Last: true}))
		})
	}
}

func (w *world) listen(e device.Event) {
	m := w.meters[e.Endpoint]
	switch m.cell = e.Cell; e.Kind {
	case device.Served:
		if m.served = e.Time; e.Method == coap.POST && e.Path == resetPath {
			m.told = append(m.told, e.Time)
			w.after(time.Second, func() { m.cut = m.cut || m.dies })
		}
	case device.TransferBegan:
		m.began, m.receiving, m.served = append(m.began, e.Time), true, e.Time
		w.countTransfers(m)
	case device.TransferEnded:
		m.receiving = false
	case device.ToldToInstall:
		m.told, m.unheard = append(m.told, e.Time), true
		w.countUnheard()
	}
}

// told returns when devices were told to install, in the order of time. None may have been told twice.
func (w *world) told(meters ...*meter) (times []time.Time) {
	w.Helper()
	w.locked(func() {
		for _, m := range meters {
			if times = append(times, m.told...); len(m.told) > 1 {
				w.Errorf("%s was told to install at %v", m.Endpoint(), m.told)
			}
		}
	})
	slices.SortFunc(times, time.Time.Compare)
	return times
}

func (w *world) wereTold(want int, meters ...*meter) {
	w.Helper()
	got := len(w.told(meters...))
	w.expect(got == want, "%d devices were told to install, but %d", want, got)
}

// running counts the devices that run a version.
func (w *world) running(version string, meters ...*meter) (n int) {
	w.locked(func() {
		for _, m := range meters {
			if m.Firmware().Version == version {
				n++
			}
		}
	})
	return n
}
