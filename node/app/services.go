package app

import (
	"context"

	"dormouse/node/admin"
	"dormouse/node/api"
	"dormouse/node/api/access"
	"dormouse/node/core/services"
	"dormouse/node/ops/peers"
	"dormouse/node/service/credentials"
	"dormouse/node/service/devicetypes"
	"dormouse/node/service/erasure"
	"dormouse/node/service/geo"
	"dormouse/node/service/groups"
	"dormouse/node/service/traffic"
	"dormouse/node/transport/route"
)

// These aliases keep the service tables below short.
type (
	serviceList  = services.List[admin.RouteSet]
	serviceEntry = services.Service[admin.RouteSet]
)

// listServices returns all services of a node, with their routes, background work and hooks.
// Every new feature adds one entry to this list.
//
// When a tenant is removed, the hooks delete its records in the order of the list. Telemetry data comes
// late, because the earlier services may still add to it.
func (a *App) listServices() serviceList {
	hub := a.newStreamHub()
	sweeper := route.NewSweeper(a.door, a.shell)
	waking := a.newWaking()
	bulkService, bulkOperations, campaigns := a.newBulkOperations()
	alarmRules := a.newAlarmRules()
	scheduledReports := a.newReports()
	typeUpkeep := devicetypes.Upkeep{Service: a.protocols, Door: a.door, Logger: a.logger}
	eraser := erasure.New(a.door, a.allShards(), a.telemetry, a.changes)
	return serviceList{
		{Name: "endpoints", Run: a.registers.Run, ForgetObject: a.forgetRefusal},
		{Name: "sweep of routing entries", Methods: sweeper, Run: sweeper.Run},
		{Name: "claims of requests", Methods: a.claims},
		{Name: "shares of tenants", Run: a.tenantReader.Run},
		{Name: "handshakes", Run: func(ctx context.Context) { a.hellos.Run(ctx, a.front) }},
		{Name: "traffic of handshakes", Run: func(ctx context.Context) { a.lateTraffic.Run(ctx, a.fleet) }},
		{Name: "rate of handshakes", Run: a.governHandshakes},
		{Name: "server certificates", Routes: admin.ServerCertificateRoutes(a.serverCertificates)},
		{Name: "failed handshakes", Run: a.rejections.Run},
		{
			Name: "keys", Methods: a.credentials, RemoveTenant: a.fleet.ReleaseAll,
			Routes: admin.KeyRoutes(func(tenant string) credentials.RotationService { return a.fleet.In(access.Stored(tenant)).Keys() }),
		},
		{Name: "records of tenants", Methods: a.tenantRecords},
		{Name: "tables for the search of devices", Run: func(ctx context.Context) { a.roster.Keep(ctx, a.config.Data, a.logger) }},
		{Name: "inventory and operations", Methods: a.fleet, Run: a.fleet.Sweep},
		a.newOperationStore(bulkService),
		{Name: "columns of the device list", Routes: admin.ResourceRoutes(func(tenant string) api.ResourceFinder { return a.fleet.In(access.Stored(tenant)) })},
		{Name: "traffic", Run: a.sampleStrayRecords, Routes: admin.TrafficRoutes(func(tenant string) traffic.Source { return a.fleet.In(access.Stored(tenant)) })},
		a.newDevicePast(bulkService),
		{Name: "map", Routes: admin.MapRoutes(func(tenant string) geo.Source { return a.fleet.In(access.Stored(tenant)) })},
		{Name: "device groups", Routes: admin.DeviceGroupRoutes(func(tenant string) groups.TableStore { return a.fleet.In(access.Stored(tenant)) })},
		a.newSchedules(bulkService),
		bulkOperations, campaigns,
		waking,
		a.desiredStateEntry(),
		{Name: "replacement of devices", Routes: admin.ReplacementRoutes(func(tenant string) admin.DeviceReplacer { return a.fleet.In(access.Stored(tenant)) })},
		a.newRecovery(),
		a.newObserveNow(),
		alarmRules,
		{Name: "imports", Methods: a.connector, Run: a.connector.Run, RemoveTenant: a.connector.Retire},
		{Name: "firmware images", Methods: a.downloads.Service, Run: a.downloads.Run},
		{
			Name: "values for decoders", Methods: a.decoders, Run: a.decoders.Run,
			RemoveTenant: a.removeDecoding, ForgetTenant: a.decoders.ForgetTenant,
		},
		a.selectionsEntry(),
		{Name: "changes of many mappings", Routes: admin.MappingRoutes(a.protocols)},
		{Name: "alarms about inherited mappings", Run: typeUpkeep.RaiseOverdueMappingAlarms},
		{
			Name: "measurements, events and alarms", Methods: a.telemetry,
			Run:         func(ctx context.Context) { a.telemetry.Keep(ctx, a.logger) },
			ChangeOwner: a.telemetry.ChangeOwner, RemoveTenant: a.telemetry.RemoveTenant, ForgetTenant: a.telemetry.ForgetTenant,
		},
		{Name: "time index of events and alarms", Run: a.telemetry.MaintainTimeline},
		erasureEntry(eraser),
		a.deviceChangesEntry(eraser),
		a.newArchiveFeed(), // after the erasures, whose removal leaves retractions of the tenant
		a.newLossReports(),
		a.newHistoryImport(),
		{Name: "series of many devices", Routes: admin.FleetSeriesRoutes(a.fleetSeries)},
		{Name: "consumption", Routes: admin.ConsumptionRoutes(a.consumption)},
		a.subscriptionsEntry(),
		scheduledReports,
		a.newConfigurationCheck(),
		a.newCoverage(eraser),
		{Name: "streams", Run: hub.Run, Routes: admin.StreamRoutes(hub)},
		a.newRealtime(hub),
		a.newNotifications(hub),
		{
			Name: "log of changes", Methods: a.changes, Run: a.changes.Run,
			RemoveTenant: a.removeChangeLog, ForgetTenant: a.changes.ForgetTenant,
		},
		{Name: "logins", Methods: a.access, Run: a.access.Keep, Routes: admin.LoginRoutes(a.access)},
		{Name: "preferences of users", Methods: a.preferences, Routes: admin.PreferenceRoutes(a.preferences)},
		{Name: "first administrator", Run: a.keepAccess},
		{Name: "definitions", Methods: a.access.System(), ForgetTenant: a.retention.ForgetTenant},
		a.newEST(),
		a.newCertificateWatch(),
		{Name: "trusted certificates", Methods: a.trust, Routes: admin.TrustRoutes(a.trust)},
		{Name: "tenants", Run: a.keepTenants},
		{Name: "quota of stored bytes", Methods: a.storage, Run: a.storage.Run},
		{Name: "format level", Run: a.upgrader().Run},
		a.newClockService(),
		{Name: "journal for backups", Run: a.backups.Run},
		a.newProgressService(),
		{Name: "time of the last backup", Methods: a.lastBackup, Routes: admin.BackupDestinationRoutes(a.lastBackup)},
		{Name: "probes of the disk", Run: func(ctx context.Context) { a.healing.ProbeDisk(ctx, peers.StallAfter) }},
		{Name: "scrub", Run: a.scrub.Run, Routes: admin.ScrubRoutes(a.scrub, a.processes.Discard)},
		{Name: "healing", Run: a.healing.Run},
		{Name: "record of the membership", Run: a.recordMember},
		{Name: "figures of the node", Run: a.recordVitals},
		{Name: "figures of the waiting room", Run: a.sampleWaitingRoom},
		{Name: "keys at rest", Run: func(ctx context.Context) { a.sealKeys.Rotate(ctx, a.resealAll) }},
	}
}
