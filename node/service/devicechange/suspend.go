package devicechange

import (
	"context"

	"dormouse/codec/ids"
	"dormouse/codec/platform"
	"dormouse/node/api"
	"dormouse/node/api/access"
)

// Suspend blocks devices from connecting.
var Suspend = &Change{
	Name: "suspend", Needs: access.DeviceAdmin, IsQuotaFree: true, IsHarmful: true,
	Title: "Suspend", Action: "Suspend $devices", Outcome: "Suspended $devices.",
	Effect: "The devices are rejected until you resume them. Their data is kept. An end device cannot be suspended alone, but falls silent with its gateway.",
	prepare: func(_ context.Context, r *Request) (*steps, error) {
		return &steps{skip: skipSuspending, plan: withoutEffects(r.setSuspension(true)), takesEndDevices: true, silencesEndDevices: true}, nil
	},
}

// Resume ends the suspension of devices.
var Resume = &Change{
	Name: "resume", Needs: access.DeviceAdmin, IsQuotaFree: true,
	Title: "Resume", Action: "Resume $devices", Outcome: "Resumed $devices.",
	Effect: "Suspended devices are allowed to connect again. Replaced devices are skipped.",
	prepare: func(_ context.Context, r *Request) (*steps, error) {
		return &steps{skip: skipResuming, plan: withoutEffects(r.setSuspension(false))}, nil
	},
}

func skipSuspending(d Device) (string, error) {
	switch {
	case d.Gateway != 0:
		return suspendedWithGateway, nil
	case d.IsSuspended:
		return "the suspension is already in force", nil
	}
	return "", nil
}

func skipResuming(d Device) (string, error) {
	switch {
	case !d.IsSuspended:
		return "there is no suspension to end", nil
	case d.IsReplaced:
		return staysSuspended, nil
	}
	return "", nil
}

func (r *Request) setSuspension(isSuspended bool) Apply {
	return func(ctx context.Context, id ids.Object, _ api.Consent) error {
		err := r.Inventory.Suspend(ctx, id, isSuspended)
		if err != nil {
			return err
		}
		r.Record(access.Record{
			Activity: "device.suspension", What: platform.DeviceAddress(id.String(), "suspension"), After: platform.Suspension{Suspended: isSuspended},
		})
		return nil
	}
}
