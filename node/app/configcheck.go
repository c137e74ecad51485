package app

import (
	"cmp"
	"context"
	"math"
	"slices"
	"time"

	"dormouse/actors/alarmrule"
	"dormouse/codec/model"
	"dormouse/internal/domain/devicetype"
	"dormouse/internal/domain/search"
	"dormouse/node/admin"
	"dormouse/node/api"
	"dormouse/node/api/access"
	"dormouse/node/core/system"
	"dormouse/node/service/alarmrules"
	"dormouse/node/service/campaigns"
	"dormouse/node/service/coverage"
	"dormouse/node/service/dataout/mail"
)

// newConfigurationCheck connects the route that checks changes of a configuration to the services that store it.
func (a *App) newConfigurationCheck(scheduled *mail.Reports, bulk *campaigns.Service) serviceEntry {
	roomFor := func(kind string) func(context.Context, *access.Principal, int) error {
		return func(_ context.Context, by *access.Principal, added int) error {
			return a.access.System().CheckRoom(by, kind, added)
		}
	}
	mayOverwrite := func(ctx context.Context, by *access.Principal, _ int) error { // a tenant has one record, which may be empty
		return roomFor("postOperations")(ctx, by, 0)
	}
	groupUses := func(ctx context.Context, by *access.Principal, _ string) (r api.ConfigResult, err error) {
		r.InUse, err = a.findGroupUses(ctx, access.Stored(by.Tenant), bulk)
		return r, err
	}
	kinds := map[string]api.ConfigKind{
		"groups":          {Room: a.checkRoomForGroups, Remove: groupUses},
		"decoders":        {Room: roomFor("decoder"), Save: admin.CheckItemAs(a.decoders.CheckSave), Remove: a.decoders.CheckRemoval},
		"types":           {Room: roomFor("deviceProtocol"), Remove: a.checkTypeRemoval},
		"mappings":        {Room: roomFor("resourceMapping")},
		"rules":           {Room: roomFor("alarmRule")},
		"profiles":        {Room: roomFor("device profile")},
		"device-defaults": {Room: roomFor("deviceDefault")},
		"post-operations": {Room: mayOverwrite, Save: admin.CheckItemAs(a.postOperations().CheckSave)},
		"subscriptions":   {Room: roomFor("subscription"), Save: admin.CheckItemAs(a.subscriptions.CheckSave), Remove: a.subscriptions.CheckRemoval},
		"reports":         {Room: roomFor("report"), Save: admin.CheckItemAs(scheduled.CheckSave)},
		"retention":       {Room: roomFor("retention rule")},
	}
	checker := api.ConfigChecker{Kinds: kinds}
	return serviceEntry{Name: "check of configuration files", Routes: admin.ConfigurationCheckRoutes(checker)}
}

// newCoverage creates the service that works out what changes do to stored selections of devices.
func (a *App) newCoverage(rules *alarmrules.Service, scheduled *mail.Reports) serviceEntry {
	a.coverage = &coverage.Service{
		Fleet:      func(tenant string) coverage.Fleet { return a.fleet.In(access.Stored(tenant)) },
		AlarmRules: func(tenant string) *alarmrule.Set { return a.env.AlarmRules(time.Now(), access.Stored(tenant)) },
		Stores:     map[string]coverage.Store{api.ConfigRules: rules, api.ConfigReports: scheduled, api.ConfigSubscriptions: a.subscriptions},
		Data:       a.reported, Retention: a.retention,
	}
	return serviceEntry{Name: "effects of changes", Routes: admin.EffectRoutes(a.coverage)}
}

func (a *App) checkRoomForGroups(ctx context.Context, by *access.Principal, added int) error {
	if err := by.Must(access.InventoryWrite); err != nil || added == 0 {
		return err
	}
	return a.fleet.In(access.Stored(by.Tenant)).CheckRoomForGroups(ctx, added)
}

// checkTypeRemoval tells whether another tenant has mappings or alarm rules for a definition that it inherits.
func (a *App) checkTypeRemoval(_ context.Context, by *access.Principal, name string) (r api.ConfigResult, err error) {
	if by.Tenant != access.Management {
		return r, nil
	}
	tenants, err := a.allTenants()
	for _, tenant := range tenants {
		for _, p := range a.protocols.Set(tenant).Protocols() {
			if p.Origin != devicetype.Management || devicetype.KeyOf(p.Object).String() != name {
				continue
			}
			hasOwnMapping := func(defined model.Resource) bool {
				mapped := p.Resource(defined.ID)
				return mapped.Mapping != nil && mapped.From.Origin == devicetype.Own
			}
			if slices.ContainsFunc(p.Object.Resources, hasOwnMapping) || a.env.AlarmRules(time.Now(), tenant).Reads(p.Object.ID) {
				return api.ConfigResult{InUse: map[string]string{name: "other tenants use it"}}, nil
			}
		}
	}
	return r, err
}

// findGroupUses returns, by group ID, the uses of a tenant's groups that are not part of its configuration files.
// The texts name no user, because the caller may lack the permission to list users.
func (a *App) findGroupUses(ctx context.Context, tenant string, bulk *campaigns.Service) (map[string]string, error) {
	tree, treeErr := a.fleet.In(tenant).GroupTree(ctx)
	filters, campaignErr := bulk.In(tenant).Campaigns().Filters()
	targets, bulkErr := bulk.In(tenant).Campaigns().ScheduledTargets()
	filters = append(filters, targets...)
	views, viewErr := a.preferences.Filters(ctx, tenant)
	users, userErr := a.access.Users(system.NodeIn(tenant), "", math.MaxInt)
	if err := cmp.Or(treeErr, campaignErr, bulkErr, viewErr, userErr); err != nil {
		return nil, err
	}
	for _, text := range views {
		filters = append(filters, search.StoredFilter{Owner: "a saved view", Text: text})
	}
	uses := map[string]string{}
	for _, f := range filters {
		for _, id := range tree.NamedBy(f) {
			uses[id.String()] = "the filter of " + f.Owner + " names it"
		}
	}
	for _, grant := range a.config.SingleSignOn.Groups {
		if grant.Tenant == access.Named(tenant) && grant.DeviceGroup != 0 {
			uses[grant.DeviceGroup.String()] = "the setting --oidc-group names it"
		}
	}
	for i := range users {
		for _, id := range users[i].Scope.IDs() {
			uses[id] = "a user is limited to it"
		}
	}
	return uses, nil
}
