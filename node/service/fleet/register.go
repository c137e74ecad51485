package fleet

import (
	"context"
	"encoding/binary"
	"fmt"
	"time"

	"dormouse/actors/endpoint"
	"dormouse/actors/keyring"
	"dormouse/actors/nodeenv"
	"dormouse/codec/ids"
	"dormouse/codec/platform"
	"dormouse/codec/wire"
	"dormouse/internal/domain/provision"
	"dormouse/node/api"
	"dormouse/node/core/listing"
	"dormouse/node/core/owner"
	"dormouse/node/service/credentials"
)

// Call names a change of a registration: made again, after an answer that was lost, it
// does no harm.
type Call uint64

// NewCall is another one.
func (f *Fleet) NewCall() Call { return Call(endpoint.NewSerial(time.Now(), 0, f.env.Random())) }

// Register implements api.Devices.
func (f *Fleet) Register(ctx context.Context, d provision.Device, once api.IdempotencyKey, consent ...string) (ids.Object, error) {
	call := f.NewCall()
	if !once.IsZero() {
		call = callOf(once)
	}
	return f.registerAs(ctx, d, provision.Details{}, call, true, consent)
}

// callOf names what is done under a key. It is less than any NewCall: serials grow.
func callOf(once api.IdempotencyKey) Call {
	mix := binary.BigEndian.Uint64(once.Name[:]) ^ binary.BigEndian.Uint64(once.Body[:])
	return Call(mix>>4 | 1)
}

// RegisterAs is Register as one call, and also stores the device's attributes and position.
func (f *Fleet) RegisterAs(ctx context.Context, d provision.Device, details provision.Details, call Call, consent ...string) (ids.Object, error) {
	return f.registerAs(ctx, d, details, call, false, consent)
}

func (f *Fleet) registerAs(ctx context.Context, d provision.Device, details provision.Details, call Call, watch bool, consent api.Consent) (ids.Object, error) {
	f.prepareKeyPair(&d)
	result, err := registerDevice.Call(ctx, f, registerArgs{
		Endpoint: d.Endpoint, Record: d.AppendRecord(nil), Keys: d.AppendKeys(nil), Call: call, Watch: watch, HasUsedKey: d.HasUsedKey,
		Details: details, Consent: credentials.ConsentOf(consent),
	})
	if err == nil && !result.HasDetails && !details.IsEmpty() {
		err = f.MergeDetails(ctx, d.Endpoint, details)
	}
	return f.env.Key.Endpoint(d.Endpoint).Object(), credentials.AskForConsent(err)
}

// registerArgs have the device as it is stored, and its keys: nodes know each other,
// and arguments are never logged.
type registerArgs struct {
	Endpoint string `json:"endpoint"`
	Record   []byte `json:"record"`
	Keys     []byte `json:"keys"`
	Call     Call   `json:"call"`
	Watch    bool   `json:"watch,omitempty"` // its first messages are recorded: it is none of a file

	Unclaimed  bool `json:"unclaimed,omitempty"` // see RegisterUnclaimed
	HasUsedKey bool `json:"hasUsedKey,omitempty"`
	keyring.Consent

	Details provision.Details `json:"details,omitzero"`
}

type registerResult struct {
	// HasDetails is true if the details were stored with the configuration. It is false for a device that existed before,
	// whose details must be merged.
	HasDetails bool `json:"hasDetails,omitempty"`
}

func (a registerArgs) Shard(env *nodeenv.Base) ids.Shard {
	return env.Shards.Of(env.Key.Endpoint(a.Endpoint))
}

// The endpoint knows the call.
var registerDevice = owner.New("registerDevice", owner.Again, (*Fleet).registerDevice)

func (f *Fleet) registerDevice(ctx context.Context, at owner.Here, a *registerArgs) (result registerResult, err error) {
	d, err := provision.ParseRecord(a.Record)
	if err == nil {
		err = d.SetKeys(a.Keys)
	}
	if err != nil {
		return result, fmt.Errorf("cannot read a device configuration: %w", err)
	}
	d.HasUsedKey = a.HasUsedKey
	id := f.env.Key.Endpoint(a.Endpoint)
	former, isKnown, err := f.readFormerReferences(id)
	if err != nil {
		return result, err
	}
	announce := endpoint.Announce{Device: d, Serial: uint64(a.Call), Unclaimed: a.Unclaimed, Consent: a.Consent}
	if isKnown { // a device that has registered without being added keeps the settings that the configuration omits
		announce.Untouched = new(provision.Device).UntouchedFragments(&d, nil)
	}
	if !isKnown && !a.Details.IsEmpty() {
		announce.Fragments, err = f.fragmentsFor(provision.Details{}.Difference(a.Details))
		if err != nil {
			return result, err
		}
		result.HasDetails = true
	}
	err = f.credentials.In(f.whose.tenant).Announce(ctx, at, announce)
	if err != nil {
		return result, err
	}
	if a.Watch {
		f.startFirstRecording(at, id)
	}
	f.removeReferences(ctx, former)
	return result, nil
}

