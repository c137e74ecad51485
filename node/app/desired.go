package app

import (
	"context"

	"dormouse/node/admin"
	"dormouse/node/backend"
	"dormouse/node/bulkops"
)

// desiredStateEntry is for listServices. Endpoints store the desired state, and revisions are definitions.
func (a *App) desiredStateEntry() serviceEntry {
	devices := func(tenant string) admin.KeepingDevices { return a.fleet.In(tenant) }
	return serviceEntry{Name: "desired state", Routes: admin.DesiredStateRoutes(devices, a.revisions)}
}

// neededRevisions returns the function that finds the revisions of profiles which campaigns name.
func neededRevisions(s *bulkops.Service) func(context.Context, string) (map[int64]bool, error) {
	return func(ctx context.Context, tenant string) (map[int64]bool, error) {
		needed := map[int64]bool{}
		for page := (backend.Page{Size: 100}); ; {
			list, err := s.In(tenant).Campaigns().List(ctx, nil, page)
			for _, c := range list.Items {
				if c.Profile != nil {
					needed[c.Profile.Revision] = true
				}
			}
			if page.Cursor = list.Cursor; err != nil || page.Cursor == "" {
				return needed, err
			}
		}
	}
}
