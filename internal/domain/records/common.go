package records

// These constants are the packages that rows name.
const (
	inEndpoint  = "actors/endpoint"
	inShell     = "actors/shell"
	inBackup    = "node/ops/backup"
	inArchive   = "node/ops/parquetarchive"
	inCampaigns = "node/service/campaigns"
	inErasure   = "node/service/erasure"
	inFleet     = "node/service/fleet"
	inKeys      = "node/service/credentials"
	inLogin     = "node/service/login"
	inRecovery  = "node/service/recovery"
)

// historyHook is the name of the service that stores measurements, events and alarms.
const historyHook = "measurements, events and alarms"

// withDevices is the action of RemoveTenant for records that have gone with the tenant's managed objects.
var withDevices = drop.in(inFleet)

// These variables are the usual actions, from which a row names its differences.
var (
	// ofDevice is for a device's own records. It has no action for Move, Replace, Erase and Recover, because a wrong default
	// would leak or lose a record unnoticed. The keys name no tenant, so a record that a move keeps follows the device.
	ofDevice = On{Delete: drop, Release: keep, Takeover: drop, Restore: keep, RemoveTenant: withDevices}
	// ofHistory is for measurements, events and alarms. They stay with a tenant that releases the device's name.
	ofHistory = On{
		Delete: drop.by(historyHook), Release: keep, Takeover: keep, Move: copied.by(historyHook), Replace: keep, Erase: drop.in(inErasure),
		Recover: copied.in(inRecovery), Restore: keep, RemoveTenant: drop.by(historyHook),
	}
	// ofPast is for records of what happened while a tenant had a device. They stay with that tenant.
	ofPast = On{
		Delete: keep, Release: keep, Takeover: keep, Move: keep, Replace: keep, Erase: keep,
		Recover: keep, Restore: keep, RemoveTenant: drop,
	}
	// ofTenant is for a tenant's records that belong to no device.
	ofTenant = ofNobody.except(On{RemoveTenant: drop})
	// ofHint is for records that refer to devices, and are verified before they are trusted.
	ofHint = On{
		Delete: expire, Release: keep, Takeover: expire, Move: keep, Replace: keep, Erase: keep,
		Recover: keep, Restore: keep, RemoveTenant: expire,
	}
	// ofNobody is for the records of a shard or the cluster.
	ofNobody = On{
		Delete: unrelated, Release: unrelated, Takeover: unrelated, Move: unrelated, Replace: unrelated, Erase: unrelated,
		Recover: unrelated, Restore: keep, RemoveTenant: unrelated,
	}
)

// These variables are the labels that several rows share.
var (
	labelDevices      = Label{"devices and their registrations", true, true}
	labelKeys         = Label{"device configurations and keys", true, true}
	labelSessions     = Label{"DTLS sessions", true, true}
	labelValues       = Label{"last known values", true, false}
	labelConnections  = Label{"connection histories", true, false}
	labelProgress     = Label{"the progress of updates, campaigns, profiles and alarm rules", true, false}
	labelQueues       = Label{"lists of operations", true, false}
	labelMeasurements = Label{"measurements", true, false}
	labelObjects      = Label{"managed objects, group memberships and external IDs", true, false}
	labelFiles        = Label{"files and firmware images", true, false}
	labelPayloads     = Label{"payloads for decoders", true, false}
	labelWaking       = Label{Text: "requests to wake devices, and the counts of their calls"}
	labelIndexes      = Label{Text: "indexes for lists, which are built again"}
	labelRouting      = Label{Text: "routing entries and reserved identities"}
	labelJobs         = Label{Text: "bulk operations, campaigns and imports"}
	labelForwarding   = Label{Text: "data that waits to be forwarded"}
	labelLogins       = Label{Text: "tenants, users and tokens", ControlsAccess: true}

	// Bookkeeping is the label of records that no user knows.
	Bookkeeping = Label{Text: "the server's own bookkeeping"}
)

// These variables are the bounds that several rows share.
var (
	onePerDevice = Bound{PerObject, "one record per device"}
	onlyOne      = Bound{ByLimit, "one record"}
	byRetention  = Bound{ByAge, "the retention rules, or 400 days"}
)
