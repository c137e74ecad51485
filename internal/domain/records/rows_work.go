package records

import (
	"dormouse/codec/wire"
	"dormouse/internal/domain/waking"
)

// workRows are the records of the work that a tenant requests from its devices or from the server.
var workRows = []Row{
	{
		Name: "operations", Class: wire.ClassOperation, Key: OperationFirst,
		On: ofOperation.except(On{
			Move: copied.by("operations"), Replace: custom.in(inFleet), Erase: drop.in(inErasure), Restore: custom.in(inBackup),
		}),
		Quota: Operations, Label: Label{"operations", true, false},
		Bound: Bound{ByAge, "the retention rules for operations, or 400 days after the end; a cluster founded before format level 6 needs such a rule"},
	},
	{
		Name: "operations by device", Class: wire.ClassByDevice, Key: DeviceFirst,
		On:    ofOperation.except(On{Erase: drop.in(inErasure)}),
		Quota: Uncounted, Label: labelQueues, Bound: Bound{AsIndex, "one entry per operation"},
	},
	{
		Name: "queued operations", Class: wire.ClassActive, Key: DeviceFirst,
		On:    ofOperation.except(On{Move: drop.by("operations"), Replace: custom.in(inFleet), Restore: custom.by("operations")}),
		Quota: Uncounted, Label: labelQueues, Bound: Bound{PerObject, "--max-queued-operations per device"},
	},
	{
		Name: "operations by status", Class: wire.ClassOperationIndex, Key: Other,
		On:    ofHint.except(On{Erase: expire}),
		Quota: Uncounted, Label: labelIndexes, Bound: Bound{AsIndex, "up to three entries per operation, which are checked at least daily"},
	},
	{
		Name: "responses for idempotency keys", Class: wire.ClassOnce, Key: Other,
		On:    ofHint.except(On{Move: expire}),
		Quota: Uncounted, Label: Bookkeeping, Bound: Bound{ByAge, "24 hours, followed by a daily sweep"},
	},
	{
		Name: "firmware jobs", Class: wire.ClassFirmware, Key: DeviceOnly,
		On: ofDevice.except(On{
			Delete: drop.by("firmware"), Takeover: drop.by("firmware"), Replace: drop.in(inEndpoint), Restore: custom.by("firmware"),
			Move:  custom.by("operations"), // the job ends with its operation, and may leave a note for the next update
			Erase: keep, Recover: keep,
		}),
		Quota: DeviceState, IsTransient: true, Sealed: true, Label: labelProgress, Bound: onePerDevice,
	},
	{
		Name: "parts in campaigns", Class: wire.ClassCampaigns, Key: DeviceFirst,
		On: ofDevice.except(On{
			Delete: drop.by("campaigns"), Takeover: drop.by("campaigns"), Move: drop.by("campaigns"), Replace: custom.in(inFleet),
			Erase: keep, Recover: keep, Restore: custom.in(inBackup),
		}),
		Quota: DeviceState, IsTransient: true, Sealed: true, Label: labelProgress,
		Bound: Bound{PerObject, "a device's unfinished parts in up to 32 campaigns, and its newest claims"},
	},
	bulkRow("bulk operations and campaigns", wire.BulkJob, BulkJobs, takenOut.except(On{Restore: custom.by("bulk operations")})),
	bulkRow("operations of bulk operations", wire.BulkOperation, BulkJobs, On{}),
	bulkRow("outcomes of bulk operations", wire.BulkTarget, BulkJobs, On{}),
	bulkRow("participants of campaigns", wire.BulkParticipant, BulkJobs, takenOut),
	bulkRow("participants by state", wire.BulkByState, BulkJobs, takenOut),
	bulkRow("totals of campaigns", wire.BulkTally, Uncounted, takenOut),
	// A device that leaves its tenant reports that to the campaigns that have enrolled it, and the hook tells those that have
	// only selected it. After a takeover, the latter find it missing when its wave begins.
	bulkRow("reports to campaigns", wire.BulkReport, Uncounted, On{
		Delete: custom.by("bulk operations"), Takeover: custom.in(inEndpoint), Move: custom.by("bulk operations"),
	}),
	{
		Name: "progress of schedules", Class: wire.ClassBulk, Kind: string(wire.BulkSchedule), Key: TenantFirst,
		On:    ofTenant.except(On{RemoveTenant: drop.by("schedules")}),
		Quota: Uncounted, Label: labelJobs, Bound: Bound{ByLimit, "50 schedules per tenant"},
	},
	{
		Name: "runs of schedules", Class: wire.ClassBulk, Kind: string(wire.BulkRun), Key: TenantFirst,
		On:    ofTenant.except(On{RemoveTenant: drop.by("schedules")}),
		Quota: Uncounted, Label: labelJobs, Bound: Bound{ByLimit, "10,000 outcomes of runs per schedule"},
	},
	{
		Name: "jobs of connector devices", Class: wire.ClassJob, Key: OperationFirst,
		On:    ofTenant.except(On{Restore: custom.by("imports"), RemoveTenant: drop.by("imports")}),
		Quota: Imports, Label: labelJobs, Bound: byImports,
	},
	{
		Name: "files and results of connector jobs", Class: wire.ClassPiece, Key: OperationFirst,
		On:    ofTenant.except(On{Restore: custom.in(inBackup), RemoveTenant: drop.by("imports")}),
		Quota: Imports, Label: labelJobs, Bound: byImports,
	},
	{
		Name: "requests to wake devices", Class: wire.ClassWake, Kind: string(waking.KindRequest), Key: TenantFirst,
		On:    ofWaking.except(On{Restore: custom.by("waking")}),
		Quota: Uncounted, Label: labelWaking, Bound: Bound{ByAge, "one record per operation, until its call is made"},
	},
	{
		Name: "outcomes of waking", Class: wire.ClassWake, Kind: string(waking.KindStatus), Key: DeviceFirst,
		On:    ofWaking.except(On{Erase: expire, Restore: custom.in(inBackup)}),
		Quota: Uncounted, Label: labelWaking, Bound: Bound{ByAge, "one record per stored operation that wakes its device; a daily sweep removes the rest"},
	},
	{
		Name: "counts of waking calls", Class: wire.ClassWake, Kind: string(waking.KindDevice), Key: DeviceFirst,
		On:    ofWaking, // the limit of calls outlives the device
		Quota: Uncounted, Label: labelWaking, Bound: Bound{ByAge, "one record per device that was called; a daily sweep removes the rest"},
	},
	{
		Name: "values for decoders", Class: wire.ClassDecoding, Key: TenantFirst,
		On: ofDecoding, Quota: DecoderQueues, Label: labelPayloads,
		Bound: Bound{ByLimit, "a number of values and of bytes per tenant and shard, including dead letters"},
	},
	{
		Name: "kept payloads", Class: wire.ClassPayload, Key: TenantFirst,
		On: ofDecoding, Quota: Payloads, Label: labelPayloads, Bound: Bound{ByAge, "the decoder's keepDays"},
	},
	{
		Name: "notes of dropped work", Class: wire.ClassMeta, Kind: "dropped ", Key: Other,
		On: ofNobody.except(On{
			Delete: custom.by("reports of dropped work"), Takeover: custom.by("reports of dropped work"), Move: custom.by("reports of dropped work"),
			RemoveTenant: expire,
		}),
		Quota: Uncounted, Label: Bookkeeping, Bound: Bound{ByAge, "deleted once they are reported"},
	},
}

