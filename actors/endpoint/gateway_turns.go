package endpoint

import (
	"slices"
	"time"

	"dormouse/actors/internal/agenda"
	"dormouse/actors/operations"
	"dormouse/codec/coap"
	"dormouse/internal/domain/gateway"
)

// A gateway has one request under way, its own or that of an end device. The end devices take turns,
// request by request. One that has left a request unanswered comes after all others.

// turns is whose turn it is.
type turns struct {
	places []turn
	last   uint16  // the place that has had the last turn
	holder *member // may ask now; nil: none
	woke   int     // counts the wake-ups of the gateway

	interrupted *member // the gateway has stopped its request
	unheard     *member // nothing came for its request, so the gateway itself may be gone
}

type turn struct {
	resting bool // it had nothing to ask, and nothing has happened to it since
	silent  bool
}

func (t *turns) of(place uint16) *turn {
	if missing := int(place) + 1 - len(t.places); missing > 0 {
		t.places = append(t.places, make([]turn, missing)...)
	}
	return &t.places[place]
}

// wakeEndDevices lets each have a turn again. Silent ones are asked again only if the gateway may have
// slept. Otherwise their own timers do that.
func (e gatewayWork) wakeEndDevices() {
	run := e.run()
	if e.at.Asleep || !e.at.online(e.shard.Env.Settings()) {
		run.woke++
	}
	for i := range run.places {
		run.places[i].resting = false
	}
}

func (e gatewayWork) Next(now time.Time, fx *Effects) bool {
	if e.Due() == agenda.Nothing || e.isOutdated() || e.firmware().awaitsRestart() {
		return false
	}
	run := e.run()
	if m := run.unheard; m != nil {
		if run.unheard = nil; m.known && e.check(now, m, nil, fx) {
			return true
		}
	}
	for _, silent := range [...]bool{false, true} {
		for n, first := len(e.state().Due), int(run.last)+1; n > 0 && fx.Failed == nil; n, first = n-1, first+1 {
			due := e.state().Due // a turn can shorten it
			if len(due) == 0 {
				break
			}
			if place := uint16(first % len(due)); due[place] != 0 && *run.of(place) == (turn{silent: silent}) && e.giveTurn(now, e.member(e.entryAt(place)), fx) {
				return true
			}
		}
	}
	return false
}

// giveTurn reports that a request is under way afterwards.
func (e gatewayWork) giveTurn(now time.Time, m *member, fx *Effects) bool {
	run := e.run()
	run.holder, run.last = m, m.place
	e.visit(now, m, fx, func() {
		if m.woke != run.woke {
			m.woke = run.woke
			m.askAgain()
		}
		if m.at.Overdue {
			if m.misses(now, fx); m.at.Overdue {
				e.check(now, m, nil, fx)
			}
		}
	})
	run.holder, run.of(m.place).resting = nil, e.task == nil
	return e.task != nil
}

// isAwaitedByEndDevice reports that one of them waits for a turn.
func (e gatewayWork) isAwaitedByEndDevice() bool {
	if e.Due() != agenda.Awaited {
		return false
	}
	for place, due := range e.state().Due {
		if agenda.Due(due) == agenda.Awaited && !e.run().of(uint16(place)).resting {
			return true
		}
	}
	return e.state().Unread
}

// relayTask is the request of an end device, as its gateway sends it.
type relayTask struct {
	task
	of *member
}

// relay makes the request of an end device the gateway's.
func (e gatewayWork) relay(d *Endpoint) {
	m := e.run().members[d.id]
	e.task, m.confirmed = &relayTask{d.task, m}, time.Time{}
}

func (t *relayTask) answered(e *Endpoint, now time.Time, end agenda.End, fx *Effects) {
	g, m := e.gateway(), t.of
	if g.run().of(m.place).silent = end.Lost(); end.Unheard() {
		g.run().unheard = m
	}
	g.visit(now, m, fx, func() {
		if !end.Lost() && m.at.Asleep {
			m.askAgain()
		}
		m.endRequest(now, end, fx)
	})
}

func (t *relayTask) stopped(e *Endpoint, now time.Time, end agenda.End) {
	if e.shard.handling.gateway == nil { // else the end device has stopped it, and sees to the rest
		e.gateway().run().interrupted = t.of
	}
	e.gateway().within(func() { t.of.endRequest(now, end, nil) })
}

// checkTask reads the instance of an end device in /25. That shows that its prefix is still its own, and
// that the gateway is there.
type checkTask struct {
	ownRead
	of *member
	op *operations.Operation // that waits for it; may be nil
}

// check reports that the Read has gone out.
func (e gatewayWork) check(now time.Time, m *member, op *operations.Operation, fx *Effects) bool {
	t, x := &checkTask{of: m, op: op}, e.entryAt(m.place)
	if x.Prefix == "" || !t.prepare(e.Endpoint, now, agenda.Read{Path: gateway.Path.Child(x.Instance), Resources: gateway.Resources}) {
		return false
	}
	e.ask(now, t, fx)
	return true
}

func (t *checkTask) answered(e *Endpoint, now time.Time, end agenda.End, fx *Effects) {
	g, m := e.gateway(), t.of
	if !m.known || end.Unheard() || end.Answered() && e.refusedFormat(t.request.Accept, end.Response.Code) {
		return
	}
	values, _ := t.take(e, now, end, fx)
	instances, _ := gateway.Instances(values)
	why := "the Read of " + t.Path.String() + " ended with: " + end.Describe()
	switch shown := slices.ContainsFunc(instances, func(x gateway.Instance) bool { return x.DeviceID != "" }); {
	case end.Is(coap.NotFound), g.isContradicted(values):
		why = t.Path.String() + " reports a different end device than the last Read of /25"
		g.noteChange(now)
	case shown && g.endDeviceID(instances[0].DeviceID) == m.id:
		if m.unconfirmed = 0; t.op != nil && !g.isOutdated() {
			m.confirmed = now
			g.giveTurn(now, m, fx)
		}
		return
	}
	if t.op == nil {
		return
	}
	if m.unconfirmed++; m.unconfirmed >= operations.MaxSilences {
		m.unconfirmed = 0
		g.visit(now, m, fx, func() { m.failUnconfirmed(now, t.op, why, fx) })
	}
}