// ForeseesRejection reports whether the stored data suggests that adding a device would be rejected, because its name
// or one of its identities is taken, or because the tenant has no room. Only the attempt itself is certain.
func (f *Fleet) ForeseesRejection(d *provision.Device) (bool, error) {
	r, isKnown, err := f.everybodys().records(f.env.Key.Endpoint(d.Endpoint))
	isOwn := isKnown && f.whose.has(r.Record.Tenant)
	switch {
	case err != nil:
		return false, err
	case isKnown && !isOwn && !r.Record.Released:
		return true, nil
	case !isOwn && f.env.Quota != nil && !f.env.Quota(f.whose.tenant, false):
		return true, nil
	}
	return f.credentials.In(f.whose.tenant).IsTaken(d)
}

// provisioned is what an operator said of a device, as it is stored, and the device.
func (v view) provisioned(id ids.Object) (p endpoint.Provision, r records, found bool, err error) {
	return v.reader().Configuration(id)
}

// registration is what is shown: what the managed object has too is as that says.
func registration(p *endpoint.Provision, r *records) api.Registration {
	return api.Registration{
		ID: r.ID.Object(), Changed: p.Changed, Suspended: r.Contact.Suspended, Device: asObject(p.Device, r),
	}
}

func asObject(d provision.Device, r *records) provision.Device {
	kept, err := platform.ParseFragments([]byte(r.Record.Settings.Fragments))
	if err != nil {
		kept = nil // none are stored
	}
	return d.WithFragments(kept)
}

// requireProvisioned is provisioned for a device that an operator must have registered.
func (v view) requireProvisioned(id ids.Object) (endpoint.Provision, records, error) {
	return v.reader().RequireConfiguration(id)
}

// Registration implements api.Devices.
func (f *Fleet) Registration(_ context.Context, id ids.Object) (api.Registration, error) {
	v := f.request()
	p, r, err := v.requireProvisioned(id)
	if err == nil {
		p.Device.Path, err = v.newGroupLocator().currentPath(id, p.Device.Path)
	}
	if err != nil {
		return api.Registration{}, err
	}
	return registration(&p, &r), nil
}

// Registrations implements api.Devices. The cursor is the ID of a managed object.
func (f *Fleet) Registrations(ctx context.Context, p api.Page) (list api.List[api.Registration], err error) {
	behind, err := objectCursor(p.Cursor)
	if err != nil {
		return list, err
	}
	from := behind
	if p.Total {
		from = 0
	}
	pager := listing.Pager[api.Registration]{Page: p, List: &list}
	v := f.request()
	err = v.eachRegistration(ctx, from, listing.Expected(p), func(p *endpoint.Provision, r *records) bool {
		switch id := r.ID.Object(); {
		case pager.Page.Cursor != "" && id <= behind:
			return pager.Before()
		case !pager.Wanted():
			return pager.Pass()
		default:
			return pager.Add(registration(p, r), id.String)
		}
	})
	return list, err
}

// eachRegistration visits those of the view in order, until visit says no more.
func (v view) eachRegistration(ctx context.Context, from ids.Object, expected int, visit func(*endpoint.Provision, *records) bool) error {
	class := wire.ClassProvision
	if v.whose.scattered() {
		class = wire.ClassObject // its devices, few of which have no registration
	}
	type entry struct {
		provision endpoint.Provision
		records   records
		found     bool
	}
	groups := v.newGroupLocator()
	load := func(id ids.Object) (e entry, err error) {
		e.provision, e.records, e.found, err = v.provisioned(id)
		if e.found {
			e.provision.Device.Path, err = groups.currentPath(id, e.provision.Device.Path)
		}
		return e, err
	}
	return listing.EachID(ctx, v.state, expected, v.streamsFrom(class, from), load, func(e entry) (bool, error) {
		return !e.found || visit(&e.provision, &e.records), nil
	})
}

// ChangeRegistration implements api.Devices.
func (f *Fleet) ChangeRegistration(ctx context.Context, id ids.Object, change []byte, consent ...string) (api.Registration, error) {
	fields, err := platform.ParseFragments(change)
	switch {
	case err != nil:
	case fields.Get(pathField) == nil:
		err = f.changeConfiguration(ctx, id, change, consent)
	default:
		err = f.changeConfigurationAndGroup(ctx, id, fields, consent)
	}
	if err != nil {
		return api.Registration{}, err
	}
	return f.Registration(ctx, id)
}

