package app

import (
	"context"

	"dormouse/node/admin"
	"dormouse/node/api"
	"dormouse/node/service/campaigns"
)

// desiredStateEntry returns the entry for the desired state feature in the node's list of services. The entry
// declares no record classes, because other services store the feature's data: each device's desired state is
// stored with the device, and profile revisions are stored with the tenant's definitions.
func (a *App) desiredStateEntry() serviceEntry {
	devices := func(tenant string) admin.KeepingDevices { return a.fleet.In(tenant) }
	return serviceEntry{Name: "desired state", Routes: admin.DesiredStateRoutes(devices, a.revisions)}
}

// neededRevisions returns a function that lists the profile revisions (snapshots of a named set of device
// settings) that a tenant's campaigns still refer to.
func neededRevisions(s *campaigns.Service) func(context.Context, string) (map[int64]bool, error) {
	return func(ctx context.Context, tenant string) (map[int64]bool, error) {
		needed := map[int64]bool{}
		for page := (api.Page{Size: 100}); ; {
			list, err := s.In(tenant).Campaigns().List(ctx, nil, page)
			for _, c := range list.Items {
				if c.Profile != nil {
					needed[c.Profile.Revision] = true
				}
			}
			page.Cursor = list.Cursor
			if err != nil || page.Cursor == "" {
				return needed, err
			}
		}
	}
}
