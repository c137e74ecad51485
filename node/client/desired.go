package client

import (
	"context"
	"net/http"

	"dormouse/codec/platform"
)

// DesiredState returns the profile (a named set of settings) that the server maintains on a device, and how
// the device's values differ from that profile. The argument device is an ID or an endpoint name. The call
// fails with status 404 if the device has no such profile.
func (c *Client) DesiredState(ctx context.Context, device string) (*platform.DesiredState, error) {
	return call[platform.DesiredState](ctx, c, http.MethodGet, platform.DeviceAddress(device, "desired"), "", nil)
}

// KeepProfile makes the current values of a profile (a named set of settings) the desired state that the
// server maintains on a device. It also resets the device's count of failed attempts to repair a setting, and
// clears any exemptions from the profile.
func (c *Client) KeepProfile(ctx context.Context, device, profile string, keep platform.Keep) (*platform.DesiredState, error) {
	body := platform.KeepRequest{Profile: profile, Keep: keep}
	return call[platform.DesiredState](ctx, c, http.MethodPut, platform.DeviceAddress(device, "desired"), "", body)
}

// StopKeeping removes the desired state of a device. The values on the device are not changed.
func (c *Client) StopKeeping(ctx context.Context, device string) error {
	return c.Do(ctx, http.MethodDelete, platform.DeviceAddress(device, "desired"), nil, nil)
}
