package admin_test

import (
	"context"
	"testing"

	"dormouse/node/admin"
	"dormouse/node/api"
	"dormouse/node/core/system"
	"dormouse/node/service/credentials"
)

// noKeys is a tenant without pre-shared keys.
type noKeys struct{}

func (noKeys) KeyStatus(context.Context, credentials.RotationSelection) (credentials.RotationStatus, error) {
	return credentials.RotationStatus{}, nil
}

func planNothing(page credentials.RotationPage) (api.Plan, credentials.ApplyToKeys, error) {
	return api.Plan{}, func(api.Consent) (credentials.RotationOutcome, error) {
		return credentials.RotationOutcome{RotationSelection: page.RotationSelection}, nil
	}, nil
}

func (noKeys) PlanRotation(_ context.Context, r credentials.Rotation) (api.Plan, credentials.ApplyToKeys, error) {
	return planNothing(r.RotationPage)
}

func (noKeys) PlanRetirement(_ context.Context, r credentials.Retirement) (api.Plan, credentials.ApplyToKeys, error) {
	return planNothing(r.RotationPage)
}

func (noKeys) PlanPermit(_ context.Context, r credentials.Permit) (api.Plan, credentials.ApplyToKeys, error) {
	return planNothing(r.RotationPage)
}

func (noKeys) DigestTargets(context.Context, credentials.RotationSelection, credentials.KeyChange) (api.DeviceDigest, error) {
	return api.DeviceDigest{}, nil
}

func init() {
	routes := admin.KeyRoutes(func(string) credentials.RotationService { return noKeys{} })
	features["KeyRoutes"] = feature{
		declared: routes,
		serve:    func(*testing.T, *system.Group) admin.RouteSet { return routes },
		populate: func(*world, string) map[string]string { return nil },
	}
}
