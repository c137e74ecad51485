package endpoint

import (
	"fmt"
	"slices"
	"time"

	"dormouse/actors/internal/agenda"
	"dormouse/actors/internal/effects"
	"dormouse/codec/ids"
	"dormouse/codec/link"
	"dormouse/internal/domain/gateway"
)

// Each end device of a gateway is an Endpoint with records of its own, in the gateway's shard. It has
// no cell and no connection. The gateway's endpoint loads it and runs it inside its own events, so the
// writes of both are one batch. Contact.AsGateway says that there are any, so other devices read nothing.

// GatewayRole says that a device is a gateway, and how much it wants to ask as one. The numbers are stored.
type GatewayRole uint8

// NoGateway is the role of most devices. That of a gateway is 1 more than its agenda.Due.
const NoGateway GatewayRole = 0

// gatewayWork connects the end devices to their gateway. Its own requests are theirs, in turns.
type gatewayWork struct{ adapter }

func (e *Endpoint) gateway() gatewayWork { return gatewayWork{adapter{e}} }

func (e *Endpoint) isGateway() bool { return e.at.AsGateway != NoGateway }

func (e gatewayWork) Due() agenda.Due { return agenda.Due(max(e.at.AsGateway, 1) - 1) }

// gatewayRun is what a gateway has read of its records, and its end devices that are in memory.
type gatewayRun struct {
	directory *gateway.Directory // nil: not read; single entries come from the store then
	state     *gateway.State     // nil: not read
	waiting   []gateway.Message  // read with state
	changed   bool               // state is to be written
	reported  time.Time          // a reading that was asked for before may be older than the last change

	members map[ids.Endpoint]*member
	turns
}

// member is an end device in memory.
type member struct {
	*Endpoint
	place       uint16
	uncommitted int // events

	woke        int       // the wake-up of the gateway in which it last had a turn
	confirmed   time.Time // when the gateway last showed its Device ID, if it was asked nothing since
	unconfirmed int       // checks in a row that have not
}

func (e gatewayWork) run() *gatewayRun {
	if e.own.gateway == nil {
		e.own.gateway = &gatewayRun{members: map[ids.Endpoint]*member{}}
	}
	return e.own.gateway
}

// inMemory returns the end devices that are.
func (e gatewayWork) inMemory() map[ids.Endpoint]*member {
	if e.own.gateway == nil {
		return nil
	}
	return e.own.gateway.members
}

func (e gatewayWork) store() gateway.Records {
	return gateway.Records{Store: e.shard.state(), Shard: e.shard.ID, Gateway: e.id}
}

// mustRead aborts the event if a record cannot be read.
func (e gatewayWork) mustRead(err error) {
	if err != nil {
		effects.Abort(fmt.Errorf("endpoint %016x: cannot read the gateway's stored end devices: %w", uint64(e.id), err))
	}
}

func (e gatewayWork) directory() *gateway.Directory {
	run := e.run()
	if run.directory == nil {
		d, err := e.store().Directory()
		e.mustRead(err)
		run.directory = d
	}
	return run.directory
}

// readsSingly reports that an entry is to be read by itself. A gateway that stays awake reads all at once.
func (e gatewayWork) readsSingly() bool { return e.run().directory == nil && !e.wrote }

func (e gatewayWork) entryAt(place uint16) gateway.Entry {
	if !e.readsSingly() {
		return e.directory().At(place)
	}
	x, err := e.store().At(place)
	e.mustRead(err)
	return x
}

func (e gatewayWork) ownerOf(prefix string) (x gateway.Entry, known bool) {
	if !e.readsSingly() {
		return e.directory().Owner(prefix)
	}
	x, known, err := e.store().Owner(prefix)
	e.mustRead(err)
	return x, known
}

func (e gatewayWork) state() *gateway.State {
	run := e.run()
	if run.state == nil {
		s, err := e.store().State()
		if err == nil && s.Unread {
			run.waiting, err = e.store().Waiting()
		}
		e.mustRead(err)
		run.state = &s
	}
	return run.state
}

// isOutdated reports that nothing is believed of a prefix.
func (e gatewayWork) isOutdated() bool { return e.Due() != agenda.Nothing && e.state().Outdated }

// stateChanged has the state written, and brings the contact into line with it.
func (e gatewayWork) stateChanged() {
	s := e.state()
	due := agenda.Awaited.If(s.Unread)
	if len(s.Due) > 0 {
		due = max(due, agenda.Due(slices.Max(s.Due)))
	}
	e.run().changed, e.at.AsGateway, e.saveContact = true, GatewayRole(due)+1, true
}

func (e gatewayWork) Commit(now time.Time, fx *Effects) {
	run := e.own.gateway
	if run == nil {
		return
	}
	if m := run.interrupted; m != nil {
		if run.interrupted = nil; m.task == nil && m.known {
			e.visit(now, m, fx, func() { m.shelve(now, fx) })
		}
	}
	if run.changed {
		run.changed = false
		e.store().PutState(run.state, &fx.Batch)
	}
}

