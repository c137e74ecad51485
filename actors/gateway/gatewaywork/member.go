package gatewaywork

import (
	"slices"
	"time"

	"dormouse/actors/agenda"
	"dormouse/actors/gateway"
	"dormouse/codec/ids"
)

// Member is an end device that its gateway has loaded into memory.
type Member struct {
	device      EndDevice
	id          ids.Endpoint
	place       uint16
	uncommitted int // the number of its events whose commit is outstanding

	wakeUp       int       // the gateway's wake-up in which the end device last had a turn
	confirmed    time.Time // when the gateway last showed its Device ID; zero after a request or a reported change
	failedChecks int       // the number of consecutive checks that have not shown its Device ID
}

// Device returns the end device's endpoint.
func (m *Member) Device() EndDevice { return m.device }

// member returns the end device of an entry, and loads it if necessary. An end device without records is new.
func (w Work) member(entry gateway.Entry) *Member {
	mem := w.memory()
	if mem.members[entry.ID] == nil {
		mem.members[entry.ID] = &Member{device: w.load(entry.ID), id: entry.ID, place: entry.Place}
	}
	return mem.members[entry.ID]
}

func (w Work) load(id ids.Endpoint) EndDevice {
	device, err := w.host.LoadEndDevice(id, State{w.memory()})
	w.mustRead(err)
	return device
}

// Find returns an end device of this gateway, and loads it if necessary. It returns nil for any other ID.
func (w Work) Find(id ids.Endpoint) *Member {
	if m := w.loadedMembers()[id]; m != nil || !w.isGateway() {
		return m
	}
	device := w.load(id)
	if device.Status().Gateway != w.host.Records().Gateway {
		return nil
	}
	m := &Member{device: device, id: id, place: device.Membership().Place}
	w.memory().members[id] = m
	return m
}

func (w Work) loadedMembers() map[ids.Endpoint]*Member {
	if mem := w.existingMemory(); mem != nil {
		return mem.members
	}
	return nil
}

// EachLoaded calls f for each end device that is in memory, in no particular order.
func (w Work) EachLoaded(f func(EndDevice)) {
	for _, m := range w.loadedMembers() {
		f(m.device)
	}
}

// Visit runs change as an event of an end device, inside the gateway's current event. Afterwards, it notes whether the
// end device wants a turn. It does nothing if the gateway's event has already failed.
func (w Work) Visit(now time.Time, m *Member, fx *agenda.Effects, change func()) {
	if fx.Failed != nil {
		return
	}
	mem := w.memory()
	mem.visits++
	lastContact := m.device.Status().LastContact
	change()
	outcome := m.device.EndEvent(now, lastContact, fx)
	mem.visits--

	if outcome.Deleted {
		w.forget(m, fx)
		return
	}
	if outcome.Due != agenda.Nothing || w.urgency() != agenda.Nothing {
		mem.turns.at(m.place).resting = false
		changed := w.state().SetDue(m.place, byte(outcome.Due))
		if changed {
			w.saveState()
		}
	}
	mem.awaitCommit(m, outcome, fx)
}

// awaitCommit keeps an end device in memory until its event is committed, and then unloads it if it has nothing to do.
func (mem *memory) awaitCommit(m *Member, outcome Outcome, fx *agenda.Effects) {
	m.uncommitted++
	recorded := 0
	if outcome.Recorder != nil {
		recorded = outcome.Recorder.Written()
	}
	fx.Replies = append(fx.Replies, func(failed error) {
		m.uncommitted--
		if failed != nil {
			return // the gateway is dropped from memory, together with its end devices
		}
		if outcome.Recorder != nil {
			outcome.Recorder.Committed(recorded)
		}
		isIdle := m.uncommitted == 0 && outcome.Due == agenda.Nothing && !m.device.Status().HasRequest
		if isIdle && mem.members[m.id] == m {
			delete(mem.members, m.id)
			m.device.Unload()
		}
	})
}

// forget frees the place of an end device that has been deleted.
func (w Work) forget(m *Member, fx *agenda.Effects) {
	mem := w.memory()
	w.directory().Set(gateway.Entry{Place: m.place}, &fx.Batch)
	delete(mem.members, m.id)
	*mem.turns.at(m.place) = turn{}
	w.state().SetDue(m.place, 0)
	w.saveState()
	w.deleteRelation(m.id, fx)
}

// VisitAll visits every end device, including those that have left the gateway.
func (w Work) VisitAll(now time.Time, fx *agenda.Effects, change func(*Member)) {
	if !w.isGateway() {
		return
	}
	for _, entry := range w.directory().Entries() {
		m := w.member(entry)
		w.Visit(now, m, fx, func() { change(m) })
	}
}

// VisitDue visits the end devices that have a request to send.
func (w Work) VisitDue(now time.Time, fx *agenda.Effects, change func(*Member)) {
	if w.urgency() == agenda.Nothing {
		return
	}
	for place, due := range slices.Clone(w.state().Due) {
		if due != 0 {
			m := w.member(w.entryAt(uint16(place)))
			w.Visit(now, m, fx, func() { change(m) })
		}
	}
}