// changeConfiguration changes the stored record of a device's configuration. It does not change the device's groups.
func (f *Fleet) changeConfiguration(ctx context.Context, id ids.Object, change []byte, consent api.Consent) error {
	args := changeRegistrationArgs{ID: id, Change: change, Call: f.NewCall(), Consent: credentials.ConsentOf(consent)}
	return credentials.AskForConsent(changeRegistration.Do(ctx, f, args))
}

type changeRegistrationArgs struct {
	ID     ids.Object `json:"id"`
	Change []byte     `json:"change"`
	Call   Call       `json:"call"`

	HasUsedKey bool `json:"hasUsedKey,omitempty"`
	keyring.Consent
}

func (a changeRegistrationArgs) Shard(env *nodeenv.Base) ids.Shard { return env.Shards.OfObject(a.ID) }

var changeRegistration = owner.NewVoid("changeRegistration", owner.Again, (*Fleet).changeRegistration)

func (f *Fleet) changeRegistration(ctx context.Context, at owner.Here, a *changeRegistrationArgs) error {
	p, r, err := f.request().requireProvisioned(a.ID)
	if err != nil || p.Serial == uint64(a.Call) {
		return err
	}
	d, err := p.Open(f.env.Seal, wire.EndpointKey(r.ID))
	if err != nil {
		return err
	}
	current := asObject(d, &r)
	changed, err := f.applyChange(current, a.Change)
	if err != nil {
		return err
	}
	changed.HasUsedKey = a.HasUsedKey
	f.prepareKeyPair(&changed)
	request, _ := platform.ParseFragments(a.Change) // applyChange has checked the syntax
	return f.credentials.In(f.whose.tenant).Announce(ctx, at, endpoint.Announce{
		Device: changed, Untouched: current.UntouchedFragments(&changed, request), Serial: uint64(a.Call), Before: p.Serial, Consent: a.Consent,
	})
}

// applyChange returns a configuration, which must have its keys, with the fields of a JSON object in place of its own.
func (f *Fleet) applyChange(current provision.Device, change []byte) (provision.Device, error) {
	changed, _, err := current.Change(change, f.Rules())
	if err == nil && changed.Endpoint != current.Endpoint {
		err = api.Refuse(api.ErrUnprocessable, "%s cannot be changed. Add the device again under its new name.", platform.Field("endpointId"))
	}
	return changed, api.RefuseFaults(err)
}

// Rules implements api.Devices.
func (f *Fleet) Rules() provision.Rules {
	s := f.env.Settings()
	return provision.Rules{MaxRequestTimeout: s.MaxRequestTimeout, ServerKnown: s.ServerKnown, Unreachable: !s.ServerKnown, Off: s.Off, Bootstrap: s.Bootstrap,
		HasServerCertificate: f.hasServerCertificate}
}

// tell takes an event to a device of the view and waits for its commit.
func (f *Fleet) tell(ctx context.Context, at owner.Here, id ids.Object, event func(reply func(error)) endpoint.Event) error {
	return f.request().reader().Tell(ctx, at, id, event)
}

type suspendArgs struct {
	ID        ids.Object `json:"id"`
	Suspended bool       `json:"suspended"`

	IsForDeletion bool `json:"forDeletion,omitempty"`
}

func (a suspendArgs) Shard(env *nodeenv.Base) ids.Shard { return env.Shards.OfObject(a.ID) }

var suspendDevice = owner.NewVoid("suspendDevice", owner.Again, (*Fleet).suspend)

// Suspend implements api.Devices.
func (f *Fleet) Suspend(ctx context.Context, id ids.Object, suspended bool) error {
	return suspendDevice.Do(ctx, f, suspendArgs{ID: id, Suspended: suspended})
}

func (f *Fleet) suspend(ctx context.Context, at owner.Here, a *suspendArgs) error {
	return f.tell(ctx, at, a.ID, func(reply func(error)) endpoint.Event {
		return &endpoint.Suspend{Suspended: a.Suspended, IsForDeletion: a.IsForDeletion, Reply: reply}
	})
}

// RenewKey implements api.Devices.
func (f *Fleet) RenewKey(ctx context.Context, id ids.Object, by string, consent ...string) error {
	return f.Keys().Renew(ctx, id, by, consent...)
}

var invalidate = owner.NewVoid("invalidateRegistration", owner.Gone, (*Fleet).invalidate)

// Invalidate implements api.Devices.
func (f *Fleet) Invalidate(ctx context.Context, id ids.Object) error {
	return invalidate.Do(ctx, f, objectArgs{ID: id})
}

func (f *Fleet) invalidate(ctx context.Context, at owner.Here, a *objectArgs) error {
	return f.tell(ctx, at, a.ID, func(reply func(error)) endpoint.Event { return &endpoint.Invalidate{Reply: reply} })
}
