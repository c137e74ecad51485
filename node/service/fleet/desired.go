package fleet

import (
	"context"
	"fmt"
	"time"

	"dormouse/actors/desired"
	"dormouse/actors/endpoint"
	"dormouse/actors/nodeenv"
	"dormouse/codec/ids"
	"dormouse/codec/link"
	"dormouse/codec/platform"
	"dormouse/codec/wire"
	"dormouse/internal/domain/profile"
	"dormouse/node/api"
	"dormouse/node/core/owner"
)

type keepArgs struct {
	ID         ids.Object       `json:"id"`
	Revision   desired.Revision `json:"revision"`
	ReportOnly bool             `json:"reportOnly,omitempty"`
}

func (a keepArgs) Shard(env *nodeenv.Base) ids.Shard { return env.Shards.OfObject(a.ID) }

// keepProfile is the call to a shard's leader that sets a device's desired settings. The call is not retried
// if its outcome is unknown, because repeating it could cause an extra write to the device.
var keepProfile = owner.NewVoid("keepProfile", owner.Once, (*Fleet).keepProfile)

// KeepProfile makes a revision of a profile (a named set of settings) the desired state that the server
// maintains on a device. If reportOnly is true, deviations are reported but not repaired.
func (f *Fleet) KeepProfile(ctx context.Context, id ids.Object, r desired.Revision, reportOnly bool) error {
	return keepProfile.Do(ctx, f, keepArgs{id, r, reportOnly})
}

func (f *Fleet) keepProfile(ctx context.Context, at owner.Here, a *keepArgs) error {
	return f.tell(ctx, at, a.ID, func(reply func(error)) endpoint.Event {
		return &endpoint.KeepProfile{Revision: a.Revision, ReportOnly: a.ReportOnly, Reply: reply}
	})
}

var stopKeeping = owner.NewVoid("stopKeeping", owner.Once, (*Fleet).stopKeeping)

// StopKeeping removes a device's desired state. It returns api.ErrNotFound if the device has no
// desired state.
func (f *Fleet) StopKeeping(ctx context.Context, id ids.Object) error {
	if _, _, err := f.keptProfile(id); err != nil {
		return err
	}
	return stopKeeping.Do(ctx, f, objectArgs{ID: id})
}

func (f *Fleet) stopKeeping(ctx context.Context, at owner.Here, a *objectArgs) error {
	return f.tell(ctx, at, a.ID, func(reply func(error)) endpoint.Event { return &endpoint.StopKeeping{Reply: reply} })
}

// DesiredState returns the profile that is the device's desired state, and how far the device's values
// conform to it. It returns api.ErrNotFound if the device has no desired state.
func (f *Fleet) DesiredState(_ context.Context, id ids.Object) (platform.DesiredState, error) {
	k, r, err := f.keptProfile(id)
	if err != nil {
		return platform.DesiredState{}, err
	}
	pace := f.env.Settings().RepairPace()
	shown := platform.DesiredState{
		Profile: k.Profile, Revision: k.Revision, Keep: platform.Keep{ReportOnly: k.ReportOnly}, Since: k.Since.UTC(),
		State: k.State().String(), Strikes: k.Strikes(time.Now(), pace), LastWrite: k.Written.UTC(),
		Values: []platform.DesiredValue{}, Exempt: []string{},
	}
	if k.NeedsRepair() {
		shown.NextRepair = k.RepairAt(pace).UTC()
	}
	if k.Repair != 0 {
		shown.Operation = k.Repair.String()
	}
	definitions := f.env.ModelOf(r.Tenant)
	for _, s := range k.Settings {
		p := s.Path()
		if profile.Excluded(p, definitions) { // the resource may have been defined as secret in the meantime
			continue
		}
		v := platform.DesiredValue{Path: p.String(), State: s.Status.String(), Since: s.Since.UTC(), Wanted: s.Wanted.JSON(), Seen: s.Seen.JSON()}
		if d := definitions.Resource(p.Object(), link.VersionOf(p.Object(), r.Objects.Version(p.Object()), r.Version), p.Resource()); d != nil {
			v.Name = d.Name
			v.Unit = d.Units
		}
		shown.Values = append(shown.Values, v)
		if s.Status == desired.Exempt {
			shown.Exempt = append(shown.Exempt, v.Path)
		}
	}
	return shown, nil
}

// keptProfile reads the device's desired state and its registration record. It returns
// api.ErrNotFound if the device does not exist or has no desired state.
func (v view) keptProfile(id ids.Object) (*desired.Kept, *endpoint.Registration, error) {
	r, found, err := v.records(id.Endpoint())
	if err != nil || !found {
		return nil, nil, missing(err, found, id)
	}
	var record []byte
	found = r.Contact.Desired != desired.None
	if found {
		record, found, err = v.get(v.env.Shards.OfObject(id), wire.ClassDesired, wire.EndpointKey(r.ID))
	}
	if err == nil && !found {
		err = api.Refuse(api.ErrNotFound, "No profile is assigned to the device as its desired state.")
	}
	if err != nil {
		return nil, nil, err
	}
	k, err := desired.Parse(record)
	if err != nil {
		return nil, nil, fmt.Errorf("cannot decode the desired state of device %s: %w", id, err)
	}
	return k, r.Record, nil
}
