package app

import (
	"time"

	"dormouse/actors/endpoint"
	"dormouse/codec/ids"
	"dormouse/node/api"
	"dormouse/node/api/access"
	"dormouse/node/service/retention"
	"dormouse/node/service/telemetry"
	"dormouse/node/service/telemetry/fleetseries"
)

// newTelemetry creates the service for measurements, events and alarms, and gives endpoints access to
// the tenants' retention rules.
func (a *App) newTelemetry() *telemetry.Service {
	ages := retention.New(a.access.System())
	a.retention = ages
	a.env.Oldest = func(tenant string) time.Time {
		kept := ages.Kept(tenant, a.env.MaintenanceTime(time.Now()))
		return time.UnixMilli(kept.Oldest(telemetry.AllData))
	}
	service := telemetry.New(telemetry.Options{
		Door: a.door, Env: a.env, State: a.allShards(), Sources: a.fleet, Files: a.fleet,
		Lives:    func(tenant string) api.Events { return a.fleet.In(tenant) },
		Kept:     ages.Kept,
		Reload:   ages.ForgetTenant,
		Snapshot: func() (telemetry.Snapshot, error) { return a.store.Moment() },
		TempDir:  a.config.Data,
		HasRoom:  a.hasRoomForTempFile,
	})
	a.env.Ages = func(tenant string, device ids.Object) endpoint.Ages { return service.In(tenant).Ages(device) }
	ages.Stores = retention.Stores{
		Env: &a.env.Base, State: a.allShards(), TenantOf: a.fleet.TenantNameOf,
		Telemetry: func(tenant string) *telemetry.Service { return service.In(access.Stored(tenant)) },
		IsGroup: func(tenant string, id ids.Object) (bool, error) {
			_, found, err := a.fleet.In(access.Stored(tenant)).NameOfGroup(id)
			return found, err
		},
	}
	a.fleet.ProtectData(ages)
	return service
}

// reported returns the store of one tenant's measurements, events and alarms.
func (a *App) reported(tenant string) api.Telemetry { return a.telemetry.In(access.Stored(tenant)) }

// fleetSeries returns a service that computes measurement series across many devices of a tenant.
func (a *App) fleetSeries(tenant string) *fleetseries.Service {
	stored := access.Stored(tenant)
	return &fleetseries.Service{Finder: a.fleet.In(stored), Reader: a.telemetry.In(stored), Shards: a.env.Shards}
}
