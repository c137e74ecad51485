package rollout

import (
	"context"

	"dormouse/node/api"
	"dormouse/node/api/access"
)

// Service manages the campaigns of one tenant. Its methods may be called concurrently and on any node.
// Errors for rejected requests wrap the errors of node/api, and an action that the campaign's state
// does not allow returns a conflict. Start, Pause, Resume and Stop are idempotent.
type Service interface {
	// Preview reports what the plan would do, without changing anything. If draft is not 0, the
	// exclusions of the draft with that ID are applied.
	Preview(ctx context.Context, p Plan, draft int64) (Preview, error)
	// Create stores a new campaign as a draft.
	Create(ctx context.Context, by *access.Principal, p Plan, once api.IdempotencyKey) (Campaign, error)
	Get(ctx context.Context, id int64) (Campaign, error)
	// List returns the campaigns that are in one of the states, newest first, or all campaigns if
	// states is empty. The campaigns have no Forecast.
	List(ctx context.Context, states []State, p api.Page) (api.List[Campaign], error)
	// Update applies the body of a PUT request to the campaign's plan; see Plan.Changed.
	Update(ctx context.Context, by *access.Principal, id int64, body []byte) (Campaign, error)
	Remove(ctx context.Context, id int64) error

	Start(ctx context.Context, by *access.Principal, id int64) (Campaign, error)
	// Pause pauses the campaign. The reason may be empty.
	Pause(ctx context.Context, by *access.Principal, id int64, reason string) (Campaign, error)
	// Resume continues a paused campaign. It returns a conflict if [Campaign.MayRepeat] is true.
	Resume(ctx context.Context, by *access.Principal, id int64) (Campaign, error)
	// Rerun resumes a campaign like Resume, even if devices may run its operation a second time.
	Rerun(ctx context.Context, by *access.Principal, id int64) (Campaign, error)
	Stop(ctx context.Context, by *access.Principal, id int64) (Campaign, error)
	// Next opens the given wave regardless of its gate, provided that it is the next wave.
	Next(ctx context.Context, by *access.Principal, id int64, wave int) (Campaign, error)
	// CountExclusion counts the devices that an exclusion with the filter would take out of a campaign that is under way.
	CountExclusion(ctx context.Context, id int64, filter string) (ExclusionCount, error)
	Exclude(ctx context.Context, by *access.Principal, id int64, e Exclusion) (Campaign, error)
	// Retry creates a draft that applies the same plan to the devices that have failed in the campaign.
	Retry(ctx context.Context, by *access.Principal, id int64, once api.IdempotencyKey) (Campaign, error)

	// Devices lists the campaign's devices that match the filter. It supports paging only by cursor.
	Devices(ctx context.Context, id int64, f DeviceFilter, p api.Page) (api.List[Device], error)
}
