package app

import (
	"dormouse/node/admin"
	"dormouse/node/core/services"
	"dormouse/node/service/campaigns"
	"dormouse/node/service/schedules"
)

// newSchedules creates the service for recurring commands, and returns its entry in the list of services. Its records are
// definitions in the system group, and records in the class of the bulk operations.
func (a *App) newSchedules(bulk *campaigns.Service) serviceEntry {
	s := schedules.New(schedules.Options{
		Group: a.access.System(), Bulk: bulk, Users: a.access, Tenants: a.allTenants, Suspended: a.tenants.Suspended,
	})
	a.schedules = s
	return serviceEntry{
		Name: "schedules", Methods: s, Run: s.Run, Routes: admin.ScheduleRoutes(s), RemoveTenant: s.RemoveTenant,
		Filters: services.FiltersOf(s.RewriteFilters, schedules.StoredFilter), RewriteFilters: s.RewriteFilters,
		Caches: caches{"definitions of schedules": ofTenant},
	}
}
