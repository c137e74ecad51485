package app

import (
	"context"

	"dormouse/codec/protocol"
	"dormouse/codec/wire"
	"dormouse/codec/words"
	"dormouse/node/admin"
	"dormouse/node/internal/devicedata/alarmrules"
	"dormouse/node/internal/services"
)

// newAlarmRules creates the service that makes each tenant's alarm rules available to the code that processes
// device messages. It also returns the service's entry in the node's list of services.
func (a *App) newAlarmRules() (*alarmrules.Service, serviceEntry) {
	s := alarmrules.New(alarmrules.Options{
		Group: a.access.System(), Data: a.telemetry, Tenants: a.allTenants,
		FieldMeasurement: func(tenant, decoder, field string) *protocol.Measurement {
			return a.decoders.FieldMeasurement(tenant, decoder, field)
		},
		ResolveGroups: func(ctx context.Context, tenant string, searches ...words.Search) ([]words.Groups, error) {
			return a.fleet.In(tenant).ResolveGroups(ctx, searches...)
		},
	})
	return s, serviceEntry{
		Name: "alarm rules", Methods: s, Run: s.Run, Routes: admin.AlarmRuleRoutes(s), ChangeOwner: s.ChangeOwner, ForgetTenant: s.ForgetTenant,
		RewriteFilters: s.RewriteFilters,
		Filters:        services.FiltersOf(s.RewriteFilters, words.StoredFilter{Owner: "an alarm rule"}),
		Records:        records{wire.ClassRuleState: ofOwnership},
		Caches:         caches{"alarm rules": ofTenant, "counts of alarm rules": ofHint},
	}
}
