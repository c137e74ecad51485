package app

import (
	actors "dormouse/actors/access"
	"dormouse/node/internal/devicedata/consumption"
)

// consumption returns the service that computes the consumption of all devices of a tenant.
func (a *App) consumption(tenant string) *consumption.Service {
	stored := actors.Stored(tenant)
	return &consumption.Service{
		Tenant: tenant, Finder: a.fleet.In(stored), Reader: a.telemetry.In(stored),
		Shards: a.env.Shards, Exports: &a.consumptionExports,
	}
}
