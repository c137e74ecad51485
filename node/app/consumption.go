package app

import (
	"dormouse/node/api/access"
	"dormouse/node/service/consumption"
)

// consumption returns the service that computes the consumption of all devices of a tenant.
func (a *App) consumption(tenant string) *consumption.Service {
	stored := access.Stored(tenant)
	return &consumption.Service{
		Tenant: tenant, Finder: a.fleet.In(stored), Reader: a.telemetry.In(stored),
		Shards: a.env.Shards, Exports: &a.consumptionExports, Pacer: &a.door.Pacer, TempDir: a.config.Data,
	}
}
