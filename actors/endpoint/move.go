package endpoint

import (
	"cmp"
	"slices"
	"time"

	"dormouse/actors/campaign"
	"dormouse/actors/changelog"
	"dormouse/actors/dropped"
	"dormouse/actors/history"
	"dormouse/actors/operations"
	"dormouse/codec/ids"
	"dormouse/codec/model"
	"dormouse/codec/wire"
	"dormouse/internal/domain/records"
)

// Move is the event that transfers a device and its data to another tenant. The old tenant's secrets are redacted.
//
// Pending operations, firmware updates and payload decoding are cancelled. The device also loses its desired state,
// groups, external IDs and message log.
type Move struct {
	Tenant string // "" is the management tenant
	Reply  func(error)
	// Also, if not nil, adds writes to the same batch, using the new tenant's recorder. If it
	// fails, the device is not moved.
	Also func(now time.Time, r *history.Recorder, b *wire.Batch) error
}

func (ev *Move) handle(e *Endpoint, now time.Time, fx *Effects) {
	e.wrote = false // the event is exclusive, so all earlier writes are committed
	replyError(ev.Reply, e.move(now, ev, fx), fx)
}
func (ev *Move) refuse(err error) { ev.Reply(err) }

// whyMoved is the failure reason given for operations that are cancelled because their device moves to another tenant.
const whyMoved = "the device was moved to another tenant"

// move transfers the device to the tenant ev.Tenant. If it returns an error, the device is unchanged.
func (e *Endpoint) move(now time.Time, ev *Move, fx *Effects) error {
	from, err := e.tenant()
	switch {
	case err != nil:
		return err
	case !e.known && !e.at.Secured:
		return ErrNotFound
	case from == ev.Tenant:
		return nil
	case !e.known:
		e.conn().ForbidResumption(fx)
		var cutoff wire.Batch
		err = moveCutoff(e, now, from, ev.Tenant, &cutoff)
		if err == nil {
			err = e.moveCredentials(now, from, ev.Tenant, fx)
		}
		if err == nil {
			fx.Batch.Append(&cutoff)
			e.restartDiary(now, fx)
		}
		return err
	case !e.readQueue():
		return ErrBusy
	}
	if err := checkEndDevicesMoved(e, ev.Tenant); err != nil {
		return err
	}
	m := &moving{now: now, from: from, to: ev.Tenant, oldModel: e.shard.Env.ModelOf(from)}
	m.operations, err = e.allOperations()
	if err != nil {
		return err
	}
	m.said, err = e.provisioned()
	if err != nil {
		return err
	}
	recorder, err := e.writeAlso(now, m.to, history.Mark{}, ev.Also, &m.batch)
	if err == nil {
		err = e.dropRecords(records.Move, &m.batch) // the hooks can still read these records, and can write new ones
	}
	if err == nil {
		err = runSteps(e, records.Move, leavingSteps, m, fx)
	}
	if err != nil {
		e.shard.Decoding().Forget()
		return err
	}
	m.said = e.redactMovedSettings(m.said, fx)
	m.leaving = e.subject(now)
	e.logObject(m.leaving.In(m.to), changelog.Created, recorder, &fx.Batch) // must precede the device's alarms
	fx.Batch.Append(&m.batch)
	e.changeTenant(m, recorder)
	fx.Fail(runSteps(e, records.Move, arrivalSteps, m, fx))
	logObjectDeleted(m.leaving, e.reg(), &fx.Batch)
	e.forgetMessages(fx)
	e.observer().ReplanWithoutAlarms(now, fx)
	if !e.reg().history().IsEmpty() {
		e.armFor(now, now, fx) // update the observation alarms after they have been moved
	}
	return nil
}

// moving holds what the steps of a move share.
type moving struct {
	now        time.Time
	from, to   string
	oldModel   *model.Registry
	operations []ids.Operation
	said       *Provision         // may be nil
	batch      wire.Batch         // the writes of leavingSteps, which are discarded after an error
	leaving    *changelog.Subject // the device in the old tenant's change log; set after leavingSteps
}

// leavingSteps run while the device is in its old tenant. All steps of a move that can fail are among them, and write to
// moving.batch. No step before "keys" may change the endpoint, and no later one may fail.
var leavingSteps = []step[*moving]{
	{"erasures", func(e *Endpoint, m *moving, _ *Effects) error { return moveCutoff(e, m.now, m.from, m.to, &m.batch) }},
	{"operations", func(e *Endpoint, m *moving, _ *Effects) error {
		return e.blankStored(m.operations, m.oldModel, &m.batch)
	}},
	{"reports of dropped work", func(e *Endpoint, m *moving, _ *Effects) error { return noteLeaving(e, m.now, dropped.Moved, &m.batch) }},
	{"values for decoders", func(e *Endpoint, m *moving, fx *Effects) error { return e.dropDecoding(&m.batch, fx) }},
	{"keys", func(e *Endpoint, m *moving, fx *Effects) error { return e.moveCredentials(m.now, m.from, m.to, fx) }},
	{"campaigns", func(e *Endpoint, m *moving, fx *Effects) error {
		e.campaigns().LeaveTenant(m.now, campaign.Moved, fx)
		return nil
	}},
}

