package campaign

import (
	"context"

	"dormouse/actors/access"
	"dormouse/node/backend"
)

// Service is the campaigns of one tenant. Its methods may be called concurrently, at any node.
// Refusals wrap the errors of node/backend. An action that does not suit the state is a conflict.
// Start, Pause, Resume and Stop may be repeated.
type Service interface {
	// Preview takes the exclusions of a draft into account, or of none for 0.
	Preview(ctx context.Context, p Plan, draft int64) (Preview, error)
	// Create makes a draft.
	Create(ctx context.Context, by *access.Principal, p Plan, once backend.IdempotencyKey) (Campaign, error)
	Get(ctx context.Context, id int64) (Campaign, error)
	// List has the newest first, in one of the states or in any. They have no Forecast.
	List(ctx context.Context, states []State, p backend.Page) (backend.List[Campaign], error)
	// Update takes the body of a PUT; see Plan.Changed.
	Update(ctx context.Context, by *access.Principal, id int64, body []byte) (Campaign, error)
	Remove(ctx context.Context, id int64) error

	Start(ctx context.Context, by *access.Principal, id int64) (Campaign, error)
	// Pause takes a reason, or "".
	Pause(ctx context.Context, by *access.Principal, id int64, reason string) (Campaign, error)
	Resume(ctx context.Context, by *access.Principal, id int64) (Campaign, error)
	Stop(ctx context.Context, by *access.Principal, id int64) (Campaign, error)
	// Next opens a wave, whatever its gate waits for, if that wave is the next.
	Next(ctx context.Context, by *access.Principal, id int64, wave int) (Campaign, error)
	Exclude(ctx context.Context, by *access.Principal, id int64, e Exclusion) (Campaign, error)
	// Retry makes a new draft with the same plan, for the devices that have failed.
	Retry(ctx context.Context, by *access.Principal, id int64, once backend.IdempotencyKey) (Campaign, error)

	// Devices goes by cursor alone.
	Devices(ctx context.Context, id int64, f DeviceFilter, p backend.Page) (backend.List[Device], error)
}
