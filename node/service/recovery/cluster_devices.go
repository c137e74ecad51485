package recovery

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
	"dormouse/node/core/present"
	"dormouse/node/service/inventory"
)

// recoveringFragment marks a group that may still lack members, and an unfinished device that is no LwM2M device (see
// endpoint.Registration.IsRecovering).
const recoveringFragment = "dormouse_Recovering"

// returningDevice is one device of a Request.
type returningDevice struct {
	*Device
	*Outcome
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
	*d.Outcome = Outcome{ID: d.id, Name: d.Name, Status: Blocked, Notes: []string{reason}}
}

// recoverer carries out one Request.
type recoverer struct {
	*Service
	request *Request
	result  Result
	devices []*returningDevice
	byID    map[ids.Object]*returningDevice

	rejoining map[ids.Object]string // the names of the objects in request.Members that must join their group
}

// Recover is PlanRecovery for a caller in the same process. The request needs consent to its effects.
func (s *Service) Recover(ctx context.Context, request *Request) (Result, error) {
	plan, apply, err := s.PlanRecovery(ctx, request)
	err = cmp.Or(err, request.Consent.Require(plan.Effects...))
	if err != nil {
		return Result{}, err
	}
	return apply(request.Consent)
}

// PlanRecovery plans to bring devices back from a backup, with their groups, relations and external IDs. They stay unfinished
// until their history has been recovered, and a repeated request completes only such devices. A dry run has an empty plan.
func (s *Service) PlanRecovery(ctx context.Context, request *Request) (api.Plan, func(api.Consent) (Result, error), error) {
	r := &recoverer{Service: s, request: request, byID: map[ids.Object]*returningDevice{}}
	r.result.IsOtherTenant = request.IsOtherTenant
	err := r.decode()
	if err == nil {
		err = r.plan(ctx)
	}
	if err == nil && len(request.FindPartners) > 0 {
		r.result.Partners, err = s.findPartners(ctx, request.FindPartners)
	}
	if err != nil || request.DryRun {
		return api.Plan{}, func(api.Consent) (Result, error) { return r.result, nil }, err
	}
	var summary Summary
	summary.Include(&r.result)
	plan := api.Plan{Targets: r.targets(), Effects: summary.Effects(request.WithoutUnverifiedKeys, request.FillsExisting)}
	return plan, func(consent api.Consent) (Result, error) {
		request.Consent = consent
		err := r.inheritPasts(ctx)
		if err == nil {
			err = r.createDevices(ctx)
		}
		if err == nil {
			err = r.connectDevices(ctx)
		}
		return r.result, err
	}, nil
}

