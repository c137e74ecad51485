package gatewaywork

import (
	"fmt"
	"slices"
	"time"

	"dormouse/actors/agenda"
	"dormouse/actors/gateway"
	"dormouse/codec/ids"
)

// State is what an endpoint keeps for this package while it is in memory. The zero value means that the device is no
// gateway, or that nothing has been read yet. An end device has a copy of its gateway's State, through which it finds
// the gateway. One pointer can serve both purposes, because an end device is never a gateway itself.
type State struct{ memory *memory }

// Gateway returns the host of the gateway that has loaded the end device with this State.
func (s State) Gateway() Host { return s.memory.host }

// memory holds what a gateway has read of its records, and those of its end devices that are loaded.
type memory struct {
	host Host

	directory    *gateway.Directory // nil if it has not been read; single entries then come from the store
	state        *gateway.State     // nil if it has not been read
	waiting      []gateway.Message  // is read together with state
	stateChanged bool               // state must be written at the end of the event
	lastChange   time.Time          // the response to a Read from before this time may not show the last change

	members map[ids.Endpoint]*Member
	visits  int // the number of nested events of end devices that are running
	turns   turns
}

// Work connects the end devices to their gateway. As a row of the agenda, it sends their requests. It is a small value
// that the endpoint makes for each use.
type Work struct {
	agenda.Idle
	host  Host
	saved *State
}

// New binds the work to an endpoint and to that endpoint's state.
func New(host Host, state *State) Work { return Work{host: host, saved: state} }

// Due implements agenda.Work.
func (w Work) Due(time.Time) agenda.Due { return w.urgency() }

// urgency reports how urgently the gateway wants to send a request, which does not depend on the time. It also covers
// the Read of /25, which DirectoryWork sends.
func (w Work) urgency() agenda.Due { return w.host.Role().Due }

// Commit implements agenda.Work. It postpones the operations of an end device whose request the gateway has stopped,
// and writes the gateway's state.
func (w Work) Commit(now time.Time, fx *agenda.Effects) {
	mem := w.existingMemory()
	if mem == nil {
		return
	}
	if m := mem.turns.interrupted; m != nil {
		mem.turns.interrupted = nil
		if status := m.device.Status(); status.Known && !status.HasRequest {
			w.Visit(now, m, fx, func() { m.device.PostponeOperations(now, fx) })
		}
	}
	if mem.stateChanged {
		mem.stateChanged = false
		w.host.Records().PutState(mem.state, &fx.Batch)
	}
}

func (w Work) isGateway() bool { return w.host.Role().IsGateway }

// memory returns the gateway's memory, which it creates on first use.
func (w Work) memory() *memory {
	if w.saved.memory == nil {
		w.saved.memory = &memory{host: w.host, members: map[ids.Endpoint]*Member{}}
	}
	return w.saved.memory
}

// existingMemory returns the gateway's memory, or nil if there is none yet. It also returns nil for an end device,
// whose State leads to the memory of another endpoint.
func (w Work) existingMemory() *memory {
	if mem := w.saved.memory; mem != nil && mem.host == w.host {
		return mem
	}
	return nil
}

// mustRead aborts the event if a record could not be read.
func (w Work) mustRead(err error) {
	if err != nil {
		id := uint64(w.host.Records().Gateway)
		agenda.Abort(fmt.Errorf("endpoint %016x: cannot read the gateway's stored end devices: %w", id, err))
	}
}

// directory returns the whole directory, which it reads on first use.
func (w Work) directory() *gateway.Directory {
	mem := w.memory()
	if mem.directory == nil {
		d, err := w.host.Records().Directory()
		w.mustRead(err)
		mem.directory = d
	}
	return mem.directory
}

// readsSingleEntries reports whether an entry of the directory is to be read by itself. That is cheaper for a gateway
// that wakes for one message. A gateway that stays in memory reads the whole directory once.
func (w Work) readsSingleEntries() bool {
	return w.memory().directory == nil && !w.host.Facts().HasWritten
}

// entryAt returns the directory's entry at a place.
func (w Work) entryAt(place uint16) gateway.Entry {
	if !w.readsSingleEntries() {
		return w.directory().At(place)
	}
	entry, err := w.host.Records().At(place)
	w.mustRead(err)
	return entry
}

// entryOfPrefix returns the entry of the end device that has a prefix. See gateway.Directory.Owner.
func (w Work) entryOfPrefix(prefix string) (entry gateway.Entry, known bool) {
	if !w.readsSingleEntries() {
		return w.directory().Owner(prefix)
	}
	entry, known, err := w.host.Records().Owner(prefix)
	w.mustRead(err)
	return entry, known
}

// state returns the gateway's stored state, which it reads on first use together with the waiting messages.
func (w Work) state() *gateway.State {
	mem := w.memory()
	if mem.state == nil {
		s, err := w.host.Records().State()
		if err == nil && s.Unread {
			mem.waiting, err = w.host.Records().Waiting()
		}
		w.mustRead(err)
		mem.state = &s
	}
	return mem.state
}

// saveState has the state written at the end of the event, and updates its summary in the contact record.
func (w Work) saveState() {
	s := w.state()
	due := agenda.Awaited.If(s.Unread)
	if len(s.Due) > 0 {
		due = max(due, agenda.Due(slices.Max(s.Due)))
	}
	w.memory().stateChanged = true
	w.host.SetDue(due)
}
