package app

import (
	"dormouse/node/admin"
	"dormouse/node/api/access"
	"dormouse/node/service/recovery"
)

// newRecovery returns the entry for recovering deleted devices. Its methods belong to the inventory and to the telemetry.
func (a *App) newRecovery() serviceEntry {
	of := func(tenant string) recovery.Cluster {
		stored := access.Stored(tenant)
		return recovery.Service{Inventory: a.fleet.In(stored), Telemetry: a.telemetry.In(stored)}
	}
	return serviceEntry{Name: "recovery of devices", Routes: admin.RecoveryRoutes(of)}
}
