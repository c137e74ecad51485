package app

import (
	"dormouse/node/admin"
	"dormouse/node/service/campaigns"
	"dormouse/node/service/schedules"
)

// newSchedules creates the service for recurring commands, and returns its entry in the list of services. Its records are
// definitions in the system group, and records in the class of the bulk operations.
func (a *App) newSchedules(bulk *campaigns.Service) serviceEntry {
	s := schedules.New(schedules.Options{
		Group: a.access.System(), Bulk: bulk, Users: a.access, Tenants: a.allTenants, Suspended: a.tenants.Suspended,
		Selections: a.selections,
	})
	a.schedules = s
	return serviceEntry{Name: "schedules", Methods: s, Run: s.Run, Routes: admin.ScheduleRoutes(s), RemoveTenant: s.RemoveTenant}
}
