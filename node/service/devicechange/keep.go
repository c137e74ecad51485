package devicechange

import (
	"context"
	"crypto/sha256"
	"fmt"

	"dormouse/actors/desired"
	"dormouse/codec/ids"
	"dormouse/codec/platform"
	"dormouse/node/api"
	"dormouse/node/api/access"
)

var (
	profileParameter = Parameter{Name: "profile", IsRequired: true, Label: "Profile", Help: "The name of a stored profile.", Example: "meter"}
	reportParameter  = Parameter{Name: "report", Type: Switch, Label: "Only report differences", Help: "Only report the settings that differ, and never write them."}
)

// Keep makes a profile the desired state of devices.
var Keep = &Change{
	Name: "keep", Needs: access.OperationCreate | access.DataRead, Parameters: []Parameter{profileParameter, reportParameter},
	Title: "Keep a profile", Action: "Keep the profile $profile on $devices", Outcome: "The profile $profile is now kept on $devices.",
	Effect: "The profile's current values replace the desired state of all these devices at once. A campaign would do that in waves. " +
		"Devices that match the selection later are not included.",
	prepare: prepareKeeping,
}

// StopKeeping removes the desired state of devices.
var StopKeeping = &Change{
	Name: "stop-keeping", Needs: access.OperationCreate, IsQuotaFree: true,
	Title: "Stop keeping", Action: "Stop keeping a profile on $devices", Outcome: "Stopped keeping a profile on $devices.",
	Effect: "The devices no longer have a desired state. Their current settings are not changed.",
	prepare: func(_ context.Context, r *Request) (*steps, error) {
		return &steps{skip: skipWithoutProfile, plan: withoutEffects(r.stopKeeping)}, nil
	},
}

func prepareKeeping(ctx context.Context, r *Request) (*steps, error) {
	profile := r.Arguments.text(profileParameter)
	keep := platform.Keep{ReportOnly: r.Arguments.isOn(reportParameter)}
	tenant := access.Stored(r.By.Tenant)
	revision, err := r.Revisions.Current(ctx, nil, tenant, profile)
	if err != nil {
		return nil, err
	}
	planned := versionOf(revision)
	s := new(steps)
	s.overall = func(int64) api.Plan { return api.Plan{Versions: map[string]string{"profile": planned}} }
	s.begin = func(ctx context.Context) (err error) {
		revision, err = r.Revisions.Current(ctx, r.By, tenant, profile)
		if err == nil && versionOf(revision) != planned {
			return api.Refuse(api.ErrConflict, "No device was changed, because somebody has just edited the profile. Try again.")
		}
		return err
	}
	s.plan = withoutEffects(func(ctx context.Context, id ids.Object, _ api.Consent) error {
		err := r.Fleet.KeepProfile(ctx, id, revision, keep.ReportOnly)
		if err == nil {
			r.Record(KeepRecord(id, profile, revision, keep))
		}
		return err
	})
	return s, nil
}

// versionOf returns a digest of a revision's values. Its number is only known once it is stored.
func versionOf(r desired.Revision) string {
	r.Number = 0
	return fmt.Sprintf("%x", sha256.Sum256(platform.Encode(r)))
}

func skipWithoutProfile(d Device) (string, error) {
	if d.KeepsProfile {
		return "", nil
	}
	return "no profile is kept", nil
}

func (r *Request) stopKeeping(ctx context.Context, id ids.Object, _ api.Consent) error {
	was, err := r.Fleet.DesiredState(ctx, id)
	if err == nil {
		err = r.Fleet.StopKeeping(ctx, id)
	}
	if err == nil {
		r.Record(StopKeepingRecord(id, &was))
	}
	return err
}

// KeepRecord returns the audit entry for setting a device's desired state. The entry contains no resource values, because the
// tenant might later mark one of the resources as secret.
func KeepRecord(device ids.Object, profile string, revision desired.Revision, keep platform.Keep) access.Record {
	after := map[string]any{"profile": profile, "revision": revision.Number, "keep": keep}
	return access.Record{Activity: "desiredState.set", What: platform.DeviceAddress(device.String(), "desired"), After: after}
}

// StopKeepingRecord returns the audit entry for removing a device's desired state.
func StopKeepingRecord(device ids.Object, was *platform.DesiredState) access.Record {
	before := map[string]any{"profile": was.Profile, "revision": was.Revision}
	return access.Record{Activity: "desiredState.ended", What: platform.DeviceAddress(device.String(), "desired"), Before: before}
}
