package admin_test

import (
	"context"
	"testing"

	"dormouse/node/admin"
	"dormouse/node/api/access"
	"dormouse/node/api/configcheck"
	"dormouse/node/core/system"
)

func init() {
	signed["POST "+configcheck.Path] = "it changes nothing"
	openWhenFull = append(openWhenFull, "POST "+configcheck.Path)
	features["ConfigurationCheckRoutes"] = feature{
		declared: admin.ConfigurationCheckRoutes(configcheck.Checker{}),
		serve: func(*testing.T, *system.Group) admin.RouteSet {
			hasRoom := func(context.Context, *access.Principal, int) error { return nil }
			return admin.ConfigurationCheckRoutes(configcheck.Checker{
				Kinds: map[string]configcheck.Kind{"rules": {Room: hasRoom}},
			})
		},
		populate: func(*world, string) map[string]string { return nil },
	}
}
