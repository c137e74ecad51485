package endpoint

import (
	"fmt"
	"net/netip"
	"slices"
	"testing"
	"time"

	"dormouse/actors/overload"
	"dormouse/codec/coap"
	"dormouse/codec/exchange"
	"dormouse/codec/lwm2m"
	"dormouse/codec/wire"
)

// waiter is a plain device whose datagrams have waited.
type waiter struct {
	t   *testing.T
	e   *Endpoint
	now time.Time
	mid uint16
	fx  Effects
}

func newWaiter(t *testing.T) *waiter {
	env := newWorld(t).env
	env.Backlog = func() int { return 100 * overload.ShareTurns }
	shard, err := NewShard(env, 0)
	if err != nil {
		t.Fatal(err)
	}
	w := &waiter{t: t, e: New(shard, env.Key.Endpoint("meter")), now: time.Unix(1_800_000_000, 0)}
	w.handle(w.register(9, 0))
	w.now = w.now.Add(time.Hour)
	return w
}

func (w *waiter) post(port uint16, waited time.Duration, m coap.Message) *Datagram {
	w.mid++
	m.Code, m.MessageID = coap.POST, w.mid
	raw, err := m.Append(nil)
	d := &Datagram{Arrived: w.now.Add(-waited)}
	if err != nil || d.Parse(wire.ReturnPath{Peer: netip.AddrPortFrom(netip.MustParseAddr("192.0.2.1"), port)}, raw) != nil {
		w.t.Fatal(err)
	}
	return d
}

func (w *waiter) register(port uint16, waited time.Duration) *Datagram {
	m := coap.Message{Payload: []byte("</3/0>")}
	m.AddPath("rd")
	m.AddString(coap.OptUriQuery, "ep=meter")
	return w.post(port, waited, m)
}

func (w *waiter) atLocation(port uint16, waited time.Duration) *Datagram {
	var m coap.Message
	m.AddPath("rd/" + string(w.e.reg().Location(w.e.id).Append(nil)))
	return w.post(port, waited, m)
}

func (w *waiter) send(battery int, waited time.Duration) *Datagram {
	m := coap.Message{Payload: fmt.Appendf(nil, `[{"n":"/3/0/9","v":%d}]`, battery)}
	m.AddPath("dp")
	m.AddUint(coap.OptContentFormat, uint32(lwm2m.FormatSenMLJSON))
	return w.post(9, waited, m)
}

// handle makes one event of the datagrams.
func (w *waiter) handle(all ...*Datagram) {
	for i := range all[1:] {
		all[i].Next = all[i+1]
	}
	w.fx.Reset()
	w.e.Handle(w.now, all[0], &w.fx)
}

// written counts the records of a class that the last event wrote, and returns the last one.
func (w *waiter) written(class wire.Class) (count int, last []byte) {
	_ = w.fx.Batch.Each(func(x wire.Write) error {
		if x.Class == class {
			count, last = count+1, x.Value
		}
		return nil
	})
	return count, last
}

func (w *waiter) wantValue(battery int64, waited time.Duration) {
	w.t.Helper()
	_, raw := w.written(wire.ClassValue)
	if v, err := ParseLastValue(raw); err != nil || v.Value != lwm2m.Integer(battery) || !v.Time().Equal(w.now.Add(-waited)) {
		w.t.Errorf("the last value is %+v (%v), want %d of %v ago", v, err, battery, waited)
	}
}

func late(d *Datagram) *Datagram { d.Late = true; return d }

func TestAValueCountsAtItsArrival(t *testing.T) {
	w := newWaiter(t)
	w.handle(w.send(50, 40*time.Second), w.send(49, 10*time.Second))
	w.wantValue(49, 10*time.Second)
	if len(w.fx.Sends) != 2 || !w.e.at.LastContact.Equal(w.now) {
		t.Errorf("%d answers, and heard at %v", len(w.fx.Sends), w.e.at.LastContact)
	}
}

func TestRetransmissionsThatWaitedShareAnAnswerAndAWrite(t *testing.T) {
	w := newWaiter(t)
	var copies []*Datagram
	for _, waited := range []time.Duration{40, 37, 31, 19} {
		copies = append(copies, w.send(50, waited*time.Second))
		w.mid--
	}
	w.handle(copies...)
	w.wantValue(50, 40*time.Second)
	values, _ := w.written(wire.ClassValue)
	if contacts, _ := w.written(wire.ClassContact); len(w.fx.Sends) != 1 || w.fx.Sends[0].Payload[1] != byte(coap.Changed) || values != 1 || contacts != 1 {
		t.Errorf("answers %v, %d values, %d contacts", w.fx.Sends, values, contacts)
	}
}

func TestALateValueIsTheLastOnlyIfItIsTheNewest(t *testing.T) {
	w := newWaiter(t)
	w.handle(w.send(48, 20*time.Second))
	w.handle(late(w.send(50, 30*time.Second)))
	if values, _ := w.written(wire.ClassValue); values != 0 || len(w.fx.Sends) != 1 {
		t.Errorf("%d last values, %d answers", values, len(w.fx.Sends))
	}
	w.handle(late(w.send(47, 10*time.Second)))
	w.wantValue(47, 10*time.Second)
}