// member returns the end device of an entry. One that has no records yet is new.
func (e gatewayWork) member(x gateway.Entry) *member {
	run := e.run()
	if run.members[x.ID] == nil {
		d, err := LoadFrom(e.shard, x.ID)
		e.mustRead(err)
		run.members[x.ID] = &member{Endpoint: d, place: x.Place}
	}
	return run.members[x.ID]
}

// memberByID returns an end device of this gateway, nil for any other ID.
func (e gatewayWork) memberByID(id ids.Endpoint) *member {
	if m := e.inMemory()[id]; m != nil || !e.isGateway() {
		return m
	}
	d, err := LoadFrom(e.shard, id)
	if e.mustRead(err); d.at.Gateway != e.id {
		return nil
	}
	e.run().members[id] = &member{Endpoint: d, place: d.reg().EndDevice().place}
	return e.run().members[id]
}

// visit runs change as an event of an end device, inside one of the gateway.
func (e gatewayWork) visit(now time.Time, m *member, fx *Effects, change func()) {
	if fx.Failed != nil {
		return
	}
	heard := m.at.LastContact
	e.within(func() {
		if change(); fx.Failed == nil {
			m.storeBacklogs(now, fx)
			m.conclude(now, heard, fx)
		}
	})
	run := e.run()
	if !m.known {
		e.forget(m, fx)
		return
	}
	due := m.dueAtGateway()
	if due != agenda.Nothing || e.Due() != agenda.Nothing {
		if run.of(m.place).resting = false; e.state().SetDue(m.place, byte(due)) {
			e.stateChanged()
		}
	}
	m.wrote = true
	m.uncommitted++
	recorder, recorded := m.recording, 0
	if recorder != nil {
		recorded = recorder.Written()
	}
	fx.Replies = append(fx.Replies, func(failed error) {
		if m.uncommitted--; failed != nil {
			return // the gateway's memory is dropped
		}
		if recorder != nil {
			recorder.Committed(recorded)
		}
		if m.uncommitted == 0 && due == agenda.Nothing && m.task == nil && run.members[m.id] == m {
			delete(run.members, m.id)
			if note := e.shard.NoteTemplate; note != nil {
				note(m.id, m.Template())
			}
		}
	})
}

// within runs the code of an end device, which finds its gateway by carrier.
func (e gatewayWork) within(f func()) {
	h := &e.shard.handling
	outer := *h
	*h = handling{now: outer.now, datagram: outer.datagram, gateway: e.Endpoint}
	f()
	*h = outer
}

// forget frees the place of an end device that was deleted.
func (e gatewayWork) forget(m *member, fx *Effects) {
	e.directory().Set(gateway.Entry{Place: m.place}, &fx.Batch)
	delete(e.run().members, m.id)
	*e.run().of(m.place) = turn{}
	e.state().SetDue(m.place, 0)
	e.stateChanged()
	e.relate(m.id, nil, fx)
}

// visitAll visits each end device, also those that have left.
func (e gatewayWork) visitAll(now time.Time, fx *Effects, change func(gateway.Entry, *member)) {
	if !e.isGateway() {
		return
	}
	for _, x := range e.directory().Entries() {
		m := e.member(x)
		e.visit(now, m, fx, func() { change(x, m) })
	}
}

// visitDue visits the end devices that have something to ask.
func (e gatewayWork) visitDue(fx *Effects, change func(*member)) {
	if e.Due() == agenda.Nothing {
		return
	}
	for place, due := range slices.Clone(e.state().Due) {
		if due != 0 {
			m := e.member(e.entryAt(uint16(place)))
			e.visit(e.shard.handling.now, m, fx, func() { change(m) })
		}
	}
}

// showReach marks the end devices as asleep while their gateway is suspended or not registered.
func (e gatewayWork) showReach(now time.Time, fx *Effects) {
	e.visitAll(now, fx, func(_ gateway.Entry, m *member) {
		if away := e.at.Suspended || !e.reg().Registered; m.at.Registered && m.at.Asleep != away {
			m.at.Asleep, m.saveContact = away, true
		}
	})
}

// isBusy reports that an end device has state that lives in memory alone.
func (e gatewayWork) isBusy() bool {
	for _, m := range e.inMemory() {
		if m.Busy() {
			return true
		}
	}
	return false
}

// heardAfterSilence gives the end devices of a gateway that was missing their whole interval again.
func (e gatewayWork) heardAfterSilence(now time.Time) {
	usual := time.Duration(silentMinutes(e.at.Lifetime)) * time.Minute
	if e.at.Missing || usual > 0 && now.Sub(e.at.LastContact) > usual {
		e.state().Back = now
		e.stateChanged()
	}
}

func listsGateway(list *link.ObjectList) bool {
	return slices.ContainsFunc(list.Objects, func(o link.Object) bool { return o.Path.Object() == gateway.Object })
}
