package endpoint

import (
	"errors"
	"slices"
	"time"

	"dormouse/actors/changelog"
	"dormouse/actors/desired"
	"dormouse/actors/gateway/gatewaywork"
	"dormouse/actors/history"
	"dormouse/actors/lifecycle"
	"dormouse/codec/lwm2m"
	"dormouse/codec/wire"
	"dormouse/internal/domain/attributes"
)

// ErrUnverifiedKey is returned if a device from a backup has a key about which the operator has not decided.
var ErrUnverifiedKey = errors.New("endpoint: a key may have been replaced after the backup")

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
	e.takeKeys(now, d, fx)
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

// takeRecords gives a device that has just been created what it had in the backup, except for its keys.
func (e *Endpoint) takeRecords(now time.Time, d *Returning, isSuspended bool, fx *Effects) {
	r := *d.registration
	r.Registered = false
	r.Count = e.reg().Count
	r.learned = new(*r.learn())
	r.learned.units = nil // they belong to the last values
	r.learned.isRecovering = true
	r.Observations = slices.Clone(r.Observations)
	for i := range r.Observations {
		r.Observations[i].Token = e.randomToken()
		r.Observations[i].Pending = true
	}
	*e.reg() = r
	e.saveRegistration = true
	e.at.Suspended = isSuspended
	erasure := e.takeCutoff(d, fx)
	erasedUntil := erasure.cutoff.Until
	e.at.Located = d.contact.Located && erasedUntil.IsZero()
	if d.contact.Located && !e.at.Located { // the device has reported this position at an unknown time
		fragments := storedFragments(r.Settings.Fragments).Without(attributes.PositionFragment)
		e.reg().Settings.Fragments = string(fragments.Append(nil))
	}
	e.takeAlarms(now, d, &erasure, fx)
	for _, record := range d.lifecycle {
		event, err := lifecycle.Parse(record)
		if err == nil && !event.At.Before(erasedUntil) { // no reader shows a malformed event
			event.Put(e.id, &fx.Batch)
		}
	}
	if d.profile != nil {
		k, err := desired.Parse(d.profile.Append(nil)) // makes a copy
		fx.Fail(err)
		k.Repair = 0 // that operation does not return
		e.profile().bind(now, k, e.shard.lastOperation, fx)
		k.Recheck(lwm2m.NewPath())
		e.at.Desired = d.contact.Desired
	}
}

// takeAlarms opens the alarms from the backup again, together with the state from which the server knows when to clear them.
func (e *Endpoint) takeAlarms(now time.Time, d *Returning, erasure *ErasurePlan, fx *Effects) {
	e.forgetOpenAlarms(fx)
	e.adoptKeptAlarms(e.reg().Tenant, now.After)
	e.at.Missing = d.contact.Missing
	if len(d.ruleState) > 0 && (erasure.cutoff.Until.IsZero() || len(erasure.alarms) > 0) {
		fx.Batch.Put(wire.ClassRuleState, wire.EndpointKey(e.id), d.ruleState)
		e.at.Rules = true
		e.at.RulesSilence = d.contact.RulesSilence
	}
	if len(erasure.alarms) == 0 {
		return
	}
	r, err := e.openRecorder(fx)
	if err != nil {
		fx.Fail(err)
		return
	}
	r.LogAs(nil) // see announceRecoveredAlarms
	for _, a := range erasure.alarms {
		_, err = r.RecoverReport(history.Report{Key: a.First, Alarm: a}, &fx.Batch)
		fx.Fail(err)
	}
	e.recorded()
	e.recording = nil // it may know an earlier cut-off
}

// takeKeys stores the configuration and the credentials of a returning device. A key keeps the time of its last change,
// with which a later recovery compares it.
func (e *Endpoint) takeKeys(now time.Time, d *Returning, fx *Effects) {
	if d.configuration != nil {
		d.configuration.Serial = NewSerial(now, d.configuration.Serial, e.shard.Env.Random())
		e.storeProvision(d.configuration, fx)
	}
	if d.credentials.Exist() {
		d.credentials.Tenant = e.reg().Tenant
		d.credentials.Serial = nextSerial(now, d.credentials.Serial)
		e.installCredentials(now, &d.credentials, fx)
	}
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
