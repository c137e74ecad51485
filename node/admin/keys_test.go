package admin_test

import (
	"context"
	"testing"

	"dormouse/node/admin"
	"dormouse/node/core/system"
	"dormouse/node/service/credentials/keyrotation"
)

// noKeys is a tenant without pre-shared keys.
type noKeys struct{}

func (noKeys) KeyStatus(context.Context, keyrotation.Selection) (keyrotation.Status, error) {
	return keyrotation.Status{}, nil
}

func (noKeys) RotateKeys(_ context.Context, r keyrotation.Rotation) (keyrotation.Outcome, error) {
	return keyrotation.Outcome{Selection: r.Selection}, nil
}

func (noKeys) RetireKeys(_ context.Context, r keyrotation.Retirement) (keyrotation.Outcome, error) {
	return keyrotation.Outcome{Selection: r.Selection}, nil
}

func (noKeys) PermitPlainBootstrap(_ context.Context, r keyrotation.Permit) (keyrotation.Outcome, error) {
	return keyrotation.Outcome{Selection: r.Selection}, nil
}

func init() {
	routes := admin.KeyRoutes(func(string) keyrotation.Service { return noKeys{} })
	features["KeyRoutes"] = feature{
		declared: routes,
		serve:    func(*testing.T, *system.Group) admin.RouteSet { return routes },
		populate: func(*world, string) map[string]string { return nil },
	}
}
