package gatewaywork

import (
	"time"

	"dormouse/actors/agenda"
)

// A gateway has at most one request in progress, which is either its own or an end device's. The end devices take turns,
// with one request in each turn. An end device whose last request got no response comes after all others.

// turns records which end device may send the next request.
type turns struct {
	places  []turn
	last    uint16  // the place that had the last turn
	holder  *Member // the end device that may send a request now, or nil
	wakeUps int     // counts the gateway's wake-ups

	interrupted *Member // an end device whose request the gateway has stopped
	unheard     *Member // an end device whose request was not even acknowledged, so the gateway itself may be gone
}

// turn is what turns remembers about one place.
type turn struct {
	resting bool // the end device sent nothing in its last turn, and has had no event since
	silent  bool // its last request got no response
}

func (t *turns) at(place uint16) *turn {
	if missing := int(place) + 1 - len(t.places); missing > 0 {
		t.places = append(t.places, make([]turn, missing)...)
	}
	return &t.places[place]
}

// WakeUp is called when a new wake-up of the gateway begins, and lets every end device have a turn again. Requests that
// got no response are repeated only if the gateway may have slept. Otherwise the end devices' own timers repeat them.
func (w Work) WakeUp() {
	if w.urgency() == agenda.Nothing {
		return
	}
	t := &w.memory().turns
	if w.host.Facts().MayHaveSlept {
		t.wakeUps++
	}
	for i := range t.places {
		t.places[i].resting = false
	}
}

// Next implements agenda.Work. It gives the end devices their turns until one of them sends a request.
func (w Work) Next(now time.Time, fx *agenda.Effects) bool {
	if w.urgency() == agenda.Nothing || w.isOutdated() || w.host.AwaitsRestart(now) {
		return false
	}
	return w.checkUnheard(now, fx) || w.offerTurns(now, false, fx) || w.offerTurns(now, true, fx)
}

// checkUnheard tests whether the gateway is still there, after the request of an end device was not acknowledged. It
// reports whether it has sent a request.
func (w Work) checkUnheard(now time.Time, fx *agenda.Effects) bool {
	t := &w.memory().turns
	m := t.unheard
	t.unheard = nil
	return m != nil && m.device.Status().Known && w.sendCheck(now, m, nil, fx)
}

// offerTurns goes once around the places, starting after the one that had the last turn. It gives a turn either to the
// silent end devices or to the others, and reports whether one of them has sent a request.
func (w Work) offerTurns(now time.Time, silent bool, fx *agenda.Effects) bool {
	t := &w.memory().turns
	first := int(t.last) + 1
	for i := range len(w.state().Due) {
		due := w.state().Due // a turn can shorten this list
		if fx.Failed != nil || len(due) == 0 {
			break
		}
		place := uint16((first + i) % len(due))
		if due[place] == 0 || *t.at(place) != (turn{silent: silent}) {
			continue
		}
		sent := w.giveTurn(now, w.member(w.entryAt(place)), fx)
		if sent {
			return true
		}
	}
	return false
}

// giveTurn lets an end device send its next request, and reports whether a request is in progress afterwards.
func (w Work) giveTurn(now time.Time, m *Member, fx *agenda.Effects) bool {
	t := &w.memory().turns
	t.holder = m
	t.last = m.place
	w.Visit(now, m, fx, func() { // the end device sends its request at the end of this event
		if m.wakeUp != t.wakeUps {
			m.wakeUp = t.wakeUps
			m.device.WakeUp()
		}
		if m.device.Status().Overdue {
			m.device.CheckSilence(now, fx)
		}
		if m.device.Status().Overdue { // a response would prove that the silence is not the gateway's
			w.sendCheck(now, m, nil, fx)
		}
	})
	sent := w.host.Facts().HasRequest
	t.holder = nil
	t.at(m.place).resting = !sent
	return sent
}

// IsAwaited reports whether somebody is waiting for the Read of /25, or for an end device that could use a turn.
func (w Work) IsAwaited() bool {
	if w.urgency() != agenda.Awaited {
		return false
	}
	for place, due := range w.state().Due {
		if agenda.Due(due) == agenda.Awaited && !w.memory().turns.at(uint16(place)).resting {
			return true
		}
	}
	return w.state().Unread
}

// RequestEnded passes the end of an end device's request from the gateway to that end device.
func (w Work) RequestEnded(now time.Time, m *Member, end agenda.End, fx *agenda.Effects) {
	t := &w.memory().turns
	t.at(m.place).silent = end.Lost()
	if end.Unheard() {
		t.unheard = m
	}
	w.Visit(now, m, fx, func() {
		if !end.Lost() && m.device.Status().Asleep {
			m.device.WakeUp()
		}
		m.device.EndRequest(now, end, fx)
	})
}

// RequestStopped is RequestEnded for a request that the server has stopped. If the gateway has stopped it, Commit later
// postpones the end device's operations. An end device that stops its own request does that itself.
func (w Work) RequestStopped(now time.Time, m *Member, end agenda.End) {
	mem := w.memory()
	if mem.visits == 0 {
		mem.turns.interrupted = m
	}
	mem.visits++
	m.device.AbandonRequest(now, end)
	mem.visits--
}
