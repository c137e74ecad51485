package route

import (
	"fmt"
	"slices"
	"sync"
	"testing"
	"testing/synctest"
	"time"

	"dormouse/actors/endpoint"
	"dormouse/actors/intake"
	"dormouse/actors/overload"
	"dormouse/actors/shell"
	"dormouse/codec/coap"
	"dormouse/codec/dtlsrec"
	"dormouse/codec/ids"
	"dormouse/codec/wire"
)

// busyNode has a backlog that grows with all that it is given. Each name is a tenant.
type busyNode struct {
	router *Router

	mu        sync.Mutex
	backlog   int
	delivered []string
	refused   map[uint32]int // by Max-Age
	dropped   int

	stalled sync.WaitGroup // answers wait for it
}

func newBusyNode(t *testing.T) *busyNode {
	n := &busyNode{backlog: overload.QueueRegisters, refused: map[uint32]int{}}
	q := NewRegisterQueue(RegisterOptions{
		Shell: n,
		Count: func(f intake.Fault) {
			if f == intake.Overload {
				n.with(func() { n.dropped++ })
			}
		},
		Backlog: func() (b int) { n.with(func() { b = n.backlog }); return b },
		Leads:   func(id ids.Endpoint) bool { return id != key.Endpoint("elsewhere") },
		Known:   func(handle uint32) bool { return handle == key.Endpoint("known").Handle() },
		Tenant:  func(id ids.Endpoint) string { return fmt.Sprint(id) },
		Answer: func(_ wire.ReturnPath, payload []byte) {
			n.stalled.Wait()
			var m coap.Message
			if coap.Parse(payload, &m) != nil || describe(payload) != "ACK 5.03 mid=7 token=ab" {
				t.Errorf("answered %s", describe(payload))
			}
			age, _ := m.Uint(coap.OptMaxAge)
			n.with(func() { n.refused[age]++ })
		},
	})
	go q.Run(t.Context())
	n.router = &Router{Shell: n, Key: key, Registers: q}
	return n
}

func (n *busyNode) with(f func()) {
	n.mu.Lock()
	defer n.mu.Unlock()
	f()
}

func (n *busyNode) Take() *endpoint.Datagram { return new(endpoint.Datagram) }

func (n *busyNode) Deliver(_ shell.Destination, d *endpoint.Datagram) bool {
	n.with(func() {
		n.backlog++
		n.delivered = append(n.delivered, d.Message.Path()+" "+endpoint.Named(&d.Message))
	})
	return true
}

func (n *busyNode) register(name string, times int, edit ...func(*coap.Message)) {
	for range times {
		n.router.Receive(path, build(coap.Confirmable, coap.POST, "rd", append(edit, query("ep="+name))...))
		synctest.Wait()
	}
}

func (n *busyNode) want(t *testing.T, refused int, delivered ...string) {
	t.Helper()
	n.with(func() {
		got := 0
		for _, count := range n.refused {
			got += count
		}
		if got != refused || !slices.Equal(n.delivered, delivered) {
			t.Errorf("%d refused and %q delivered, want %d and %q", got, n.delivered, refused, delivered)
		}
		n.delivered = nil
	})
}

func TestRegistersOfAStorm(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		n := newBusyNode(t)
		n.register("loud", maxRegisters+5)
		n.register("quiet", 2)
		n.register("elsewhere", 1)
		n.register("known", 1)
		n.register("begun", 1, option(coap.OptBlock1, 0x1e))
		n.router.Receive(path, build(coap.Confirmable, coap.POST, "dp"))
		n.want(t, 5, "rd elsewhere", "rd known", "rd begun", "dp ")

		n.with(func() { n.backlog = overload.QueueRegisters - 5 })
		<-time.After(time.Second)
		n.want(t, 5, "rd loud", "rd quiet", "rd loud", "rd quiet", "rd loud")

		<-time.After(time.Second) // all have an answer before they repeat
		n.want(t, maxRegisters+2)
		if len(n.refused) != 9 || n.refused[2] == 0 || n.router.Registers.Len() != 0 {
			t.Errorf("Max-Ages %v, and %d wait", n.refused, n.router.Registers.Len())
		}

		n.with(func() { n.backlog = 0 })
		n.register("loud", 1)
		n.want(t, maxRegisters+2, "rd loud")
	})
}

func TestRefusalsDoNotHoldUpOtherTenants(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		n := newBusyNode(t)
		n.stalled.Add(1)
		const answered, dropped = 1 + maxRefusals, 3 // one is being sent
		n.register("loud", maxRegisters+answered+dropped)
		n.with(func() { n.backlog = overload.QueueRegisters - 2 })
		n.register("quiet", 1)
		n.want(t, 0, "rd loud", "rd quiet")

		n.stalled.Done()
		synctest.Wait()
		n.want(t, answered)
		if n.dropped != dropped {
			t.Errorf("%d were counted as dropped, want %d", n.dropped, dropped)
		}
	})
}

func TestSessionsOvertakeHellos(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		g, k := newGuard()
		g.Hellos = make(Hellos, 2)
		for range 3 {
			g.Receive(path, record(dtlsrec.TypeHandshake, 0, ids.CID{}))
		}
		g.Receive(path, record(dtlsrec.TypeCID, 1, connection))
		go g.Hellos.Run(t.Context(), k)
		synctest.Wait()
		if len(k.fates) != 4 || k.fates[0] != "overload" || slices.Index(k.fates, "front") != 2 {
			t.Error(k.fates)
		}
	})
}
