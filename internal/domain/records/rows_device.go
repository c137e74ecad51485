package records

import "dormouse/codec/wire"

// deviceRows are the records that describe a device, its keys and its connection.
var deviceRows = []Row{
	{
		Name: "registrations", Class: wire.ClassRegistration, Key: DeviceOnly,
		On: ofDevice.except(On{
			Release: custom.in(inEndpoint), Move: custom.in(inEndpoint), Replace: custom.in(inFleet), Erase: custom.in(inEndpoint),
			Recover: copied.in(inEndpoint),
		}),
		Quota: Inventory, Sealed: true, Label: labelDevices, Bound: onePerDevice,
	},
	{
		Name: "contacts", Class: wire.ClassContact, Key: DeviceOnly,
		On: ofDevice.except(On{
			Release: custom.in(inEndpoint), Move: custom.in(inEndpoint), Replace: custom.in(inFleet), Erase: custom.in(inEndpoint),
			Recover: custom.in(inEndpoint), Restore: custom.by("contacts"),
		}),
		Quota: DeviceState, Sealed: true, Label: labelDevices, Bound: onePerDevice,
	},
	{
		Name: "configurations", Class: wire.ClassProvision, Key: DeviceOnly,
		On: ofDevice.except(On{
			Release: drop, Move: custom.by("configurations"), Replace: keep, Erase: keep, Recover: copied.by("configurations"),
			Restore: custom.by("configurations"),
		}),
		Quota: Inventory, Sealed: true, Label: labelKeys, Bound: onePerDevice,
	},
	{
		Name: "interim gates of plain bootstrap", Class: wire.ClassMeta, Kind: "plain gate ", Key: DeviceOnly,
		On:    ofDevice.except(On{Release: drop, Move: keep, Replace: keep, Erase: keep, Recover: keep}),
		Quota: Uncounted, Label: Bookkeeping, Bound: Bound{PerObject, "one record per device, written only below format level 8"},
	},
	{
		Name: "bootstraps", Class: wire.ClassBootstrap, Key: DeviceOnly,
		On:    ofDevice.except(On{Release: drop, Move: keep, Replace: keep, Erase: keep, Recover: keep, Restore: custom.by("bootstraps")}),
		Quota: DeviceState, IsTransient: true, Sealed: true, Label: labelKeys, Bound: onePerDevice,
	},
	{
		Name: "credentials", Class: wire.ClassCredentials, Key: DeviceOnly,
		On: ofDevice.except(On{
			Release: drop.by("keys"), Move: copied.by("keys"), Replace: keep, Erase: keep, Recover: copied.by("keys"),
			Restore: custom.by("keys"), RemoveTenant: drop.by("keys"),
		}),
		Quota: Inventory, Sealed: true, Label: labelKeys, Bound: onePerDevice,
	},
	{
		Name: "claims of identities", Class: wire.ClassClaim, Key: Other,
		On: ofDevice.except(On{
			Delete: drop.in(inKeys), Release: drop.in(inKeys), Takeover: drop.in(inKeys), Move: keep, Replace: keep, Erase: keep,
			Recover: copied.in(inKeys), Restore: custom.in(inBackup), RemoveTenant: drop.by("keys"),
		}),
		Quota: Uncounted, Label: labelRouting, Bound: Bound{AsIndex, "one claim per PSK identity; a daily sweep removes other claims"},
	},
	{
		Name: "keys of deleted devices", Class: wire.ClassDeletion, Key: TenantFirst,
		On:    ofPast.except(On{Delete: custom.in(inEndpoint), Release: custom.in(inEndpoint), Recover: custom.in(inEndpoint)}),
		Quota: Uncounted, Label: Label{Text: "the replaced keys of deleted devices"},
		Bound: Bound{ByUser, "one record of at most 128 ended keys per endpoint name that a tenant has deleted"},
	},
	{
		Name: "secrets of sessions", Class: wire.ClassSecret, Key: DeviceOnly,
		On:    ofSession.except(On{Move: custom.by("sessions"), Restore: custom.in(inBackup)}), // a move ends a session with a key pair
		Quota: DeviceState, IsTransient: true, Sealed: true, Label: labelSessions, Bound: onePerDevice,
	},
	{
		Name: "resumable sessions", Class: wire.ClassResumption, Key: DeviceOnly,
		On:    ofSession.except(On{Move: drop.by("sessions"), Restore: drop}), // they may have been revoked since the backup
		Quota: DeviceState, IsTransient: true, Sealed: true, Label: labelSessions, Bound: onePerDevice,
	},
	{
		Name: "sessions for downloads", Class: wire.ClassSideSessions, Key: DeviceOnly,
		On:    ofSession.except(On{Move: custom.by("sessions"), Restore: drop}), // their sequence numbers have been used since the backup
		Quota: DeviceState, IsTransient: true, Label: labelSessions, Bound: onePerDevice,
	},
	{
		Name: "handshakes", Class: wire.ClassHandshakes, Key: DeviceOnly,
		On: ofDevice.except(On{
			Release: drop, Move: custom.by("handshakes"), Replace: keep, Erase: keep, Recover: keep, Restore: custom.in(inBackup),
		}),
		Quota: DeviceState, Label: labelConnections, Bound: onePerDevice,
	},
	{
		Name: "signposts of addresses", Class: wire.ClassAddress, Key: Other,
		On: ofHint.except(On{
			Delete: expire.by("sessions"), Takeover: expire.by("sessions"), // that of the device's last address goes at once
			Restore: drop, // other devices may have taken the addresses since the backup
		}),
		Quota: Uncounted, Label: labelRouting, Bound: bySignposts,
	},
	{
		Name: "signposts of DTLS addresses", Class: wire.ClassSecure, Key: Other,
		On: ofSessionSignpost, Quota: Uncounted, Label: labelRouting, Bound: bySignposts,
	},
	{
		Name: "signposts of Connection IDs", Class: wire.ClassCID, Key: Other,
		On:    ofSessionSignpost.except(On{Restore: custom.in(inBackup)}), // they are built again from the sessions that remain
		Quota: Uncounted, Label: labelRouting, Bound: bySignposts,
	},
	{
		Name: "timers", Class: wire.ClassTimer, Key: Other,
		On:    ofHint.except(On{Restore: custom.in(inBackup)}),
		Quota: Uncounted, Label: Label{"timers of devices", true, false}, Bound: Bound{ByAge, "deleted in ranges after the timers have fired"},
	},
	{
		Name: "last values", Class: wire.ClassValue, Key: DeviceFirst,
		On:    ofDevice.except(On{Move: custom.in(inEndpoint), Replace: keep, Erase: drop.in(inEndpoint), Recover: keep}),
		Quota: DeviceState, Label: labelValues, Bound: Bound{PerObject, "10 000 last values per device"},
	},
	{
		Name: "last values of decoded fields", Class: wire.ClassFields, Key: DeviceOnly,
		On:    ofDevice.except(On{Move: keep, Replace: keep, Erase: custom.in(inEndpoint), Recover: keep}),
		Quota: DeviceState, Label: labelValues, Bound: onePerDevice,
	},
	{
		Name: "lifecycle events", Class: wire.ClassEvent, Key: DeviceFirst,
		On:    ofDevice.except(On{Move: keep, Replace: keep, Erase: drop.in(inEndpoint), Recover: copied.by("lifecycle events")}),
		Quota: DeviceState, Label: labelConnections, Bound: Bound{PerObject, "two rings of 64 events per device"},
	},
	{
		Name: "diaries of devices", Class: wire.ClassDiary, Key: DeviceOnly,
		On: ofDevice.except(On{
			Delete: drop.by("diaries"), Takeover: drop.by("diaries"), Replace: custom.in(inEndpoint), Erase: custom.in(inEndpoint),
			Move:    custom.by("diaries"), // only the time of the move remains
			Recover: keep,
		}),
		Quota: DeviceState, Label: labelConnections, Bound: Bound{PerObject, "one record per device, with the counts of 32 days"},
	},
	{
		Name: "states of alarm rules", Class: wire.ClassRuleState, Key: DeviceOnly,
		On: ofDevice.except(On{
			Release: drop.by("alarm rules"), Move: drop.by("alarm rules"), Replace: custom.in(inFleet), Erase: custom.in(inEndpoint),
			Recover: copied.by("alarm rules"),
		}),
		Quota: DeviceState, Label: labelProgress, Bound: onePerDevice,
	},
	{
		Name: "kept profiles", Class: wire.ClassDesired, Key: DeviceOnly,
		On: ofDevice.except(On{
			Delete: drop.by("profiles"), Takeover: drop.by("profiles"), Move: drop.by("profiles"), Replace: custom.in(inFleet),
			Erase: custom.in(inEndpoint), Recover: copied.by("profiles"),
		}),
		Quota: DeviceState, Label: labelProgress, Bound: onePerDevice,
	},
	{
		Name: "gateways", Class: wire.ClassGateway, Key: DeviceFirst,
		On: ofDevice.except(On{
			Delete: drop.by("gateways"), Release: custom.by("gateways"), Takeover: drop.by("gateways"), Move: custom.by("gateways"),
			Replace: custom.in(inEndpoint), Erase: custom.in(inEndpoint), Recover: custom.in(inEndpoint), Restore: custom.in(inBackup),
		}),
		Quota: DeviceState, Label: labelDevices, Bound: Bound{PerObject, "1000 end devices and 1000 held messages per gateway"},
	},
}

// ofSession is for the records that end with a device's DTLS session.
var ofSession = ofDevice.except(On{
	Delete: drop.by("sessions"), Release: drop.by("keys"), Takeover: drop.by("sessions"), Move: keep,
	Replace: drop.in(inEndpoint), Erase: keep, Recover: keep,
})

// ofSessionSignpost is for the routing entries of a DTLS session. A move deletes those of the sessions that it ends.
var ofSessionSignpost = ofHint.except(On{Release: drop.in(inShell), Move: custom.in(inShell), Replace: drop.in(inShell)})

var bySignposts = Bound{AsIndex, "the addresses and sessions of devices; a weekly sweep removes other entries"}
