package endpoint

import (
	"fmt"
	"time"

	"dormouse/actors/agenda"
	"dormouse/actors/changelog"
	"dormouse/actors/conn"
	"dormouse/actors/gateway/gatewaywork"
	"dormouse/actors/history"
	"dormouse/actors/operations"
	"dormouse/codec/exchange"
	"dormouse/codec/ids"
	"dormouse/codec/lwm2m"
	"dormouse/codec/wire"
	"dormouse/internal/domain/devicetype"
	"dormouse/internal/domain/provision"
)

// Endpoint is the state of one LwM2M client. One goroutine owns it.
type Endpoint struct {
	shard *Shard
	id    ids.Endpoint

	at    Contact
	whole *Registration // nil: not read yet; see reg

	template *template          // of its kind when it woke, nil for none; see common
	owners   *devicetype.Owners // a copy of the template's owners, until the registration is read; nil: not needed yet

	connection conn.State // see conn

	uploads *uploads         // nil unless a body is arriving in blocks
	client  *exchange.Client // nil until something is asked
	task    task             // what client is busy with, nil for nothing
	own     ownWork

	queue  []*operations.Operation // those that have not ended, oldest first; nil: not read yet
	script *script                 // the command of the oldest one; nil: not parsed
	tried  *[]ids.Operation        // acknowledged and not answered in this wake-up: younger ones go first
	asking *asking                 // a file that was asked for and has not come

	values map[lwm2m.Path]knownValue // stored resources and when they were said; nil: not read yet
	listed listing                   // zero once values are read

	recording *history.Recorder // nil: nothing was reported since it is in memory
	backlog   *backlog          // the oldest one that is being stored, nil for none

	proof   *Credentials    // as changed, or read by a handshake, since it is in memory; nil: what is stored counts
	deleted *storedDeletion // the record that the last deletion has written, which may not be committed yet
	said    *Provision      // likewise what its operator says of it; nothingSaid: it was deleted

	// The memory for at.Data of the usual size, which nearly every message replaces.
	dataBuffer [16]byte

	relisted uint8 // changes of the object list since it is in memory

	// These two fields last for one event.
	objectChange changelog.Action // what has happened to the managed object and is not logged yet; 0 for nothing
	noAlarms     bool             // the store was just found to have no open alarm of the device

	known                         bool // there is a record
	queued                        bool // queue is read
	retrying                      bool // a device that seems to sleep, and should not, is asked again
	silent                        bool // an idle request got no answer: others wait for the next message
	saveRegistration, saveContact bool
	skipConclude                  bool // the event under way is nothing of the device's: it sets nothing going
	wrote                         bool // something since it is in memory
	failed                        bool // the memory is ahead of the store: see Effects.Failed

	isSilentSinceHandshake, awaitsEndOfPause bool // see reconnected
}

// New is an endpoint that nothing is known of.
func New(s *Shard, id ids.Endpoint) *Endpoint {
	return &Endpoint{shard: s, id: id, whole: &Registration{Settings: Settings{Format: lwm2m.FormatNone}}}
}

// Load builds an endpoint from its contact. The registration is read when it
// is needed: an Update without parameters does not.
func Load(s *Shard, id ids.Endpoint, contact []byte) (e *Endpoint, err error) {
	e = new(Endpoint)
	if err := parseInto(e, s, id, contact); err != nil {
		return nil, err
	}
	return e, nil
}

// parseInto makes e, which is zero, the endpoint with the given contact record. It keeps no part of that record.
func parseInto(e *Endpoint, s *Shard, id ids.Endpoint, contact []byte) (err error) {
	e.shard, e.id = s, id
	if err := e.at.Parse(contact); err != nil {
		return fmt.Errorf("endpoint %016x: cannot decode the stored contact record: %w", uint64(id), err)
	}
	if e.known = !e.at.Bare; !e.known {
		e.whole = New(s, id).whole
	}
	err = e.conn().Load(e.at.Answers)
	if err != nil {
		return fmt.Errorf("endpoint %016x: cannot decode the stored responses: %w", uint64(id), err)
	}
	if s.Template != nil && e.known {
		e.template = s.templates.find(s.Template(id))
		if e.template != nil {
			e.listed.resources = e.template.resources
		}
	}
	e.at.Answers, e.at.Data = nil, copyInto(e.dataBuffer[:0], e.at.Data)
	return nil
}

// copyInto copies b into buffer, or into new memory if buffer is too small. The copy of nil is nil.
func copyInto(buffer, b []byte) []byte {
	if b == nil {
		return nil
	}
	return append(buffer, b...)
}

// LoadFrom reads the contact of an endpoint and builds it; one that has none
// is New.
func LoadFrom(s *Shard, id ids.Endpoint) (*Endpoint, error) {
	e := new(Endpoint)
	if err := LoadInto(e, s, id); err != nil {
		return nil, err
	}
	return e, nil
}

