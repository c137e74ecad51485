package admin_test

import (
	"context"
	"testing"

	"dormouse/actors/access"
	"dormouse/node/admin"
	"dormouse/node/internal/configcheck"
	"dormouse/node/internal/dataout/coverage"
	"dormouse/node/system"
)

type noEffects struct{ coverage.API }

func (noEffects) Preview(context.Context, *access.Principal, configcheck.Plan) (configcheck.Effects, error) {
	return configcheck.Effects{Effects: []configcheck.Effect{}}, nil
}

// statelessFeature describes routes whose service needs no records.
func statelessFeature(routes admin.RouteSet) feature {
	return feature{
		declared: routes,
		serve:    func(*testing.T, *system.Group) admin.RouteSet { return routes },
		populate: func(*world, string) map[string]string { return nil },
	}
}

func init() {
	signed["POST "+configcheck.EffectsPath] = "it changes nothing"
	openWhenFull = append(openWhenFull, "POST "+configcheck.EffectsPath)
	features["EffectRoutes"] = statelessFeature(admin.EffectRoutes(noEffects{}))
}
