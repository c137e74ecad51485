package fleet

import (
	"cmp"
	"context"
	"errors"
	"maps"
	"slices"
	"time"

	"dormouse/actors/endpoint"
	"dormouse/actors/keyring"
	"dormouse/actors/nodeenv"
	"dormouse/codec/ids"
	"dormouse/codec/platform"
	"dormouse/node/api"
	"dormouse/node/core/listing"
	"dormouse/node/core/owner"
	"dormouse/node/service/recovery"
)

// recoveringFragment marks a group that may still lack members, and an unfinished device that is no LwM2M device (see
// endpoint.Registration.IsRecovering).
const recoveringFragment = "dormouse_Recovering"

// returningDevice is one device of a recovery.Request.
type returningDevice struct {
	*recovery.Device
	*recovery.Outcome
	id      ids.Object
	records *endpoint.Returning // nil if it is no LwM2M device
	object  platform.ManagedObject

	replacements replacementPlan
}

func (d *returningDevice) gateway() ids.Object {
	if d.records == nil {
		return 0
	}
	return d.records.Gateway().Object()
}

func (d *returningDevice) block(reason string) {
	*d.Outcome = recovery.Outcome{ID: d.id, Name: d.Name, Status: recovery.Blocked, Notes: []string{reason}}
}

// recoverer carries out one recovery.Request.
type recoverer struct {
	*Fleet
	request *recovery.Request
	result  recovery.Result
	devices []*returningDevice
	byID    map[ids.Object]*returningDevice

	rejoining map[ids.Object]string // the names of the objects in request.Members that must join their group
}

// Recover brings devices back from a backup, with their groups, relations and external IDs. They stay unfinished until
// FinishRecovery is called, and repeating the call completes only such devices. The context must confirm the effects of
// the request.
func (f *Fleet) Recover(ctx context.Context, request *recovery.Request) (recovery.Result, error) {
	r := &recoverer{Fleet: f, request: request, byID: map[ids.Object]*returningDevice{}}
	r.result.IsOtherTenant = request.IsOtherTenant
	err := r.decode()
	if err == nil {
		err = r.plan(ctx)
	}
	if err == nil && len(request.FindPartners) > 0 {
		r.result.Partners, err = f.findPartners(ctx, request.FindPartners)
	}
	if err != nil || request.DryRun {
		return r.result, err
	}
	var summary recovery.Summary
	summary.Include(&r.result)
	err = api.RequireConfirmation(ctx, summary.Effects(request.WithoutUnverifiedKeys, request.FillsExisting)...)
	if err == nil {
		err = r.inheritPasts(ctx)
	}
	if err == nil {
		err = r.createDevices(ctx)
	}
	if err == nil {
		err = r.connectDevices(ctx)
	}
	return r.result, err
}

var errForeignBackup = api.Refuse(api.ErrUnprocessable, "The devices are from a backup of another cluster or tenant. "+
	"Only a cluster's own backups can be used to recover devices.")

// refuseRecords converts an error about the records in a request.
func refuseRecords(id ids.Object, err error) error {
	if errors.Is(err, endpoint.ErrForeignDevice) {
		return errForeignBackup
	}
	return api.Refuse(api.ErrUnprocessable, "The records of the managed object %s are malformed.", id)
}

// parseSavedObject decodes the record of a managed object that must have the given fragment.
func (f *Fleet) parseSavedObject(id ids.Object, record []byte, fragment string) (platform.ManagedObject, error) {
	m, tenant, err := parseObject(id, record)
	if err == nil && tenant != f.whose.tenant {
		err = endpoint.ErrForeignDevice
	}
	if err != nil || id == 0 || !m.Has(fragment) {
		return m, refuseRecords(id, err)
	}
	return m, nil
}

func (r *recoverer) decode() (err error) {
	r.result.Devices = make([]recovery.Outcome, len(r.request.Devices))
	for i := range r.request.Devices {
		saved := &r.request.Devices[i]
		d := &returningDevice{Device: saved, Outcome: &r.result.Devices[i], id: saved.ID}
		d.Outcome.ID = d.id
		isInvalid := func(l recovery.Link) bool { return l.Relation > platform.AdditionParents }
		if r.byID[d.id] != nil || slices.ContainsFunc(saved.Links, isInvalid) {
			return refuseRecords(d.id, nil)
		}
		r.devices = append(r.devices, d)
		r.byID[d.id] = d
		if saved.Records == nil {
			d.object, err = r.parseSavedObject(d.id, saved.Object, recovery.DeviceFragment)
			if err != nil {
				return err
			}
			d.Name = cmp.Or(d.object.Name, d.id.String())
			continue
		}
		d.records, err = saved.Records.Decode(r.env, d.id.Endpoint(), r.whose.tenant)
		if err != nil {
			return refuseRecords(d.id, err)
		}
		d.Name = d.records.Name()
	}
	return nil
}

