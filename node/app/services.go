package app

import (
	"context"

	"dormouse/codec/wire"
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

	fates   = services.Fates
	records = map[wire.Class]fates
	caches  = map[string]fates
)

const (
	follows   = services.Follows
	deleted   = services.Deleted
	stays     = services.Stays
	expires   = services.Expires
	unrelated = services.Unrelated
)

// These variables are the common lifecycle policies for stored records. Each says what happens to a record in
// four cases: its device is moved to another tenant, its device is removed, another tenant takes over the
// device's released endpoint name (CleanedUp), or its tenant is removed.
var (
	// ofDevice is the lifecycle policy for a device's own records, which follow the device when it moves to
	// another tenant. Such records either name no tenant, or are rewritten during the move.
	ofDevice = fates{Moved: follows, Removed: deleted, CleanedUp: deleted, TenantRemoved: unrelated}
	// ofOwnership is the lifecycle policy for records that are deleted as soon as the tenant no longer owns
	// the device: data that the tenant has attached to the device, and work that it has requested from the
	// device.
	ofOwnership = fates{Moved: deleted, Removed: deleted, CleanedUp: deleted, TenantRemoved: deleted}
	// ofHistory is the lifecycle policy for measurements, events and alarms. They follow a device that moves
	// to another tenant, and are deleted with the device or the tenant.
	ofHistory = fates{Moved: follows, Removed: deleted, CleanedUp: stays, TenantRemoved: deleted}
	// ofPast is the lifecycle policy for records of what happened while a tenant owned a device. They stay
	// with that tenant until the tenant is removed.
	ofPast = fates{Moved: stays, Removed: stays, CleanedUp: stays, TenantRemoved: deleted}
	// ofTenant is the lifecycle policy for a tenant's records that do not belong to any device. They are
	// deleted when the tenant is removed.
	ofTenant = fates{Moved: unrelated, Removed: unrelated, CleanedUp: unrelated, TenantRemoved: deleted}
	// ofHint is the lifecycle policy for lookup entries and counts that refer to devices. They are left to
	// expire when a device or tenant goes away, which is safe because they are verified or refreshed before
	// they are trusted.
	ofHint = fates{Moved: expires, Removed: expires, CleanedUp: expires, TenantRemoved: expires}
	ofNode = fates{Moved: unrelated, Removed: unrelated, CleanedUp: unrelated, TenantRemoved: unrelated}
)

