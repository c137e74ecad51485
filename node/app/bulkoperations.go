package app

import (
	"context"

	"dormouse/node/admin"
	"dormouse/node/api"
	"dormouse/node/api/access"
	"dormouse/node/service/campaigns"
	"dormouse/node/service/campaigns/rollout"
)

// newBulkOperations creates the bulk operation service. It also returns two entries for the node's list of
// services, one for bulk operations and one for campaigns. Campaigns are a kind of bulk operation, so their
// background work and stored records are declared in the first entry.
func (a *App) newBulkOperations() (s *campaigns.Service, bulk, entry serviceEntry) {
	s = campaigns.New(campaigns.Options{
		Door: a.door, State: a.allShards(), Logger: a.logger, WakeCosts: a.waking, Selections: a.selections,
		Fleet: func(tenant string) campaigns.Fleet { return a.jobFleet(tenant) },
		Campaigns: campaigns.CampaignOptions{
			Fleet:    func(tenant string) campaigns.CampaignFleet { return a.jobFleet(tenant) },
			Alarms:   func(tenant string) api.AlarmRaiser { return a.telemetry.In(tenant) },
			Profiles: a.revisions,
		},
	})
	a.jobs = s
	a.env.AskPermit = s.Campaigns().AskPermit
	a.env.CampaignPaused = s.Campaigns().Paused
	a.revisions.Needed = s.NeededRevisions
	bulk = serviceEntry{
		Name: "bulk operations", Methods: s, Run: s.Run, ChangeOwner: s.Campaigns().ChangeOwner,
		Routes:       admin.BulkOperationRoutes(func(tenant string) api.BulkOperations { return s.In(access.Stored(tenant)) }),
		RemoveTenant: func(ctx context.Context, tenant string) error { return s.In(tenant).DropAll(ctx) },
	}
	routes := admin.CampaignRoutes(func(tenant string) rollout.Service { return s.In(access.Stored(tenant)).Campaigns() })
	return s, bulk, serviceEntry{Name: "campaigns", Routes: routes}
}

// cancelJob stops a bulk operation or a campaign of a tenant.
func (a *App) cancelJob(ctx context.Context, tenant string, id int64) error {
	return a.jobs.In(access.Stored(tenant)).Cancel(ctx, id)
}