// LoadInto is LoadFrom for an Endpoint that is part of another structure. e must be zero.
func LoadInto(e *Endpoint, s *Shard, id ids.Endpoint) error {
	read := s.Contact
	if s.BorrowContact != nil {
		read = s.BorrowContact
	}
	contact, found, err := read(id)
	if err != nil {
		return fmt.Errorf("endpoint %016x: cannot read the stored contact record: %w", uint64(id), err)
	}
	if !found {
		*e = *New(s, id)
		return nil
	}
	return parseInto(e, s, id, contact)
}

// reg is the registration. Where it cannot be read the endpoint cannot go on:
// the event is aborted, and the next event tries again.
func (e *Endpoint) reg() *Registration {
	if e.whole == nil {
		e.readRegistration()
	}
	return e.whole
}

func (e *Endpoint) readRegistration() {
	var err error
	e.whole, err = e.shard.storedRegistration(e.id)
	if err != nil {
		agenda.Abort(fmt.Errorf("endpoint %016x: cannot read the stored registration: %w", uint64(e.id), err))
	}
	e.shard.Env.OpenSettings(e.id, e.whole)
	if e.owners != nil { // the mapping of the current message may be changing them
		e.whole.learn().owners, e.owners = e.owners, nil
	}
}

// storedRegistration reads the committed registration of an endpoint. It caches that of an observed device, because each
// notification needs it.
func (s *Shard) storedRegistration(id ids.Endpoint) (*Registration, error) {
	if s.Registrations != nil {
		raw, found := s.Registrations.BorrowRegistration(id)
		if found {
			return ParseRegistration(raw)
		}
	}
	raw, found, err := s.state().Get(s.ID, wire.ClassRegistration, wire.EndpointKey(id), nil)
	if err != nil {
		return nil, err
	}
	if !found {
		return nil, ErrRecord
	}
	r, err := ParseRegistration(raw)
	if err == nil && s.Registrations != nil && len(r.Observations) > 0 {
		s.Registrations.KeepRegistration(id, raw)
	}
	return r, err
}

// name is the endpoint's name for notices, "" where it was not read.
func (e *Endpoint) name() string {
	if e.whole == nil {
		return ""
	}
	return e.whole.Name
}

// Handle takes one event and adds what is to be done to fx.
func (e *Endpoint) Handle(now time.Time, ev Event, fx *Effects) {
	if e.at.Gateway != 0 { // only its gateway runs it
		ev.refuse(ErrNotFound)
		return
	}
	e.Transact(ev, fx, func() { e.apply(now, ev, fx) })
}

// apply runs an event and all that follows from it. It may stop halfway if fx has failed.
func (e *Endpoint) apply(now time.Time, ev Event, fx *Effects) {
	e.skipConclude, e.objectChange, e.noAlarms = false, 0, false
	e.shard.resuming = nil
	heard := e.at.LastContact
	e.shard.meter.begin(fx)
	ev.handle(e, now, fx)
	if fx.Failed != nil {
		return
	}
	if e.skipConclude {
		e.bookTraffic(now, false, fx)
		if len(fx.Traced) > 0 {
			e.tellTracer(now, fx)
		}
		fx.Wake = e.wake()
		return
	}
	e.conclude(now, heard, fx)
	if fx.Failed != nil {
		return
	}
	if e.recording != nil {
		fx.IncludeRecords(e.recording)
	}
	if len(fx.Traced) > 0 {
		e.tellTracer(now, fx)
	}
	e.wrote = e.wrote || fx.Batch.Len() > 0
	fx.Wake = e.wake()
}

// conclude ends an event: it starts the next request, and writes what has changed. heard is the last contact before the event.
func (e *Endpoint) conclude(now, heard time.Time, fx *Effects) {
	e.clearUnavailability(now, fx)
	followProtocols(e, now, heard, fx)
	noteServerRestart(e, now, heard, fx)
	e.observer().RenewQuiet(now, fx)
	e.summarize()
	e.keyDelivery().follow(now, fx)
	if e.at.Campaigns {
		e.campaigns().Follow(now, fx)
	}
	e.failExpired(now, fx)
	e.startNextRequest(now, fx)
	e.noteRequestsInPause(now)
	for _, w := range e.agenda() {
		w.Commit(now, fx)
	}
	e.rearm(now, fx)
	e.save(now, fx)
}

// Wake is Effects.Wake as the endpoint stands.
func (e *Endpoint) Wake() time.Time { return e.wake() }

// LastHeard is the time of the device's last message, zero for none.
func (e *Endpoint) LastHeard() time.Time { return e.at.LastContact }

// RegisteredAt returns the time of the device's last Register, or the zero time if it has never registered. It may read
// the registration record, so it must be called inside Transact.
func (e *Endpoint) RegisteredAt() time.Time { return e.reg().Since }

