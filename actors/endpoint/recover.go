package endpoint

import (
	"bytes"
	"errors"
	"slices"
	"time"

	"dormouse/actors/alarmrule"
	"dormouse/actors/changelog"
	"dormouse/actors/desired"
	"dormouse/actors/gateway/gatewaywork"
	"dormouse/actors/history"
	"dormouse/actors/lifecycle"
	"dormouse/codec/lwm2m"
	"dormouse/codec/wire"
	"dormouse/internal/domain/attributes"
	"dormouse/internal/domain/records"
)

// ErrUnverifiedKey is returned if a device from a backup has a key about which the operator has not decided.
var ErrUnverifiedKey = errors.New("a key may have been replaced after the backup")

// Recover is the event that brings a deleted device back from a backup, together with its end devices. One batch has them
// all, so that a gateway cannot create its end devices anew before they have returned. If the device exists, only the
// missing end devices return. An end device for which there is no room is left out.
//
// The caller must have reserved the device's identities.
type Recover struct {
	Tenant     string
	Device     *Returning // nil if only end devices return
	EndDevices []*Returning
	Unverified UnverifiedKeys
	NewKey     func() []byte // returns a random pre-shared key
	Until      time.Time     // as in SetCredentials
	Reply      func(before []string, err error)
}

func (ev *Recover) refuse(err error) { ev.Reply(nil, err) }

func (ev *Recover) handle(e *Endpoint, now time.Time, fx *Effects) {
	var err error
	switch {
	case ev.Device != nil:
		err = ev.recoverDevice(e, now, fx)
	case !e.known || !e.BelongsTo(ev.Tenant):
		err = ErrNotFound
	}
	if err == nil {
		ev.recoverEndDevices(e, now, fx)
	}
	replyIdentities(ev.Reply, nil, err, fx)
}

// recoverDevice changes nothing if it returns an error.
func (ev *Recover) recoverDevice(e *Endpoint, now time.Time, fx *Effects) error {
	d := new(*ev.Device) // the caller may repeat the event
	if d.configuration != nil {
		d.configuration = new(*d.configuration)
	}
	err := e.mayBe(now, d.Name(), ev.Tenant, ev.Until)
	if err != nil {
		return err
	}
	if e.known || e.at.Secured {
		return ErrAnnounced
	}
	err = e.room(ev.Tenant)
	if err != nil {
		return err
	}
	plan, err := d.PlanKeys(e.shard.state(), e.shard.ID, ev.Unverified)
	if err != nil {
		return err
	}
	if !plan.IsPossible {
		return ErrUnverifiedKey
	}
	deletion, err := e.deletion(ev.Tenant)
	if err != nil {
		return err
	}
	d.applyKeyPlan(now, &plan, ev.NewKey, &deletion)
	err = d.sealKeys(unsealed{}, e.shard.Env.Seal)
	if err != nil {
		return err
	}
	e.create(now, d.Name(), ev.Tenant, fx)
	if plan.WithholdsKey() {
		e.storeDeletion(&storedDeletion{deletion, ev.Tenant}, fx)
	}
	e.takeRecords(now, d, plan.IsSuspended, fx)
	return nil
}

func (ev *Recover) recoverEndDevices(g *Endpoint, now time.Time, fx *Effects) {
	for _, d := range ev.EndDevices {
		plan, err := d.PlanKeys(g.shard.state(), g.shard.ID, ev.Unverified)
		fx.Fail(err)
		g.gateway().Recover(now, d.registration.EndDevice().DeviceID, fx, func(device gatewaywork.EndDevice, place uint16) {
			e := endpointOf(device)
			e.takeRecords(now, d, plan.IsSuspended, fx)
			e.reg().learned.endDevice.place = place
		})
	}
}

