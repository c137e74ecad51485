package app

import (
	"dormouse/node/admin"
	"dormouse/node/api/access"
	"dormouse/node/service/campaigns"
	"dormouse/node/service/devicepast"
)

// newDevicePast returns the service that keeps and shows the timelines of devices.
func (a *App) newDevicePast(bulk *campaigns.Service) serviceEntry {
	origins := func(tenant string, id int64) (string, error) { return bulk.In(tenant).Origin(id) }
	past := devicepast.New(a.door, a.allShards(), a.retention, a.rejectionCounts, origins)
	return serviceEntry{
		Name: "timelines of devices", Methods: past, Run: past.Run,
		Routes: admin.TimelineRoutes(func(tenant string) admin.TimelineSource { return past.In(access.Stored(tenant)) }),
	}
}
