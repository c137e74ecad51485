package app

import (
	"dormouse/internal/domain/devicetype"
	"dormouse/node/admin"
	"dormouse/node/service/alarmrules"
)

// newAlarmRules creates the service that makes each tenant's alarm rules available to the code that processes
// device messages. It returns the service's entry in the node's list of services.
func (a *App) newAlarmRules() serviceEntry {
	s := alarmrules.New(alarmrules.Options{
		Group: a.access.System(), Data: a.telemetry, Tenants: a.allTenants, Selections: a.selections,
		FieldMeasurement: func(tenant, decoder, field string) *devicetype.Measurement {
			return a.decoders.FieldMeasurement(tenant, decoder, field)
		},
	})
	return serviceEntry{Name: "alarm rules", Methods: s, Run: s.Run, Routes: admin.AlarmRuleRoutes(s), ChangeOwner: s.ChangeOwner, ForgetTenant: s.ForgetTenant}
}
