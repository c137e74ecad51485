package admin_test

import (
	"context"
	"testing"

	"dormouse/internal/domain/search"
	"dormouse/node/admin"
	"dormouse/node/api"
	"dormouse/node/core/system"
)

// oneResource offers the battery level. node/service/fleet tests which resources are found.
type oneResource struct{}

func (oneResource) Resources(context.Context, search.Search, string) (api.Resources, error) {
	return api.Resources{Resources: []api.Resource{{Path: "/3/0/9", Object: "Device", Name: "Battery Level", Unit: "%", Devices: 1}}, Sampled: 1}, nil
}

func init() {
	routes := admin.ResourceRoutes(func(string) api.ResourceFinder { return oneResource{} })
	features["ResourceRoutes"] = feature{
		declared: routes,
		serve:    func(*testing.T, *system.Group) admin.RouteSet { return routes },
		populate: func(*world, string) map[string]string { return nil },
	}
}
