package admin_test

import (
	"context"
	"testing"

	"dormouse/codec/ids"
	"dormouse/codec/platform"
	"dormouse/node/admin"
	"dormouse/node/api"
	"dormouse/node/api/access"
	"dormouse/node/core/system"
	"dormouse/node/service/coverage"
)

type noEffects struct{ coverage.API }

func (noEffects) Preview(context.Context, *access.Principal, api.ConfigPlan) (api.ConfigEffects, error) {
	return api.ConfigEffects{Effects: []api.ConfigEffect{}}, nil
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
	signed["POST "+api.EffectsPath] = "it changes nothing"
	openWhenFull = append(openWhenFull, "POST "+api.EffectsPath)
	features["EffectRoutes"] = statelessFeature(admin.EffectRoutes(noEffects{}))
}

// unreadableObjects is a backend that cannot read single objects, as during an election.
type unreadableObjects struct{ api.Backend }

func (unreadableObjects) Object(context.Context, ids.Object) (platform.ManagedObject, error) {
	return platform.ManagedObject{}, api.Refuse(api.ErrBusy, "The shard has no leader.")
}

func TestAFailedReadDoesNotSkipTheConfirmationOfADeletion(t *testing.T) {
	w := newWorld(t, func(o *admin.Options) {
		decorate(o, func(b api.Backend) api.Backend { return unreadableObjects{b} })
	})
	w.want(503, "DELETE", platform.ObjectsPath+"/7", "")
}
