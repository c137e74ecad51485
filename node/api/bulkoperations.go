package api

import (
	"context"
	"time"

	"dormouse/codec/platform"
)

// BulkOperations manages a tenant's bulk operations, which are jobs that create an operation for each
// of many devices. The rules documented on Backend apply. The parameter by names the requesting user as
// tenant/name.
type BulkOperations interface {
	// ReviewCreation and ReviewUpdate return the effects for which Create and Update need consent, and change nothing.
	ReviewCreation(ctx context.Context, r platform.BulkRequest, once IdempotencyKey) ([]platform.Effect, error)
	ReviewUpdate(ctx context.Context, id int64, r platform.BulkRequest) ([]platform.Effect, error)
	// Create starts a bulk operation. The request r must be complete.
	Create(ctx context.Context, r platform.BulkRequest, by string, once IdempotencyKey) (platform.BulkOperation, error)
	Get(ctx context.Context, id int64) (platform.BulkOperation, error)
	List(ctx context.Context, f BulkFilter, p Page) (List[platform.BulkOperation], error)
	// Update changes a bulk operation. If the bulk operation has already started, Update stops it and
	// returns a new bulk operation for the devices that have no operation yet.
	Update(ctx context.Context, id int64, r platform.BulkRequest, by string) (platform.BulkOperation, error)
	// Cancel stops a bulk operation from creating more operations, and cancels its operations that are
	// still PENDING.
	Cancel(ctx context.Context, id int64) error
	// Devices lists the devices of a bulk operation that have one of the given statuses, ordered by ID.
	// If statuses is empty, it lists all devices.
	Devices(ctx context.Context, id int64, statuses []string, p Page) (List[platform.BulkDevice], error)
}

// BulkFilter selects bulk operations. A bulk operation must match every field that is set.
type BulkFilter struct {
	GeneralStatus []string
	From, To      time.Time // range of the start time t: From ≤ t < To
	WithDeleted   bool
	Revert        bool // newest first
}
