package records

import "dormouse/codec/wire"

// inventoryRows are the managed objects that are no devices, and the records that any managed object can have.
var inventoryRows = []Row{
	{
		Name: "managed objects", Class: wire.ClassObject, Key: DeviceOnly,
		On:    ofObject.except(On{Recover: copied.in(inRecovery)}),
		Quota: Inventory, Label: labelObjects,
		Bound: Bound{ByUser, "the groups, files and other objects that users create, within the tenant's storage quota"},
	},
	{
		Name: "files of managed objects", Class: wire.ClassBinary, Key: DeviceOnly,
		On: ofObject, Quota: Files, Label: labelFiles, Bound: Bound{PerObject, "one record per managed object"},
	},
	{
		Name: "firmware images", Class: wire.ClassImage, Key: DeviceFirst,
		On:    ofObject.except(On{Delete: expire, RemoveTenant: expire}),
		Quota: Files, Label: labelFiles, Bound: Bound{AsIndex, "one record per file, or per deleted file that an update still needs"},
	},
	{
		// The other end of a relation is in the other object's shard, where it is deleted afterwards.
		Name: "relations", Class: wire.ClassRelation, Key: DeviceFirst,
		On:    ofDevice.except(On{Move: drop, Replace: copied.in(inFleet), Erase: keep, Recover: copied.in(inRecovery)}),
		Quota: Inventory, Label: labelObjects,
		Bound: Bound{PerObject, "64 parents per managed object; a daily sweep removes what a crash has left"},
	},
	{
		Name: "external IDs", Class: wire.ClassExternal, Key: DeviceFirst,
		On:    ofDevice.except(On{Move: drop, Replace: keep, Erase: keep, Recover: copied.in(inRecovery)}),
		Quota: Inventory, Label: labelObjects, Bound: Bound{PerObject, "100 external IDs per managed object"},
	},
	{
		Name: "claims of external IDs", Class: wire.ClassName, Key: Other,
		On: ofDevice.except(On{
			Delete: drop.in(inFleet), Takeover: expire, Move: drop.in(inFleet), Replace: keep, Erase: keep,
			Recover: copied.in(inRecovery), RemoveTenant: expire,
		}),
		Quota: Uncounted, Label: labelRouting, Bound: Bound{AsIndex, "one claim per external ID; a daily sweep removes other claims"},
	},
	{
		// The entries for credentials and operations are also written by the code for those records.
		Name: "records by tenant", Class: wire.ClassOwned, Key: TenantFirst,
		On: ofDevice.except(On{
			Delete: drop.by("records by tenant"), Release: custom.by("keys"), Takeover: drop.by("records by tenant"),
			Move: copied.by("records by tenant"), Replace: keep, Erase: custom.in(inErasure), Recover: custom.in(inEndpoint),
		}),
		Quota: Uncounted, Label: labelIndexes, Bound: Bound{AsIndex, "one entry per managed object, operation or credential record"},
	},
}

// ofObject is for the records of a managed object that is no device.
var ofObject = ofNobody.except(On{Delete: drop.in(inFleet), RemoveTenant: withDevices})
