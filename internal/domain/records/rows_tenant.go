package records

import "dormouse/codec/wire"

// tenantRows are the records of a tenant's data forwarding, its users and its definitions.
var tenantRows = []Row{
	{
		Name: "changes", Class: wire.ClassChange, Key: TenantFirst,
		On: ofPast.except(On{
			Erase: custom.in(inErasure), RemoveTenant: drop.by("log of changes"),
			Restore: drop.in(inBackup), // a backup does not have them, and a salvage keeps them only if they are complete
		}),
		Quota: Uncounted, Label: labelForwarding, Bound: Bound{ByAge, "the retention periods of the change log, and --changes-size"},
	},
	{
		Name: "readers of changes", Class: wire.ClassReader, Key: TenantFirst,
		On:    ofTenant.except(On{Restore: custom.by("log of changes"), RemoveTenant: drop.by("log of changes")}),
		Quota: Uncounted, Label: labelForwarding, Bound: Bound{ByLimit, "1024 readers per tenant"},
	},
	{
		Name: "dead letters", Class: wire.ClassDeadLetter, Key: TenantFirst,
		On:    ofPast.except(On{Erase: drop.in(inErasure), RemoveTenant: drop.by("log of changes")}),
		Quota: DeadLetters, Label: labelForwarding, Bound: Bound{ByLimit, "1000 messages or 2 MiB per subscription and shard"},
	},
	{
		Name: "realtime sessions", Class: wire.ClassRealtime, Key: TenantFirst,
		On:    ofTenant.except(On{Restore: custom.by("realtime sessions"), RemoveTenant: drop.by("realtime sessions")}),
		Quota: Uncounted, Label: labelForwarding, Bound: Bound{ByAge, "swept after expiry, and limited to 256 sessions per user"},
	},
	{
		Name: "tenants", Class: wire.ClassTenant, Key: Other, InSystem: true,
		On: ofLogin, Quota: Uncounted, Label: labelLogins, Bound: Bound{ByLimit, "4096 tenants"},
	},
	{
		Name: "users", Class: wire.ClassUser, Key: TenantFirst, InSystem: true,
		On: ofLogin, Quota: Definitions, Label: labelLogins, Bound: Bound{ByLimit, "10 000 users per tenant"},
	},
	{
		Name: "tokens", Class: wire.ClassToken, Kind: "i", Key: Other, InSystem: true,
		On:    ofLogin.except(On{Restore: drop.by("tokens")}), // an option keeps the API tokens
		Quota: Uncounted, Label: labelLogins, Bound: Bound{ByAge, "swept after expiry, and limited per user"},
	},
	{
		Name: "tokens by user", Class: wire.ClassToken, Kind: "u", Key: TenantFirst, InSystem: true,
		On:    ofLogin.except(On{Restore: drop.in(inBackup)}),
		Quota: Uncounted, Label: labelLogins, Bound: Bound{AsIndex, "one entry per token"},
	},
	{
		Name: "locks of logins", Class: wire.ClassLock, Key: Other, InSystem: true,
		On:    ofNobody.except(On{RemoveTenant: expire}),
		Quota: Uncounted, Label: labelLogins, Bound: Bound{ByAge, "swept after expiry, and limited to 65 536 locks"},
	},
	{
		Name: "audit entries", Class: wire.ClassAudit, Key: TenantFirst, InSystem: true,
		On:    ofPast.except(On{RemoveTenant: drop.in(inLogin)}),
		Quota: Uncounted, Label: Label{Text: "the audit log"}, Bound: Bound{ByAge, "400 days, and 100 000 entries per tenant"},
	},
	{
		// Each kind of definition is declared by a system.Kind.
		Name: "definitions", Class: wire.ClassDefinition, Key: TenantFirst, InSystem: true,
		On:    ofLogin.except(On{Restore: custom.by("definitions")}),
		Quota: Definitions, Label: Label{Text: "device types, rules, trusted certificates, revocations and other settings", ControlsAccess: true},
		Bound: Bound{ByLimit, "the limit of each kind of definition per tenant; a removed tenant leaves one record"},
	},
	{
		Name: "reminders", Class: wire.ClassMeta, Kind: "reminder ", Key: TenantFirst, InSystem: true,
		On:    ofNobody, // only the management tenant has them
		Quota: Uncounted, Label: Bookkeeping, Bound: Bound{ByAge, "deleted once they are handled"},
	},
}

// ofLogin is for a tenant's records in the system group, which go in the commit that removes the tenant itself.
var ofLogin = ofTenant.except(On{RemoveTenant: drop.in(inLogin)})
