package client

import (
	"context"
	"encoding/json"
	"fmt"
	"iter"
	"net/http"
	"strconv"
	"strings"
	"time"

	"dormouse/codec/platform"
)

// BulkOptions selects the devices of a bulk operation and sets its schedule. Set exactly one of Filter,
// GroupID, DeviceIDs and FailedIn.
type BulkOptions struct {
	Filter    string // a search filter such as "type:meter state:late", or "*" for all devices
	GroupID   string
	DeviceIDs []string
	FailedIn  int64 // the devices that failed in the bulk operation with this ID
	// IncludeUnknown also selects the devices that have not reported a fact which an exclusion in Filter tests.
	IncludeUnknown bool

	Start time.Time     // the zero time means now
	Pause time.Duration // the delay between creating the operations of two devices
	Note  string
}

// CreateBulkOperation starts a bulk operation, which creates the operation r for each selected device in the
// background. To retry the devices that failed in an earlier bulk operation, set o.FailedIn; an empty r then
// repeats that bulk operation's request.
func (c *Client) CreateBulkOperation(ctx context.Context, o BulkOptions, r Request) (*platform.BulkOperation, error) {
	body := platform.BulkRequestJSON{Filter: o.Filter, GroupID: o.GroupID, DeviceIDs: o.DeviceIDs, FailedParent: o.FailedIn, Start: o.Start.UTC()}
	body.IncludeUnknown = o.IncludeUnknown
	if o.Pause != 0 {
		body.Ramp = new(o.Pause.Seconds())
	}
	if o.Note != "" {
		body.Note = &o.Note
	}
	if members := r.members(); len(members) > 0 {
		prototype, err := json.Marshal(members)
		if err != nil {
			return nil, fmt.Errorf("cannot encode the operation: %w", err)
		}
		body.Prototype = prototype
	}
	return call[platform.BulkOperation](ctx, c, http.MethodPost, platform.BulkOperationsPath, r.IdempotencyKey, body)
}

// BulkOperation returns the bulk operation with the given ID, including its progress counts. The counts
// are final once Details.Finished is set.
func (c *Client) BulkOperation(ctx context.Context, id int64) (*platform.BulkOperation, error) {
	return call[platform.BulkOperation](ctx, c, http.MethodGet, platform.BulkOperationAddress(id), "", nil)
}

// CancelBulkOperation stops a bulk operation and cancels its pending operations.
func (c *Client) CancelBulkOperation(ctx context.Context, id int64) error {
	return c.Do(ctx, http.MethodDelete, platform.BulkOperationAddress(id), nil, nil)
}

// BulkFilter selects bulk operations. The zero value selects all bulk operations that have not been
// cancelled.
type BulkFilter struct {
	WithCancelled bool
	NewestFirst   bool
}

// BulkOperations lists the bulk operations that match the filter, by default the oldest first.
func (c *Client) BulkOperations(ctx context.Context, f BulkFilter) iter.Seq2[*platform.BulkOperation, error] {
	return List[*platform.BulkOperation](ctx, c, platform.BulkOperationsPath, platform.BulkOperationsList, queryOf(map[string]string{
		"withDeleted": strconv.FormatBool(f.WithCancelled), "revert": strconv.FormatBool(f.NewestFirst),
	}))
}

// BulkDevices lists the outcome for each device of a bulk operation. If statuses are given, it
// lists only the devices that have one of them.
func (c *Client) BulkDevices(ctx context.Context, id int64, statuses ...string) iter.Seq2[*platform.BulkDevice, error] {
	query := queryOf(map[string]string{"status": strings.Join(statuses, ",")})
	return List[*platform.BulkDevice](ctx, c, platform.BulkOperationAddress(id)+"/devices", "devices", query)
}
