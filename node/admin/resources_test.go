package admin_test

import (
	"context"
	"testing"

	"dormouse/codec/words"
	"dormouse/node/admin"
	"dormouse/node/backend"
	"dormouse/node/system"
)

// oneResource offers the battery level. node/fleet tests which resources are found.
type oneResource struct{}

func (oneResource) Resources(context.Context, words.Search, string) (backend.Resources, error) {
	return backend.Resources{Resources: []backend.Resource{{Path: "/3/0/9", Object: "Device", Name: "Battery Level", Unit: "%", Devices: 1}}, Sampled: 1}, nil
}

func init() {
	routes := admin.ResourceRoutes(func(string) backend.ResourceFinder { return oneResource{} })
	features["ResourceRoutes"] = feature{
		declared: routes,
		serve:    func(*testing.T, *system.Group) admin.RouteSet { return routes },
		populate: func(*world, string) map[string]string { return nil },
	}
}
