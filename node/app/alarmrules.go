package app

import (
	"context"

	"dormouse/codec/wire"
	"dormouse/internal/domain/devicetype"
	"dormouse/internal/domain/search"
	"dormouse/node/admin"
	"dormouse/node/core/services"
	"dormouse/node/service/alarmrules"
)

// newAlarmRules creates the service that makes each tenant's alarm rules available to the code that processes
// device messages. It also returns the service's entry in the node's list of services.
func (a *App) newAlarmRules() (*alarmrules.Service, serviceEntry) {
	s := alarmrules.New(alarmrules.Options{
		Group: a.access.System(), Data: a.telemetry, Tenants: a.allTenants,
		FieldMeasurement: func(tenant, decoder, field string) *devicetype.Measurement {
			return a.decoders.FieldMeasurement(tenant, decoder, field)
		},
		ResolveGroups: func(ctx context.Context, tenant string, searches ...search.Search) ([]search.Groups, error) {
			return a.fleet.In(tenant).ResolveGroups(ctx, searches...)
		},
	})
	return s, serviceEntry{
		Name: "alarm rules", Methods: s, Run: s.Run, Routes: admin.AlarmRuleRoutes(s), ChangeOwner: s.ChangeOwner, ForgetTenant: s.ForgetTenant,
		RewriteFilters: s.RewriteFilters,
		Filters:        services.FiltersOf(s.RewriteFilters, search.StoredFilter{Owner: "an alarm rule"}),
		Records:        records{wire.ClassRuleState: ofOwnership},
		Caches:         caches{"alarm rules": ofTenant, "counts of alarm rules": ofHint},
	}
}
