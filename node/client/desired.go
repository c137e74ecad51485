package client

import (
	"context"
	"net/http"

	"dormouse/codec/platform"
)

// DesiredState reads the profile that a device keeps, with its drift. The device is named by its ID
// or its endpoint name. The status of the error is 404 if it keeps none.
func (c *Client) DesiredState(ctx context.Context, device string) (*platform.DesiredState, error) {
	return call[platform.DesiredState](ctx, c, http.MethodGet, platform.DeviceAddress(device, "desired"), "", nil)
}

// KeepProfile has a device keep the present values of a profile. Its strikes and exemptions end.
func (c *Client) KeepProfile(ctx context.Context, device, profile string, keep platform.Keep) (*platform.DesiredState, error) {
	body := map[string]any{"profile": profile, "keep": keep}
	return call[platform.DesiredState](ctx, c, http.MethodPut, platform.DeviceAddress(device, "desired"), "", body)
}

// StopKeeping ends the desired state of a device. Its values stay as they are.
func (c *Client) StopKeeping(ctx context.Context, device string) error {
	return c.Do(ctx, http.MethodDelete, platform.DeviceAddress(device, "desired"), nil, nil)
}
