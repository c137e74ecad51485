package admin_test

import (
	"log/slog"
	"testing"

	"dormouse/node/admin"
	"dormouse/node/core/system"
	"dormouse/node/service/devicetypes"
	"dormouse/node/service/selections/selectionstest"
)

func init() {
	features["MappingRoutes"] = feature{
		declared: admin.MappingRoutes(nil),
		serve: func(_ *testing.T, group *system.Group) admin.RouteSet {
			return admin.MappingRoutes(devicetypes.New(group, selectionstest.WithGroups(nil), slog.New(slog.DiscardHandler)))
		},
		populate: func(*world, string) map[string]string { return nil },
	}
}
