package backend

import (
	"context"
	"time"

	"dormouse/codec/platform"
)

// BulkOperations are the jobs of one tenant that create an operation for each of many devices.
// The rules of Backend hold. by is who asks, as tenant/name.
type BulkOperations interface {
	// Create starts one. The request is complete.
	Create(ctx context.Context, r platform.BulkRequest, by string, once IdempotencyKey) (platform.BulkOperation, error)
	Get(ctx context.Context, id int64) (platform.BulkOperation, error)
	List(ctx context.Context, f BulkFilter, p Page) (List[platform.BulkOperation], error)
	// Update changes one. If it has begun, it is stopped, and the result is a new one for the
	// devices that have no operation yet.
	Update(ctx context.Context, id int64, r platform.BulkRequest, by string) (platform.BulkOperation, error)
	// Cancel creates no more operations, and cancels those that are PENDING.
	Cancel(ctx context.Context, id int64) error
	// Devices lists those with one of the statuses, or all, in the order of their IDs.
	Devices(ctx context.Context, id int64, statuses []string, p Page) (List[platform.BulkDevice], error)
}

// BulkFilter chooses bulk operations; every field that is set must match.
type BulkFilter struct {
	GeneralStatus []string
	From, To      time.Time // of the start: From ≤ t < To
	WithDeleted   bool
	Revert        bool // newest first
}