// listServices returns all services of a node, with their routes, background work and stored records.
// Every new feature adds one entry to this list.
//
// When a tenant is removed, its records are deleted in the order of the list. Telemetry data comes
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
		{
			Name: "endpoints", Run: a.registers.Run, ChangeOwner: a.forgetRefusal,
			Records: records{
				wire.ClassRegistration: ofDevice, wire.ClassContact: ofDevice, wire.ClassValue: ofDevice, wire.ClassEvent: ofDevice,
				wire.ClassProvision: ofDevice, wire.ClassBootstrap: ofDevice, wire.ClassSideSessions: ofDevice, wire.ClassGateway: ofDevice,
				wire.ClassSecret: ofDevice, wire.ClassResumption: ofDevice, wire.ClassHandshakes: ofDevice,
				wire.ClassFirmware: ofOwnership, wire.ClassCampaigns: ofOwnership, wire.ClassDesired: ofOwnership,
				wire.ClassAddress: ofHint, wire.ClassSecure: ofHint, wire.ClassCID: ofHint, wire.ClassTimer: ofHint,
			},
			Caches: caches{
				"cells": ofDevice, "contact records": ofDevice, "message logs": ofOwnership,
				"refusals": ofOwnership,
			},
		},
		{Name: "sweep of routing entries", Methods: sweeper, Run: sweeper.Run},
		{Name: "claims of requests", Methods: a.claims},
		{Name: "shares of tenants", Run: a.tenantReader.Run, Caches: caches{"tenants of endpoints": ofHint}},
		{Name: "handshakes", Run: func(ctx context.Context) { a.hellos.Run(ctx, a.front) }},
		{Name: "traffic of handshakes", Run: func(ctx context.Context) { a.lateTraffic.Run(ctx, a.fleet) }},
		{Name: "rate of handshakes", Run: a.governHandshakes},
		{Name: "server certificates", Routes: admin.ServerCertificateRoutes(a.serverCertificates), Caches: caches{"server certificates": ofNode}},
		{Name: "failed handshakes", Run: a.rejections.Run},
		{
			Name: "keys", Methods: a.credentials, RemoveTenant: a.fleet.ReleaseAll,
			Routes: admin.KeyRoutes(func(tenant string) credentials.RotationService { return a.fleet.In(access.Stored(tenant)).Keys() }),
			Records: records{
				wire.ClassCredentials: {Moved: follows, Removed: deleted, CleanedUp: deleted, TenantRemoved: deleted},
				wire.ClassClaim:       {Moved: follows, Removed: deleted, CleanedUp: deleted, TenantRemoved: deleted},
			},
		},
		{Name: "keys of deleted devices", RemoveTenant: a.fleet.ForgetDeletions, Records: records{wire.ClassDeletion: ofPast}},
		{Name: "tables for the search of devices", Run: func(ctx context.Context) { a.roster.Keep(ctx, a.config.Data, a.logger) }},
		{
			Name: "inventory and operations", Methods: a.fleet, Run: a.fleet.Sweep,
			Records: records{
				wire.ClassObject:    {Moved: unrelated, Removed: deleted, CleanedUp: unrelated, TenantRemoved: deleted},
				wire.ClassBinary:    {Moved: unrelated, Removed: deleted, CleanedUp: unrelated, TenantRemoved: unrelated},
				wire.ClassOwned:     {Moved: follows, Removed: deleted, CleanedUp: deleted, TenantRemoved: deleted},
				wire.ClassOperation: {Moved: follows, Removed: deleted, CleanedUp: deleted, TenantRemoved: deleted},
				wire.ClassByDevice:  {Moved: follows, Removed: deleted, CleanedUp: deleted, TenantRemoved: deleted},
				wire.ClassActive:    ofOwnership, wire.ClassExternal: ofOwnership,
				wire.ClassRelation: {Moved: deleted, Removed: deleted, CleanedUp: expires, TenantRemoved: expires},
				wire.ClassName:     {Moved: deleted, Removed: deleted, CleanedUp: expires, TenantRemoved: expires},
				wire.ClassOnce:     ofHint,
			},
			Caches: caches{"table of devices": ofDevice, "counts of the overview": ofHint, "parts of files": ofHint, "index of groups": ofHint},
		},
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
		{
			Name: "imports", Methods: a.connector, Run: a.connector.Run, RemoveTenant: a.connector.Retire,
			Records: records{wire.ClassJob: ofTenant, wire.ClassPiece: ofTenant},
		},
		{
			Name: "firmware images", Methods: a.downloads.Service, Run: a.downloads.Run,
			Records: records{wire.ClassImage: ofHint},
			Caches:  caches{"bytes of images": ofHint, "downloads": ofHint},
		},
		{
			Name: "values for decoders", Methods: a.decoders, Run: a.decoders.Run,
			RemoveTenant: a.removeDecoding, ForgetTenant: a.decoders.ForgetTenant,
			Records: records{wire.ClassDecoding: ofOwnership, wire.ClassFields: ofDevice, wire.ClassPayload: ofOwnership},
			Caches:  caches{"recent calls": {Moved: stays, Removed: stays, CleanedUp: stays, TenantRemoved: deleted}},
		},
		a.selectionsEntry(),
		{Name: "changes of many mappings", Routes: admin.MappingRoutes(a.protocols)},
		{Name: "alarms about inherited mappings", Run: typeUpkeep.RaiseOverdueMappingAlarms},
		{
			Name: "measurements, events and alarms", Methods: a.telemetry,
			Run:         func(ctx context.Context) { a.telemetry.Keep(ctx, a.logger) },
			ChangeOwner: a.telemetry.ChangeOwner, RemoveTenant: a.telemetry.RemoveTenant, ForgetTenant: a.telemetry.ForgetTenant,
			Records: records{
				wire.ClassMeasurement: ofHistory, wire.ClassChunk: ofHistory, wire.ClassShape: ofHistory,
				wire.ClassReport: ofHistory, wire.ClassAlarm: ofHistory, wire.ClassFile: ofHistory, wire.ClassBytes: ofHistory,
			},
			Caches: caches{
				"counts of alarms":                {Moved: expires, Removed: expires, CleanedUp: stays, TenantRemoved: deleted},
				"keys of the newest measurements": ofHint,
			},
		},
		{Name: "time index of events and alarms", Run: a.telemetry.MaintainTimeline, Records: records{wire.ClassTimeline: ofHint}},
		erasureEntry(eraser),
		a.newArchiveFeed(), // after the erasures, whose removal leaves retractions of the tenant
		a.newLossReports(),
		a.newHistoryImport(),
		{Name: "series of many devices", Routes: admin.FleetSeriesRoutes(a.fleetSeries)},
		{Name: "consumption", Routes: admin.ConsumptionRoutes(a.consumption)},
		a.subscriptionsEntry(),
		scheduledReports,
		a.newConfigurationCheck(),
		a.newCoverage(eraser),
		{Name: "streams", Run: hub.Run, Routes: admin.StreamRoutes(hub), Caches: caches{"recent pages of changes": ofHint}},
		a.newRealtime(hub),
		a.newNotifications(hub),
		{
			Name: "log of changes", Methods: a.changes, Run: a.changes.Run,
			RemoveTenant: a.changes.RemoveTenant, ForgetTenant: a.changes.ForgetTenant,
			Records: records{wire.ClassChange: ofPast, wire.ClassDeadLetter: ofPast, wire.ClassReader: ofTenant},
			Caches:  caches{"last commits to logs": ofTenant},
		},
		{
			Name: "logins", Methods: a.access, Run: a.access.Keep, Routes: admin.LoginRoutes(a.access),
			Records: records{
				wire.ClassTenant: ofTenant, wire.ClassUser: ofTenant, wire.ClassToken: ofTenant,
				wire.ClassAudit: {Moved: stays, Removed: stays, CleanedUp: stays, TenantRemoved: deleted},
				wire.ClassLock:  {Moved: unrelated, Removed: unrelated, CleanedUp: unrelated, TenantRemoved: expires},
			},
		},
		{Name: "preferences of users", Methods: a.preferences, Routes: admin.PreferenceRoutes(a.preferences)},
		{Name: "first administrator", Run: a.keepAccess},
		{
			Name: "definitions", Methods: a.access.System(), ForgetTenant: a.retention.ForgetTenant,
			Records: records{wire.ClassDefinition: ofTenant},
			Caches:  caches{"device types": ofTenant, "retention rules": ofTenant},
		},
		a.newEST(),
		a.newCertificateWatch(),
		{Name: "trusted certificates", Methods: a.trust, Routes: admin.TrustRoutes(a.trust), Caches: caches{"trusted certificates and revocations": ofTenant}},
		{Name: "tenants", Run: a.keepTenants, Caches: caches{"device defaults": ofTenant, "counts for quotas": ofHint}},
		{Name: "quota of stored bytes", Methods: a.storage, Run: a.storage.Run, Caches: caches{"counts of stored bytes": ofHint}},
		{Name: "format level", Run: a.upgrader().Run, Records: records{wire.ClassMeta: ofNode}},
		a.newClockService(),
		{Name: "journal for backups", Run: a.backups.Run, Records: records{wire.ClassJournal: ofHint}},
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
