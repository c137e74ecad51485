package app

import (
	"context"
	"time"

	"dormouse/actors/alarmrule"
	"dormouse/node/admin"
	"dormouse/node/api"
	"dormouse/node/api/access"
	"dormouse/node/service/coverage"
	"dormouse/node/service/wakeup"
)

// newConfigurationCheck connects the route that checks changes of a configuration to the services that store it.
// The kinds of package definitions need no row here.
func (a *App) newConfigurationCheck() serviceEntry {
	roomFor := func(kind string) func(context.Context, *access.Principal, int) error {
		return func(_ context.Context, by *access.Principal, added int) error {
			return a.access.System().CheckRoom(by, kind, added)
		}
	}
	mayOverwrite := func(ctx context.Context, by *access.Principal, _ int) error { // a tenant has one record, which may be empty
		return roomFor("postOperations")(ctx, by, 0)
	}
	groupUses := func(ctx context.Context, by *access.Principal, _ string) (r api.ConfigResult, err error) {
		r.InUse, err = a.selections.GroupUses(ctx, access.Stored(by.Tenant))
		return r, err
	}
	typeUses := func(_ context.Context, by *access.Principal, name string) (api.ConfigResult, error) {
		return a.protocols.CheckRemoval(by, name, a.allTenants, func(tenant string, object uint16) bool {
			return a.env.AlarmRules(time.Now(), tenant).Reads(object)
		})
	}
	kinds := map[string]api.ConfigKind{
		"groups":          {Room: a.checkRoomForGroups, Remove: groupUses},
		"decoders":        {Room: roomFor("decoder"), Save: admin.CheckItemAs(a.decoders.CheckSave), Remove: a.decoders.CheckRemoval},
		"types":           {Room: roomFor("deviceProtocol"), Remove: typeUses},
		"mappings":        {Room: roomFor("resourceMapping")},
		"rules":           {Room: roomFor("alarmRule")},
		"profiles":        {Room: roomFor("device profile")},
		"device-defaults": {Room: roomFor("deviceDefault")},
		"post-operations": {Room: mayOverwrite, Save: admin.CheckItemAs(a.postOperations().CheckSave)},
		"subscriptions":   {Room: roomFor("subscription"), Save: admin.CheckItemAs(a.subscriptions.CheckSave), Remove: a.subscriptions.CheckRemoval},
		"retention":       {Room: roomFor("retention rule")},
		"waking":          {Room: roomFor(wakeup.KindName), Save: admin.CheckItemAs(a.waking.CheckSave)},
	}
	checker := api.ConfigChecker{Kinds: kinds}
	return serviceEntry{Name: "check of configuration files", Routes: admin.ConfigurationCheckRoutes(checker)}
}

// newCoverage creates the service that works out what changes do to stored selections of devices.
func (a *App) newCoverage(eraser coverage.Erasures) serviceEntry {
	a.coverage = &coverage.Service{
		Fleet:      func(tenant string) coverage.Fleet { return a.fleet.In(access.Stored(tenant)) },
		AlarmRules: func(tenant string) *alarmrule.Set { return a.env.AlarmRules(time.Now(), access.Stored(tenant)) },
		Selections: a.selections,
		Data:       a.reported, Retention: a.retention, Erasures: eraser,
	}
	return serviceEntry{Name: "effects of changes", Routes: admin.EffectRoutes(a.coverage)}
}

func (a *App) checkRoomForGroups(ctx context.Context, by *access.Principal, added int) error {
	if err := by.Must(access.InventoryWrite); err != nil || added == 0 {
		return err
	}
	return a.fleet.In(access.Stored(by.Tenant)).CheckRoomForGroups(ctx, added)
}
