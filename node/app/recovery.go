package app

import (
	"dormouse/node/admin"
	"dormouse/node/api/access"
	"dormouse/node/service/recovery"
)

// newRecovery returns the entry for recovering deleted devices.
func (a *App) newRecovery() serviceEntry {
	service := recovery.New(recovery.Options{
		Door: a.door, State: a.allShards(), Credentials: a.credentials, Telemetry: a.telemetry,
		Inventory: func(tenant string) recovery.Inventory { return a.fleet.In(tenant) },
	})
	of := func(tenant string) admin.Recovery { return service.In(access.Stored(tenant)) }
	return serviceEntry{Name: "recovery of devices", Methods: service, Routes: admin.RecoveryRoutes(of)}
}
