package client

import (
	"context"
	"errors"
	"iter"
	"maps"
	"net/http"
	"strconv"
	"strings"
	"time"

	"dormouse/codec/platform"
	"dormouse/internal/util/timing"
)

// The statuses of an operation.
const (
	Pending    = "PENDING"
	Executing  = "EXECUTING"
	Successful = "SUCCESSFUL"
	Failed     = "FAILED"
)

// A Request describes an operation to create for a device. Set Command or Firmware, or put a fragment
// such as c8y_Restart into Fragments.
type Request struct {
	Command     string                   // one command per line, as described in docs/commands.md
	Firmware    *platform.FirmwareUpdate // name and version of a package in the repository, or a URL
	Description string
	// Fragments holds additional JSON fields of the operation. They take precedence over the struct
	// fields above.
	Fragments map[string]any
	// IdempotencyKey, if set, makes it safe to repeat the call: the node creates nothing twice.
	IdempotencyKey string
	// ExpiresAt, if set, is the time after which the server sends nothing of the operation.
	ExpiresAt time.Time
	// Wake makes the server call the tenant's webhook if the device is asleep.
	Wake bool
}

// members returns the JSON fields of the requested operation, except for the device ID.
func (r *Request) members() map[string]any {
	members := map[string]any{}
	if r.Command != "" {
		members["c8y_Command"] = Command{Text: r.Command}
	}
	if r.Firmware != nil {
		members[platform.FirmwareFragment] = r.Firmware
	}
	if r.Description != "" {
		members["description"] = r.Description
	}
	if !r.ExpiresAt.IsZero() {
		members[platform.ExpiresAtFragment] = r.ExpiresAt
	}
	if r.Wake {
		members[platform.WakeFragment] = true
	}
	maps.Copy(members, r.Fragments)
	return members
}

// CreateOperation queues an operation for a device. It does not wait for the device.
func (c *Client) CreateOperation(ctx context.Context, deviceID string, r Request) (*Operation, error) {
	body := r.members()
	body["deviceId"] = deviceID
	return call[Operation](ctx, c, http.MethodPost, platform.OperationsPath, r.IdempotencyKey, body)
}

// Operation reads an operation by its ID.
func (c *Client) Operation(ctx context.Context, id string) (*Operation, error) {
	return call[Operation](ctx, c, http.MethodGet, itemPath(platform.OperationsPath, id), "", nil)
}

// WaitForOperation polls an operation until it has ended, and returns it. A failed operation does not
// cause an error, so check its Status. A sleeping device may take days to respond, so give ctx a
// deadline. Cancelling ctx does not cancel the operation.
//
// The wait outlasts a node that is unreachable, restarting or busy. If ctx ends in that state, the
// error also wraps the last failure. A failure that waiting cannot fix, such as a rejected TLS
// handshake, ends the wait at once.
func (c *Client) WaitForOperation(ctx context.Context, id string) (*Operation, error) {
	for pause := 20 * time.Millisecond; ; pause = min(2*pause, 2*time.Second) {
		o, err := c.Operation(ctx, id)
		if err == nil && o.Ended() || err != nil && !isTemporary(err) {
			return o, err
		}
		if !timing.Sleep(ctx, pause) {
			return nil, endOfWait(ctx, err)
		}
	}
}

// endOfWait returns the error of a context that has ended, together with the failure of the last attempt if there was one.
func endOfWait(ctx context.Context, last error) error {
	if last == nil || errors.Is(last, ctx.Err()) {
		return ctx.Err()
	}
	return errors.Join(ctx.Err(), last)
}

// CancelOperation cancels an operation by setting its status to Failed. The node rejects the request if
// it is too late, for example if the device is already installing a firmware update.
func (c *Client) CancelOperation(ctx context.Context, id string) error {
	return c.Do(ctx, http.MethodPut, itemPath(platform.OperationsPath, id), platform.OperationChangeJSON{Status: platform.Failed}, nil)
}

// OperationFilter selects operations for Client.Operations. An empty field does not restrict the
// result.
type OperationFilter struct {
	DeviceID    string
	Statuses    []string  // operations that have any of these statuses
	Fragment    string    // operations that have this fragment, such as c8y_Firmware
	From, To    time.Time // range of the creation time; To is excluded
	NewestFirst bool
}

// Operations lists the operations that match the filter, by default the oldest first.
func (c *Client) Operations(ctx context.Context, f OperationFilter) iter.Seq2[*Operation, error] {
	return List[*Operation](ctx, c, platform.OperationsPath, platform.Operations, queryOf(map[string]string{
		"deviceId": f.DeviceID, "status": strings.Join(f.Statuses, ","), "fragmentType": f.Fragment,
		"dateFrom": formatTime(f.From), "dateTo": formatTime(f.To), "revert": strconv.FormatBool(f.NewestFirst),
	}))
}

// The types of an operation, which is a request to a device with its status and results.
type (
	Operation  = platform.OperationJSON
	Command    = platform.Command
	LineResult = platform.LineResult
)