// targets returns the devices and groups that the request creates, completes or fills, and the members that rejoin a group.
func (r *recoverer) targets() (targets []platform.Target) {
	for _, o := range r.result.Devices {
		if o.Status.IsRecovered() || o.Status == Exists && r.request.FillsExisting {
			targets = append(targets, api.DeviceTarget(o.ID, o.Name))
		}
	}
	for _, g := range r.result.Groups {
		targets = append(targets, platform.Target{Kind: "group", ID: g.ID.String(), Name: g.Name})
	}
	for _, id := range slices.Sorted(maps.Keys(r.rejoining)) {
		targets = append(targets, platform.Target{Kind: "member", ID: id.String(), Name: r.rejoining[id]})
	}
	return targets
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
func (s *Service) parseSavedObject(id ids.Object, record []byte, fragment string) (platform.ManagedObject, error) {
	m, tenant, err := present.Object(id, record)
	if err == nil && tenant != s.tenant {
		err = endpoint.ErrForeignDevice
	}
	if err != nil || id == 0 || !m.Has(fragment) {
		return m, refuseRecords(id, err)
	}
	return m, nil
}

func (r *recoverer) decode() (err error) {
	r.result.Devices = make([]Outcome, len(r.request.Devices))
	for i := range r.request.Devices {
		saved := &r.request.Devices[i]
		d := &returningDevice{Device: saved, Outcome: &r.result.Devices[i], id: saved.ID}
		d.Outcome.ID = d.id
		isInvalid := func(l Link) bool { return l.Relation > platform.AdditionParents }
		if r.byID[d.id] != nil || slices.ContainsFunc(saved.Links, isInvalid) {
			return refuseRecords(d.id, nil)
		}
		r.devices = append(r.devices, d)
		r.byID[d.id] = d
		if saved.Records == nil {
			d.object, err = r.parseSavedObject(d.id, saved.Object, DeviceFragment)
			if err != nil {
				return err
			}
			d.Name = cmp.Or(d.object.Name, d.id.String())
			continue
		}
		d.records, err = saved.Records.Decode(r.env, d.id.Endpoint(), r.tenant)
		if err != nil {
			return refuseRecords(d.id, err)
		}
		d.Name = d.records.Name()
	}
	return nil
}

// RecoveryStatus returns what a recovery would do with an ID. It does not look for obstacles to a device's return.
func (s *Service) RecoveryStatus(id ids.Object) (Status, error) {
	return statusOf(s.read(), id)
}

func statusOf(v inventory.Reader, id ids.Object) (Status, error) {
	tenant, found, err := v.OfAllTenants().TenantOf(id)
	switch {
	case err != nil || !found:
		return Returns, err
	case !v.Sees(tenant):
		return OtherTenant, nil
	}
	r, isEndpoint, err := v.Device(id.Endpoint())
	var m platform.ManagedObject
	if err == nil && !isEndpoint {
		m, _, err = v.Object(id)
	}
	if isEndpoint && r.Record.IsRecovering() || m.Has(recoveringFragment) {
		return Unfinished, err
	}
	return Exists, err
}

// plan fills the result with what the request would do.
func (r *recoverer) plan(ctx context.Context) error {
	v := r.read()
	choice := endpoint.RestoreUnverified // the request is rejected if that is not confirmed
	if r.request.WithoutUnverifiedKeys {
		choice = endpoint.WithholdUnverified
	}
	err := listing.ReadAll(ctx, v.State, r.devices, func(d *returningDevice) error { return r.planDevice(v, d, choice) })
	for _, d := range r.devices {
		if err == nil && d.gateway() != 0 && d.Status == Returns {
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

func (r *recoverer) planDevice(v inventory.Reader, d *returningDevice, choice endpoint.UnverifiedKeys) (err error) {
	d.Status, err = statusOf(v, d.id)
	if err != nil || !d.Status.IsRecovered() || d.records == nil {
		return err
	}
	keys, err := d.records.PlanKeys(v.State, v.Env.Shards.OfObject(d.id), choice)
	if err == nil {
		err = planReplacements(v, d, &keys)
	}
	if err != nil || d.Status == Unfinished {
		return err
	}
	c, hasCredentials, err := v.OfAllTenants().Credentials(d.id.Endpoint())
	switch {
	case err != nil:
	case hasCredentials && !v.Sees(c.Tenant):
		d.Status = OtherTenant
	case hasCredentials:
		d.block("The endpoint name has new credentials. Remove them to recover the device.")
	case r.o.Credentials.IsIdentityTaken(d.records):
		d.block("Another device has its PSK identity or its public key.")
	case !keys.IsPossible:
		d.block("It has an unverified key pair or key for another server, and cannot return without that key.")
	default:
		d.HasEndedKey = keys.Server == keyring.KeyEnded || keys.Bootstrap == keyring.KeyEnded
		d.HasUnverifiedKey = keys.HasUnverified()
		d.LacksKey = keys.WithholdsKey()
		d.IsSuspended = d.replacements.isSuspended
		d.ClosesBootstrap = !v.Env.Settings().PlainBootstrapAlways && d.records.ClosesPlainBootstrap(time.Now(), &keys)
		var erasure endpoint.ErasurePlan
		erasure, err = d.records.PlanErasure(v.State, v.Env.Shards.OfObject(d.id))
		d.WithheldAlarms = erasure.WithheldAlarms
	}
	return err
}

func (r *recoverer) planEndDevice(v inventory.Reader, d *returningDevice) error {
	status, err := statusOf(v, d.gateway())
	g := r.byID[d.gateway()]
	if g != nil {
		status = g.Status
	}
	switch {
	case status == OtherTenant:
		*d.Outcome = Outcome{ID: d.id, Name: d.Name, Status: status}
	case status == Blocked, status == Returns && g == nil:
		d.block("An end device cannot exist without its gateway. Recover the gateway.")
	}
	return err
}

// createDevices creates each device that returns. A gateway and its end devices are created together.
func (r *recoverer) createDevices(ctx context.Context) error {
	families := map[ids.Object][]*returningDevice{}
	for _, d := range r.devices {
		if d.Status == Returns {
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
	case err != nil, status == Unfinished:
	case status != Returns: // another request has added the device meanwhile
		*d.Outcome = Outcome{ID: d.id, Name: d.Name, Status: status}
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
		_, err := r.inventory().EnsureObject(ctx, head, changeThatCreates(family[0].object))
		return err
	}
	a := recoverArgs{ID: head}
	switch {
	case r.request.WithoutUnverifiedKeys:
		a.Unverified = endpoint.WithholdUnverified
	case r.request.Consent.Covers(ConfirmUnverifiedKeys):
		a.Unverified = endpoint.RestoreUnverified
	}
	for _, d := range family {
		a.Devices = append(a.Devices, Device{ID: d.id, Records: d.Records})
	}
	return recoverDevice.Do(ctx, r.Service, a)
}

// changeThatCreates returns the change that gives a new managed object the content of m, and marks it as unfinished.
func changeThatCreates(m platform.ManagedObject) platform.ObjectChange {
	return platform.ObjectChange{Type: &m.Type, Name: &m.Name, Owner: &m.Owner, Fragments: m.Fragments.With(recoveringFragment, []byte("{}"))}
}

// recoverArgs have a device, its end devices, or both. Arguments are never logged, so they may contain keys.
type recoverArgs struct {
	ID         ids.Object              `json:"id"`
	Devices    []Device                `json:"devices"`
	Unverified endpoint.UnverifiedKeys `json:"unverified,omitempty"`
}

func (a recoverArgs) Shard(env *nodeenv.Base) ids.Shard { return env.Shards.OfObject(a.ID) }

var recoverDevice = owner.NewVoid("recoverDevice", owner.Again, (*Service).recoverDevice)

func (s *Service) recoverDevice(ctx context.Context, at owner.Here, a *recoverArgs) error {
	ev := endpoint.Recover{Unverified: a.Unverified}
	for _, saved := range a.Devices {
		d, err := saved.Records.Decode(s.env, saved.ID.Endpoint(), s.tenant)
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
		return s.o.Credentials.In(s.tenant).Recover(ctx, at, ev)
	}
	return s.read().Tell(ctx, at, a.ID, func(reply func(error)) endpoint.Event {
		ev.Tenant = s.tenant
		ev.Reply = func(_ []string, err error) { reply(err) }
		return &ev
	})
}

type finishArgs struct {
	ID ids.Object `json:"id"`
}

func (a finishArgs) Shard(env *nodeenv.Base) ids.Shard { return env.Shards.OfObject(a.ID) }

var finishRecovery = owner.NewVoid("finishRecovery", owner.Again, (*Service).finishRecovery)

// FinishRecovery records that a recovered device has all its history, or a group all its members. Later recoveries then treat
// it like any other device or group.
func (s *Service) FinishRecovery(ctx context.Context, id ids.Object) error {
	return finishRecovery.Do(ctx, s, finishArgs{id})
}

func (s *Service) finishRecovery(ctx context.Context, at owner.Here, a *finishArgs) error {
	_, isOther, err := s.read().Object(a.ID)
	if err != nil {
		return err
	}
	if !isOther {
		return s.read().Tell(ctx, at, a.ID, func(reply func(error)) endpoint.Event { return &endpoint.FinishRecovery{Reply: reply} })
	}
	unmark := platform.ObjectChange{Fragments: platform.Fragments{{Name: recoveringFragment, Raw: []byte("null")}}}
	_, err = s.inventory().UpdateObject(ctx, a.ID, unmark)
	return err
}