// RecoveryStatus returns what a recovery would do with an ID. It does not look for obstacles to a device's return.
func (f *Fleet) RecoveryStatus(id ids.Object) (recovery.Status, error) {
	return f.request().recoveryStatus(id)
}

func (v view) recoveryStatus(id ids.Object) (recovery.Status, error) {
	tenant, found, err := v.everybodys().tenantOf(id)
	switch {
	case err != nil || !found:
		return recovery.Returns, err
	case !v.whose.has(tenant):
		return recovery.OtherTenant, nil
	}
	r, isEndpoint, err := v.records(id.Endpoint())
	var m platform.ManagedObject
	if err == nil && !isEndpoint {
		m, _, err = v.other(id)
	}
	if isEndpoint && r.Record.IsRecovering() || m.Has(recoveringFragment) {
		return recovery.Unfinished, err
	}
	return recovery.Exists, err
}

// plan fills the result with what the request would do.
func (r *recoverer) plan(ctx context.Context) error {
	v := r.Fleet.request()
	choice := endpoint.RestoreUnverified // the request is rejected if that is not confirmed
	if r.request.WithoutUnverifiedKeys {
		choice = endpoint.WithholdUnverified
	}
	err := listing.ReadAll(ctx, v.state, r.devices, func(d *returningDevice) error { return r.planDevice(v, d, choice) })
	for _, d := range r.devices {
		if err == nil && d.gateway() != 0 && d.Status == recovery.Returns {
			err = r.planEndDevice(v, d)
		}
	}
	if err != nil {
		return err
	}
	planned, err := r.recoverGroups(ctx, true)
	if err != nil {
		return err
	}
	return r.planMembers(ctx, planned)
}

func (r *recoverer) planDevice(v view, d *returningDevice, choice endpoint.UnverifiedKeys) (err error) {
	d.Status, err = v.recoveryStatus(d.id)
	if err != nil || !d.Status.IsRecovered() || d.records == nil {
		return err
	}
	keys, err := d.records.PlanKeys(v.state, v.env.Shards.OfObject(d.id), choice)
	if err == nil {
		err = v.planReplacements(d, &keys)
	}
	if err != nil || d.Status == recovery.Unfinished {
		return err
	}
	c, hasCredentials, err := v.everybodys().reader().Credentials(d.id.Endpoint())
	switch {
	case err != nil:
	case hasCredentials && !v.whose.has(c.Tenant):
		d.Status = recovery.OtherTenant
	case hasCredentials:
		d.block("The endpoint name has new credentials. Remove them to recover the device.")
	case r.credentials.IsIdentityTaken(d.records):
		d.block("Another device has its PSK identity or its public key.")
	case !keys.IsPossible:
		d.block("It has an unverified key pair or key for another server, and cannot return without that key.")
	default:
		d.HasEndedKey = keys.Server == keyring.KeyEnded || keys.Bootstrap == keyring.KeyEnded
		d.HasUnverifiedKey = keys.HasUnverified()
		d.LacksKey = keys.WithholdsKey()
		d.IsSuspended = d.replacements.isSuspended
		d.ClosesBootstrap = !v.env.Settings().PlainBootstrapAlways && d.records.ClosesPlainBootstrap(time.Now(), &keys)
		var erasure endpoint.ErasurePlan
		erasure, err = d.records.PlanErasure(v.state, v.env.Shards.OfObject(d.id))
		d.WithheldAlarms = erasure.WithheldAlarms
	}
	return err
}

func (r *recoverer) planEndDevice(v view, d *returningDevice) error {
	status, err := v.recoveryStatus(d.gateway())
	g := r.byID[d.gateway()]
	if g != nil {
		status = g.Status
	}
	switch {
	case status == recovery.OtherTenant:
		*d.Outcome = recovery.Outcome{ID: d.id, Name: d.Name, Status: status}
	case status == recovery.Blocked, status == recovery.Returns && g == nil:
		d.block("An end device cannot exist without its gateway. Recover the gateway.")
	}
	return err
}

// createDevices creates each device that returns. A gateway and its end devices are created together.
func (r *recoverer) createDevices(ctx context.Context) error {
	families := map[ids.Object][]*returningDevice{}
	for _, d := range r.devices {
		if d.Status == recovery.Returns {
			head := cmp.Or(d.gateway(), d.id)
			families[head] = append(families[head], d)
		}
	}
	return r.changeAll(ctx, slices.Sorted(maps.Keys(families)), func(head ids.Object) error {
		refusal := r.createFamily(ctx, head, families[head])
		if refusal != nil && !api.IsClientError(refusal) {
			return refusal
		}
		for _, d := range families[head] {
			err := r.confirmReturn(d, refusal)
			if err != nil {
				return err
			}
		}
		return nil
	})
}