var (
	ofOperation = ofDevice.except(On{
		Delete: drop.by("operations"), Takeover: drop.by("operations"), Move: keep, Replace: keep, Erase: keep, Recover: keep,
	})
	ofWaking   = ofHint.except(On{Move: expire})
	ofDecoding = ofDevice.except(On{
		Delete: drop.by("values for decoders"), Takeover: drop.by("values for decoders"), Move: drop.by("values for decoders"),
		Replace: keep, Erase: drop.in(inErasure), Recover: keep, RemoveTenant: drop.by("values for decoders"),
	})

	// takenOut is for the records of a campaign, which notes that a device no longer takes part.
	takenOut = On{Delete: custom.in(inCampaigns), Takeover: custom.in(inCampaigns), Move: custom.in(inCampaigns), Replace: custom.in(inCampaigns)}

	byImports = Bound{ByLimit, "a tenant's limited queue of unfinished jobs, and its newest 50 finished jobs"}
)

// bulkRow returns the row of one kind of the records that bulk operations and campaigns have.
func bulkRow(name string, kind wire.BulkKind, quota Part, differences On) Row {
	return Row{
		Name: name, Class: wire.ClassBulk, Kind: string(kind), Key: TenantFirst,
		On:    ofPast.except(On{RemoveTenant: drop.by("bulk operations")}).except(differences),
		Quota: quota, Label: labelJobs,
		Bound: Bound{ByLimit, "100 unfinished jobs, 200 finished bulk operations and 200 finished campaigns per tenant, " +
			"and 30 runs for each of 50 schedules, with a few records per device"},
	}
}
