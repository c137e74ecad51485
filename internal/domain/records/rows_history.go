package records

import "dormouse/codec/wire"

// historyRows are the measurements, events and alarms, and what is needed to erase them.
var historyRows = []Row{
	{
		Name: "measurements", Class: wire.ClassMeasurement, Key: Series,
		On: ofHistory, Quota: Measurements, Label: labelMeasurements, Bound: byRetention,
	},
	{
		Name: "packed measurements", Class: wire.ClassChunk, Key: Series,
		On: ofHistory, Quota: Chunks, Label: labelMeasurements, Bound: byRetention,
	},
	{
		Name: "shapes", Class: wire.ClassShape, Key: TenantNumber,
		On:    ofHistory.except(On{Erase: custom.in(inErasure)}), // names and units stay
		Quota: Shapes, Label: Label{`names and units of measurements, whose values now have the type "salvaged"`, true, false},
		Bound: Bound{PerObject, "1000 shapes per source"},
	},
	{
		Name: "events and cleared alarms", Class: wire.ClassReport, Key: Series,
		On:    ofHistory.except(On{Takeover: custom.in(inEndpoint)}), // the old tenant keeps the lifecycle events here
		Quota: Reports, Label: Label{"events and cleared alarms", true, false}, Bound: byRetention,
	},
	{
		Name: "open alarms", Class: wire.ClassAlarm, Key: TenantNumber,
		On:    ofHistory.except(On{Release: custom.in(inEndpoint), Replace: custom.in(inFleet), Erase: keep, Recover: copied.by("open alarms")}),
		Quota: Alarms, Label: Label{"active alarms", true, false},
		Bound: Bound{PerObject, "1000 open alarms per source, and a few that report exceeded limits"},
	},
	{
		Name: "files of events", Class: wire.ClassFile, Key: DeviceFirst,
		On: ofHistory, Quota: Files, Label: labelFiles, Bound: Bound{AsIndex, "one record per event with a file"},
	},
	{
		// The content of the files of events and of managed objects. The quota takes its size from the records that refer to it.
		Name: "bytes of files", Class: wire.ClassBytes, Key: DeviceFirst,
		On:    ofHistory.except(On{Move: keep}),
		Quota: Uncounted, Label: labelFiles, Bound: Bound{AsIndex, "the content of files; a daily sweep removes abandoned uploads"},
	},
	{
		Name: "events and alarms by time", Class: wire.ClassTimeline, Key: Other,
		On:    ofHint.except(On{Move: custom.in(inShell), Erase: drop.in(inShell), Recover: custom.in(inShell)}),
		Quota: Uncounted, Label: labelIndexes, Bound: Bound{AsIndex, "one entry per event or cleared alarm; a sweep checks each entry once in 32 days"},
	},
	{
		Name: "transfers of history", Class: wire.ClassMeta, Kind: "transfer ", Key: Other,
		On: ofNobody.except(On{ // each of these finishes an interrupted move first
			Delete: drop.by(historyHook), Release: drop.by(historyHook), Move: custom.by(historyHook), Erase: drop.in(inErasure),
			RemoveTenant: drop.by(historyHook),
		}),
		Quota: Uncounted, Label: Bookkeeping, Bound: Bound{PerObject, "one record per device whose move is unfinished"},
	},
	{
		Name: "numbers of tenants", Class: wire.ClassMeta, Kind: "tenant ", Key: Other,
		On:    ofNobody.except(On{RemoveTenant: keep}), // a later tenant with the name gets the number again
		Quota: Uncounted, Label: Bookkeeping, Bound: Bound{ByUser, "one record per name that a tenant has had"},
	},
	{
		Name: "progress of thinning", Class: wire.ClassMeta, Kind: "thinned ", Key: TenantNumber,
		On:    ofTenant.except(On{RemoveTenant: drop.by(historyHook)}),
		Quota: Uncounted, Label: Bookkeeping, Bound: Bound{ByLimit, "one record per tenant"},
	},
	{
		Name: "cut-offs", Class: wire.ClassCutoff, Key: TenantFirst,
		On: ofPast.except(On{
			Move: copied.by("erasures"), Erase: custom.in(inEndpoint), Recover: custom.by("erasures"),
			RemoveTenant: drop.by("erasures"), // recoveries still learn of the erasures from a record without a tenant
		}),
		Quota: Uncounted, Label: Label{Text: "the times up to which devices have been erased"},
		Bound: Bound{ByUser, "one record per endpoint name that a tenant has erased, or has received from another tenant, " +
			"and one per name that removed tenants had erased"},
	},
	{
		Name: "retractions", Class: wire.ClassRetraction, Key: Other,
		On:    ofPast.except(On{RemoveTenant: custom.by("feed of archives")}), // an archive must still learn what the tenant has deleted
		Quota: Uncounted, Label: Label{Text: "the readings that Parquet archives must remove"},
		Bound: Bound{ByAge, "400 days, except for the last entry of each shard"},
	},
}

// Outside is the Class of data that is not in the store.
const Outside wire.Class = 0

// archiveRow is the Parquet archive. It may have the only copy of the readings, so it keeps them unless a request asks to
// delete them there too. Its next run carries out an erasure.
var archiveRow = Row{
	Name: "Parquet archive", Class: Outside, Key: Other,
	On:    ofPast.except(On{Erase: drop.in(inArchive), RemoveTenant: keep}),
	Quota: Uncounted, Label: Label{Text: "archived readings"}, Bound: Bound{ByUser, "the operator deletes old days"},
}