// takeRecords gives a device that has just been created what it had in the backup, except for what has been erased.
func (e *Endpoint) takeRecords(now time.Time, d *Returning, isSuspended bool, fx *Effects) {
	erasure, err := d.PlanErasure(e.shard.state(), e.shard.ID)
	fx.Fail(err)
	x := &returning{d, now, &erasure}
	e.takeRegistration(x)
	e.at.Suspended = isSuspended
	fx.Fail(runSteps(e, records.Recover, recoverySteps, x, fx))
	e.copyRecords(x, &fx.Batch)
}

// returning holds what the steps of a recovery share.
type returning struct {
	*Returning
	now     time.Time
	erasure *ErasurePlan
}

// erasedUntil returns the time before which nothing may return, or the zero time.
func (x *returning) erasedUntil() time.Time { return x.erasure.cutoff.Until }

// recoverySteps bring back the records that generic code cannot copy. Each leaves out what an erasure removes from its records.
var recoverySteps = []step[*returning]{
	{"erasures", (*Endpoint).takeCutoff},
	{"open alarms", (*Endpoint).takeAlarms},
	{"alarm rules", (*Endpoint).takeRuleState},
	{"lifecycle events", (*Endpoint).takeLifecycle},
	{"profiles", (*Endpoint).takeProfile},
	{"configurations", (*Endpoint).takeConfiguration},
	{"keys", (*Endpoint).takeCredentials},
}

// copyRecords stores the records of each row that leaves its Copy to generic code. Such a record is opaque, so it stays
// away if an erasure concerns its row, and the device has been erased since the backup.
func (e *Endpoint) copyRecords(x *returning, b *wire.Batch) {
	for row := range e.shard.Env.Records.Generic(records.Recover, records.Copy) {
		fate := row.On[records.Erase].Fate
		if x.erasure.isErasedSince && fate != records.Keep && fate != records.Unrelated {
			continue
		}
		prefix := row.Prefix(wire.EndpointKey(e.id))
		for _, r := range x.others {
			if r.Class == row.Class && bytes.HasPrefix(r.Key, prefix) {
				b.Put(r.Class, r.Key, r.Value)
			}
		}
	}
}

func (e *Endpoint) takeRegistration(x *returning) {
	r := *x.registration
	r.Registered = false
	r.Count = e.reg().Count
	r.learned = new(*r.learn())
	r.learned.units = nil // they belong to the last values
	r.learned.isRecovering = true
	if x.erasure.isErasedSince {
		r.learned.heldAlarms = nil // they may have been raised, cleared and erased since
	}
	r.Observations = slices.Clone(r.Observations)
	for i := range r.Observations {
		r.Observations[i].Token = e.randomToken()
		r.Observations[i].Pending = true
	}
	e.at.Located = x.contact.Located
	if x.isPositionErased() {
		e.at.Located = false
		r.Settings.Fragments = string(storedFragments(r.Settings.Fragments).Without(attributes.PositionFragment).Append(nil))
	}
	*e.reg() = r
	e.saveRegistration = true
}

// isPositionErased reports whether the device itself has reported its position, and may have done so before the cut-off.
func (x *returning) isPositionErased() bool {
	if x.contact.Located { // a decoder has found the position at an unknown time
		return !x.erasedUntil().IsZero()
	}
	reported := x.contact.LastContact // see returningContact
	return !reported.IsZero() && reported.Before(x.erasedUntil())
}

// takeAlarms opens the alarms from the backup again.
func (e *Endpoint) takeAlarms(x *returning, fx *Effects) error {
	e.forgetOpenAlarms(fx)
	e.adoptKeptAlarms(e.reg().Tenant, x.now.After)
	e.at.Missing = x.contact.Missing
	if len(x.erasure.alarms) == 0 {
		return nil
	}
	r, err := e.openRecorder(fx)
	if err != nil {
		return err
	}
	r.LogAs(nil) // see announceRecoveredAlarms
	for _, a := range x.erasure.alarms {
		_, err = r.RecoverReport(history.Report{Key: a.First, Alarm: a}, &fx.Batch)
		fx.Fail(err)
	}
	e.recorded()
	e.recording = nil // it may know an earlier cut-off
	return nil
}

