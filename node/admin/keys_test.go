package admin_test

import (
	"context"
	"testing"

	"dormouse/node/admin"
	"dormouse/node/core/system"
	"dormouse/node/service/credentials"
)

// noKeys is a tenant without pre-shared keys.
type noKeys struct{}

func (noKeys) KeyStatus(context.Context, credentials.RotationSelection) (credentials.RotationStatus, error) {
	return credentials.RotationStatus{}, nil
}

func (noKeys) RotateKeys(_ context.Context, r credentials.Rotation) (credentials.RotationOutcome, error) {
	return credentials.RotationOutcome{RotationSelection: r.RotationSelection}, nil
}

func (noKeys) RetireKeys(_ context.Context, r credentials.Retirement) (credentials.RotationOutcome, error) {
	return credentials.RotationOutcome{RotationSelection: r.RotationSelection}, nil
}

func (noKeys) PermitPlainBootstrap(_ context.Context, r credentials.Permit) (credentials.RotationOutcome, error) {
	return credentials.RotationOutcome{RotationSelection: r.RotationSelection}, nil
}

func init() {
	routes := admin.KeyRoutes(func(string) credentials.RotationService { return noKeys{} })
	features["KeyRoutes"] = feature{
		declared: routes,
		serve:    func(*testing.T, *system.Group) admin.RouteSet { return routes },
		populate: func(*world, string) map[string]string { return nil },
	}
}
