package admin_test

import (
	"testing"

	"dormouse/node/admin"
	"dormouse/node/core/system"
	"dormouse/node/service/fleet/fleettest"
	"dormouse/node/service/historyimport"
)

func init() {
	features["MeasurementImportRoutes"] = feature{
		declared: admin.MeasurementImportRoutes(nil),
		serve: func(t *testing.T, _ *system.Group) admin.RouteSet {
			return admin.MeasurementImportRoutes(importService(t, fleettest.New(t)))
		},
		populate: func(*world, string) map[string]string { return nil },
	}
}

func importService(t *testing.T, n *fleettest.Node) *historyimport.Service {
	return historyimport.New(historyimport.Options{
		Door: n.Door, Dir: t.TempDir(), HasRoom: func(int64) bool { return true },
		Directory: func(tenant string) historyimport.Directory { return n.Backend(tenant) },
		Store:     func(tenant string) historyimport.Store { return n.Telemetry(tenant).(historyimport.Store) },
	})
}