// confirmReturn corrects the outcome of a device that has not returned as planned.
func (r *recoverer) confirmReturn(d *returningDevice, refusal error) error {
	status, err := r.RecoveryStatus(d.id)
	switch {
	case err != nil, status == recovery.Unfinished:
	case status != recovery.Returns: // another request has added the device meanwhile
		*d.Outcome = recovery.Outcome{ID: d.id, Name: d.Name, Status: status}
	case refusal != nil:
		_, reason := api.Describe(refusal)
		d.block(reason)
	default:
		d.block("The gateway or the tenant has reached its limit of devices.")
	}
	return err
}

func (r *recoverer) createFamily(ctx context.Context, head ids.Object, family []*returningDevice) error {
	if family[0].records == nil {
		_, err := makeObject.Call(ctx, r.Fleet, objectArgs{ID: head, Change: changeThatCreates(family[0].object)})
		return err
	}
	a := recoverArgs{ID: head}
	switch {
	case r.request.WithoutUnverifiedKeys:
		a.Unverified = endpoint.WithholdUnverified
	case api.IsConfirmed(ctx, recovery.ConfirmUnverifiedKeys):
		a.Unverified = endpoint.RestoreUnverified
	}
	for _, d := range family {
		a.Devices = append(a.Devices, recovery.Device{ID: d.id, Records: d.Records})
	}
	return recoverDevice.Do(ctx, r.Fleet, a)
}

// changeThatCreates returns the change that gives a new managed object the content of m, and marks it as unfinished.
func changeThatCreates(m platform.ManagedObject) platform.ObjectChange {
	return platform.ObjectChange{Type: &m.Type, Name: &m.Name, Owner: &m.Owner, Fragments: m.Fragments.With(recoveringFragment, []byte("{}"))}
}

// recoverArgs have a device, its end devices, or both. Arguments are never logged, so they may contain keys.
type recoverArgs struct {
	ID         ids.Object              `json:"id"`
	Devices    []recovery.Device       `json:"devices"`
	Unverified endpoint.UnverifiedKeys `json:"unverified,omitempty"`
}

func (a recoverArgs) Shard(env *nodeenv.Base) ids.Shard { return env.Shards.OfObject(a.ID) }

var recoverDevice = owner.NewVoid("recoverDevice", owner.Again, (*Fleet).recoverDevice)

func (f *Fleet) recoverDevice(ctx context.Context, at owner.Here, a *recoverArgs) error {
	ev := endpoint.Recover{Unverified: a.Unverified}
	for _, saved := range a.Devices {
		d, err := saved.Records.Decode(f.env, saved.ID.Endpoint(), f.whose.tenant)
		switch {
		case err != nil:
			return refuseRecords(saved.ID, err)
		case saved.ID == a.ID:
			ev.Device = d
		default:
			ev.EndDevices = append(ev.EndDevices, d)
		}
	}
	if ev.Device != nil {
		return f.credentials.In(f.whose.tenant).Recover(ctx, at, ev)
	}
	return f.tell(ctx, at, a.ID, func(reply func(error)) endpoint.Event {
		ev.Tenant = f.whose.tenant
		ev.Reply = func(_ []string, err error) { reply(err) }
		return &ev
	})
}

var finishRecovery = owner.NewVoid("finishRecovery", owner.Again, (*Fleet).finishRecovery)

// FinishRecovery records that a recovered device has all its history, or a group all its members. Later recoveries then treat
// it like any other device or group.
func (f *Fleet) FinishRecovery(ctx context.Context, id ids.Object) error {
	return finishRecovery.Do(ctx, f, objectArgs{ID: id})
}

func (f *Fleet) finishRecovery(ctx context.Context, at owner.Here, a *objectArgs) error {
	_, isOther, err := f.other(a.ID)
	if err != nil {
		return err
	}
	if !isOther {
		return f.tell(ctx, at, a.ID, func(reply func(error)) endpoint.Event { return &endpoint.FinishRecovery{Reply: reply} })
	}
	a.Change = platform.ObjectChange{Fragments: platform.Fragments{{Name: recoveringFragment, Raw: []byte("null")}}}
	_, err = f.updateObject(ctx, at, a)
	return err
}

// ParseExternalID decodes a record of wire.ClassExternal, for recovery.Source.
func ParseExternalID(record []byte) (platform.ExternalID, error) {
	n, err := ParseName(record)
	return n.ExternalID, err
}