// arrivalSteps run when the device is in its new tenant.
var arrivalSteps = []step[*moving]{
	{"configurations", func(e *Endpoint, m *moving, fx *Effects) error {
		e.moveConfiguration(m.now, m.said, fx)
		return nil
	}},
	{"records by tenant", func(e *Endpoint, m *moving, fx *Effects) error {
		// Rewriting the index entries adds 50 bytes to the batch for each stored operation.
		for _, id := range m.operations {
			operations.Move(&fx.Batch, m.from, m.to, id)
		}
		e.owned(m.from, wire.ClassObject, uint64(e.id), false, fx)
		e.owned(m.to, wire.ClassObject, uint64(e.id), true, fx)
		return nil
	}},
	{"diaries", func(e *Endpoint, m *moving, fx *Effects) error {
		e.restartDiary(m.now, fx)
		return nil
	}},
	{"operations", func(e *Endpoint, m *moving, fx *Effects) error {
		e.endRequests(m.now, m.oldModel, m.leaving, fx)
		return nil
	}},
	{"profiles", func(e *Endpoint, m *moving, fx *Effects) error {
		e.profile().dropOnMove(m.now, fx)
		return nil
	}},
	{"sessions", func(e *Endpoint, m *moving, fx *Effects) error {
		if e.at.KeyPair != 0 {
			e.conn().Close(m.now, whyMoved, fx)
		} else {
			e.conn().ForbidResumption(fx)
		}
		return nil
	}},
	{"handshakes", func(e *Endpoint, _ *moving, fx *Effects) error {
		e.forgetProof(fx) // it names a CA of the old tenant
		return nil
	}},
	{"gateways", func(e *Endpoint, m *moving, fx *Effects) error {
		e.gateway().Moved(m.now, fx)
		return nil
	}},
}

// changeTenant makes the registration and the contact record those of the new tenant, whose recorder it receives.
func (e *Endpoint) changeTenant(m *moving, recorder *history.Recorder) {
	e.countInQuota(m.to)
	e.forgetTraffic()
	e.reg().Tenant = m.to
	e.saveRegistration = true
	if l := e.reg().learned; l != nil {
		l.replacement = nil // it names devices and groups of the old tenant
		l.skips = nil       // they name decoders of the old tenant
		l.isRecovering = false
	}
	// The measurements of the old tenant may follow the device.
	old, _ := history.ParseMark(e.at.Data) // a device without data has no mark
	recorder.TrackOrigins(cmp.Or(old.OwnFrom, old.Last+1))
	e.recording = recorder
	e.at.Data = nil
	e.recorded()
	e.recording = nil // the recorder caches records that are being rewritten
	e.adoptKeptAlarms(m.to, m.now.After)
}

// moveConfiguration removes what refers to the old tenant from the device's configuration, which may be nil.
func (e *Endpoint) moveConfiguration(now time.Time, said *Provision, fx *Effects) {
	if said == nil || said.Device.Path == "" && !said.Device.UsesKeyPair() {
		return
	}
	e.said = new(*said)
	e.said.Device.Path = "" // the path names a group of the old tenant
	e.said.Device.Moved = said.Device.UsesKeyPair()
	if e.said.Device.Moved { // end the device's session with the bootstrap server
		e.said.Serial = NewSerial(now, said.Serial, e.shard.Env.Random())
	}
	fx.Batch.Put(wire.ClassProvision, wire.EndpointKey(e.id), e.said.Append(nil))
}

// writeAlso returns a new recorder that writes the device's history in the given tenant. It first runs the optional
// callback, which can use the recorder to add writes to b.
func (e *Endpoint) writeAlso(
	now time.Time, tenant string, mark history.Mark, also func(time.Time, *history.Recorder, *wire.Batch) error, b *wire.Batch,
) (*history.Recorder, error) {
	r, err := e.shard.Data().Recorder(tenant, e.id.Object(), mark, b)
	if err == nil && also != nil {
		r.LogAs(e.subject(now).In(tenant))
		err = also(now, r, b)
	}
	return r, err
}

// detachOperation removes the data that belongs to the device's old tenant from an operation: the secrets, the user and
// the ID of the bulk operation. It reports whether the operation has changed.
func detachOperation(op *operations.Operation, oldModel *model.Registry) (changed bool) {
	const bulk = "bulkOperationId"
	if extra := storedFragments(op.Extra); extra.Get(bulk) != nil {
		op.Extra = string(extra.Without(bulk).Append(nil))
		changed = true
	}
	changed = blankOperation(op, oldModel) || changed
	return redactMovedOperation(op) || changed
}

// endRequests fails the unfinished operations of a device that moves to another tenant, and drops its firmware job.
// Values that oldModel marks as secret are redacted from the operations. The parameter leaving identifies the device in
// the old tenant's change log.
func (e *Endpoint) endRequests(now time.Time, oldModel *model.Registry, leaving *changelog.Subject, fx *Effects) {
	update, aftermath := e.firmware().LeaveTenant(now, fx)
	for _, op := range slices.Clone(e.queue) {
		e.abandon(now, op)
		detachOperation(op, oldModel)
		why := whyMoved
		if op.ID == update && aftermath != "" {
			why += ". " + aftermath
		}
		// Log the failure in the old tenant, which is the one that waits for the result.
		e.endFor(leaving, now, op, operations.Failed, why, fx)
	}
}

func (e *Endpoint) moveCredentials(now time.Time, from, to string, fx *Effects) error {
	c, found, err := e.credentials()
	if err != nil || !found {
		return err
	}
	c.Tenant = to
	if c.Mode != "" { // a handshake in progress was verified against the old tenant's CAs
		c.Serial = nextSerial(now, c.Serial)
		if c.Former != nil {
			c.Former = &FormerCredentials{Identity: c.Former.Identity, Key: c.Former.Key, Serial: c.Serial}
			c.Serial++
		}
	}
	e.putCredentials(&c, fx)
	e.owned(from, wire.ClassCredentials, uint64(e.id), false, fx)
	e.owned(to, wire.ClassCredentials, uint64(e.id), true, fx)
	return nil
}
