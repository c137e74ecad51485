package admin_test

import (
	"context"
	"testing"

	"dormouse/node/admin"
	"dormouse/node/api"
	"dormouse/node/api/access"
	"dormouse/node/core/system"
)

func init() {
	signed["POST "+api.ConfigCheckPath] = "it changes nothing"
	openWhenFull = append(openWhenFull, "POST "+api.ConfigCheckPath)
	features["ConfigurationCheckRoutes"] = feature{
		declared: admin.ConfigurationCheckRoutes(api.ConfigChecker{}),
		serve: func(*testing.T, *system.Group) admin.RouteSet {
			hasRoom := func(context.Context, *access.Principal, int) error { return nil }
			return admin.ConfigurationCheckRoutes(api.ConfigChecker{
				Kinds: map[string]api.ConfigKind{"rules": {Room: hasRoom}},
			})
		},
		populate: func(*world, string) map[string]string { return nil },
	}
}