func TestALateRetransmissionIsNotStoredAgain(t *testing.T) {
	for later := range 2 * exchange.MaxAnswers {
		w := newWaiter(t)
		stuck := late(w.send(50, time.Second))
		w.mid--
		for battery := range later + 1 {
			w.handle(w.send(50-battery, 0))
			w.now = w.now.Add(time.Second)
		}
		if w.handle(stuck); slices.ContainsFunc(w.fx.Notices, func(n Notice) bool { return n.Kind == Sent }) {
			t.Errorf("it is taken again after %d further Sends", later)
		}
	}
}

func TestALateRequestUndoesNothing(t *testing.T) {
	for name, c := range map[string]struct {
		later, old func(*waiter, uint16, time.Duration) *Datagram
	}{
		"an Update after an Update":   {(*waiter).atLocation, (*waiter).atLocation},
		"a Register after an Update":  {(*waiter).atLocation, (*waiter).register},
		"a Register after a Register": {(*waiter).register, (*waiter).register},
	} {
		w := newWaiter(t)
		w.handle(c.later(w, 11, 0))
		count := w.e.at.Count
		if w.handle(late(c.old(w, 10, 30*time.Second))); w.e.at.Path.Peer.Port() != 11 || w.e.at.Count != count {
			t.Errorf("%s: registration %d at %v", name, w.e.at.Count, w.e.at.Path.Peer)
		}
		w.now = w.now.Add(time.Minute)
		if w.handle(late(c.old(w, 12, 30*time.Second))); w.e.at.Path.Peer.Port() != 11 {
			t.Errorf("%s: a late one takes an address that another device may have by now", name)
		}
		if w.handle(c.old(w, 12, 30*time.Second)); w.e.at.Path.Peer.Port() != 12 {
			t.Errorf("%s: one that has waited in order is not taken", name)
		}
	}
}

func TestALatePlainSendFromBeforeTheRegistrationIsDropped(t *testing.T) {
	w := newWaiter(t)
	w.handle(w.register(9, 0))
	w.now = w.now.Add(10 * time.Second)
	w.handle(late(w.send(50, 11*time.Second)))
	if values, _ := w.written(wire.ClassValue); values != 0 || len(w.fx.Sends) != 0 {
		t.Errorf("%d last values, %d responses", values, len(w.fx.Sends))
	}
	w.handle(late(w.send(49, 9*time.Second)))
	w.wantValue(49, 9*time.Second)
}

func TestEachAnsweredUpdateClaimsItsAddress(t *testing.T) {
	w := newWaiter(t)
	update := w.atLocation(9, 0)
	for _, what := range []string{"an Update", "its retransmission"} {
		if w.handle(update); len(w.fx.Signposts) != 1 || w.fx.Signposts[0].Clear {
			t.Errorf("%s wants the signposts %+v", what, w.fx.Signposts)
		}
	}
	if w.handle(late(w.atLocation(9, 30*time.Second))); len(w.fx.Sends) != 0 {
		t.Error("a late Update is accepted although a newer Update has overtaken it")
	}
	w.now = w.now.Add(time.Minute)
	w.handle(late(w.atLocation(9, 30*time.Second)))
	if len(w.fx.Signposts) != 1 || len(w.fx.Sends) != 1 {
		t.Errorf("a late Update wants the signposts %+v, and gets %d responses", w.fx.Signposts, len(w.fx.Sends))
	}
}

func TestALateSendIsDroppedWithTheUpdateThatAnnouncesItsAddress(t *testing.T) {
	w := newWaiter(t)
	send := late(w.send(50, 2*time.Second))
	send.Path = w.atLocation(10, 0).Path
	if w.handle(late(w.atLocation(10, 3*time.Second)), send); len(w.fx.Sends) != 0 {
		t.Errorf("%d responses", len(w.fx.Sends))
	}
}

func TestADeviceThatHasLostItsAddressIsNotAskedUntilItReturns(t *testing.T) {
	for name, c := range map[string]struct {
		port        uint16
		age         time.Duration
		root        string
		isDisplaced bool
	}{
		"taken":             {9, 0, "", true},
		"another address":   {10, 0, "", false},
		"returned since":    {9, time.Minute, "", false},
		"an alternate path": {9, 0, "/meter", false},
	} {
		w := newWaiter(t)
		w.e.reg().Objects.Root = c.root
		update := w.atLocation(9, 0)
		w.handle(update)
		w.now = w.now.Add(time.Second)
		w.fx.Reset()
		sign := wire.AddressSign(w.atLocation(c.port, 0).Path.Peer)
		w.e.Handle(w.now, &AddressTaken{Sign: sign, At: w.now.Add(-c.age), Reply: func(error) {}}, &w.fx)
		var stored Contact
		if _, raw := w.written(wire.ClassContact); c.isDisplaced && (stored.Parse(raw) != nil || !stored.Displaced) {
			t.Errorf("%s: the stored contact is %+v", name, stored)
		}
		w.e.retryUnreachable(w.now)
		if w.e.mayAsk(w.now) == c.isDisplaced {
			t.Errorf("%s: mayAsk is %v", name, c.isDisplaced)
		}
		if w.handle(update); !w.e.mayAsk(w.now) {
			t.Errorf("%s: the device is not asked after it has retransmitted its Update", name)
		}
	}
}