// Timer is the key of its durable timer, as Deadline has it; 0 for none.
func (e *Endpoint) Timer() int64 { return e.at.Timer }

// Busy reports state that lives in memory alone and is worth keeping: the
// endpoint must not be passivated.
func (e *Endpoint) Busy() bool {
	return e.task != nil || e.awaitsEndOfPause || e.rests().any() || e.backlog != nil || e.isGateway() && hasBusyEndDevice(e)
}

// Waiting reports a body that comes in blocks and is not whole. It is kept as
// long as there is room: a device that finds it gone (4.08) begins anew.
func (e *Endpoint) Waiting() bool { return e.uploads != nil }

// Left says that the endpoint has left the memory: what it held of the shard's
// bounds is free.
func (e *Endpoint) Left() {
	e.dropUploads()
	for e.backlog != nil {
		e.dropBacklog()
	}
	e.gateway().EachLoaded(func(d gatewaywork.EndDevice) { endpointOf(d).Left() })
}

// RecycleParts lets other endpoints use the memory of e's session and recorder. All effects of e must have been carried
// out, and e must not be used afterwards.
func (e *Endpoint) RecycleParts() {
	e.connection.Recycle()
	if e.recording != nil {
		e.recording.Recycle()
	}
}

// Owns reports whether a message with that token may be for this endpoint.
func (e *Endpoint) Owns(token []byte) bool {
	awaited := e.firmware().AwaitsToken(token)
	return awaited || e.client != nil && e.client.Owns(token) ||
		e.known && (e.reg().Observations.ByToken(token) >= 0 || e.attempted(token) != nil || e.gateway().OwnerOfToken(token) != nil)
}

// save writes the records that changed.
func (e *Endpoint) save(now time.Time, fx *Effects) {
	if !e.known && !e.at.Secured {
		e.saveRegistration, e.saveContact = false, false
		return
	}
	e.conn().Flush()
	e.flushObjectChange(now, fx)
	e.bookTraffic(now, e.saveContact || e.saveRegistration, fx)
	b := e.id.Append(e.shard.scratch[:0])
	key := b[:len(b):len(b)]
	if e.saveRegistration {
		b = e.sealedRegistration().AppendAt(e.shard.Env.FormatLevel(), b)
		fx.Batch.Put(wire.ClassRegistration, key, b[len(key):])
	}
	if e.saveContact || e.saveRegistration {
		e.summarize()
		secret, putSecret := e.conn().PrepareWrite()
		b = e.conn().AppendResponses(e.at.Append(b[:len(key)]), now)
		fx.Batch.Put(wire.ClassContact, key, b[len(key):])
		if putSecret {
			fx.Batch.Put(wire.ClassSecret, key, secret)
		}
	}
	e.shard.scratch = b[:0]
	e.saveRegistration, e.saveContact = false, false
}

// wake is the earliest deadline that lives in memory.
func (e *Endpoint) wake() time.Time {
	var at time.Time
	add := func(t time.Time) {
		if !t.IsZero() && (at.IsZero() || t.Before(at)) {
			at = t
		}
	}
	if e.task != nil {
		add(e.client.Deadline())
		add(e.task.out().deadline)
		add(e.givesWay())
	}
	if e.uploads != nil {
		add(e.uploads.deadline())
	}
	if e.backlog != nil {
		add(e.backlog.wake)
	}
	if e.awaitsEndOfPause {
		add(e.reconnectPauseEnd())
	}
	return at
}

// tick looks at every deadline that lives in memory.
func (e *Endpoint) tick(now time.Time, fx *Effects) {
	e.expireUploads(now)
	if e.backlog != nil {
		e.storeNextPart(now, fx)
	}
	if e.task == nil {
		return
	}
	if !now.Before(e.task.out().deadline) {
		e.endRequest(now, agenda.End{Result: e.silence(errRequestTimeout)}, fx)
		return
	}
	out := e.client.Tick(now)
	if len(out.Send) > 0 && e.task.out().stale(now) {
		out = exchange.Out{Result: &exchange.Result{Outcome: exchange.NotAcknowledged}}
	}
	e.exchanged(now, out, e.at.Path, agenda.Delivery{}, fx)
}

// summarize copies into the contact what it repeats of the registration.
func (e *Endpoint) summarize() {
	r := e.whole
	if r == nil || !e.known {
		return
	}
	e.at.Registered, e.at.Count, e.at.Lifetime = r.Registered, r.Count, r.Lifetime
	e.at.Queue = r.Queue
	e.at.Window, e.at.HasWindow = r.window(e.defaults())
	e.at.Restore = e.observer().HasPending()
	e.at.Verbose = r.Settings.Log == provision.LogVerbose
}