// takeRuleState stores the state from which the alarm rules know when to clear the device's alarms.
func (e *Endpoint) takeRuleState(x *returning, fx *Effects) error {
	record := x.ruleState
	isErased := !x.erasedUntil().IsZero()
	if len(record) == 0 || isErased && len(x.erasure.alarms) == 0 {
		return nil
	}
	if isErased {
		state, _ := alarmrule.ParseState(record) // after a damaged record, the rules start again
		state.EraseBefore(x.erasedUntil())
		if state.IsEmpty() {
			return nil
		}
		record = state.Append(nil)
	}
	fx.Batch.Put(wire.ClassRuleState, wire.EndpointKey(e.id), record)
	e.at.Rules = true
	e.at.RulesSilence = x.contact.RulesSilence
	return nil
}

func (e *Endpoint) takeLifecycle(x *returning, fx *Effects) error {
	for _, record := range x.lifecycle {
		event, err := lifecycle.Parse(record)
		if err == nil && !event.At.Before(x.erasedUntil()) { // no reader shows a malformed event
			event.Put(e.id, &fx.Batch)
		}
	}
	return nil
}

func (e *Endpoint) takeProfile(x *returning, fx *Effects) error {
	if x.profile == nil {
		return nil
	}
	k, err := desired.Parse(x.profile.Append(nil)) // makes a copy
	if err != nil {
		return err
	}
	k.Repair = 0 // that operation does not return
	if !x.erasedUntil().IsZero() {
		for i := range k.Settings {
			k.Settings[i].Seen = nil // these copies of last values have no times, and are read again anyway
		}
	}
	e.profile().bind(x.now, k, e.shard.lastOperation, fx)
	k.Recheck(lwm2m.NewPath())
	e.at.Desired = x.contact.Desired
	return nil
}

func (e *Endpoint) takeConfiguration(x *returning, fx *Effects) error {
	if x.configuration != nil && x.Gateway() == 0 {
		x.configuration.Serial = NewSerial(x.now, x.configuration.Serial, e.shard.Env.Random())
		e.storeProvision(x.configuration, fx)
	}
	return nil
}

// takeCredentials leaves a key the time of its last change, with which a later recovery compares it.
func (e *Endpoint) takeCredentials(x *returning, fx *Effects) error {
	if x.credentials.Exist() && x.Gateway() == 0 {
		x.credentials.Tenant = e.reg().Tenant
		x.credentials.Serial = nextSerial(x.now, x.credentials.Serial)
		e.installCredentials(x.now, &x.credentials, fx)
	}
	return nil
}

// IsRecovering reports whether the device has returned from a backup, but may still lack its groups, external IDs or history.
func (r *Registration) IsRecovering() bool { return r.learned != nil && r.learned.isRecovering }

// FinishRecovery is the event that ends the state which [Registration.IsRecovering] reports.
type FinishRecovery struct{ Reply func(error) }

func (ev *FinishRecovery) refuse(err error) { ev.Reply(err) }

func (ev *FinishRecovery) handle(e *Endpoint, now time.Time, fx *Effects) {
	if e.known && e.reg().IsRecovering() {
		e.reg().learned.isRecovering = false
		e.saveRegistration = true
		e.rules().KeepOnly(now, rulesInForce(e, now), fx) // a rule may have been deleted after the backup
		announceRecoveredAlarms(e, now, fx)
	}
	replyError(ev.Reply, nil, fx)
}

// announceRecoveredAlarms tells subscribers that the device's alarms are open again. That waits for the end of the recovery,
// because a subscription to a group receives nothing of a device that has not rejoined the group yet.
func announceRecoveredAlarms(e *Endpoint, now time.Time, fx *Effects) {
	if !e.wants(changelog.Alarms) || !e.hasAlarms() {
		return
	}
	r, err := e.recorder(now, fx)
	if err != nil {
		fx.Fail(err)
		return
	}
	fx.Fail(r.AnnounceOpenAlarms(&fx.Batch))
	e.recorded()
}
