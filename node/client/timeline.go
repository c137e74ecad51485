package client

import (
	"context"
	"net/url"
	"time"

	"dormouse/codec/platform"
)

// Timeline returns what happened to the device with the given ID at or after from, and before to. A zero to means now,
// and a zero from means 30 days before to.
func (c *Client) Timeline(ctx context.Context, device string, from, to time.Time) (*platform.DeviceTimeline, error) {
	query := url.Values{}
	if !from.IsZero() {
		query.Set("dateFrom", string(platform.AppendTime(nil, from)))
	}
	if !to.IsZero() {
		query.Set("dateTo", string(platform.AppendTime(nil, to)))
	}
	timeline := new(platform.DeviceTimeline)
	err := c.Get(ctx, platform.DeviceAddress(device, "timeline"), query, timeline)
	if err != nil {
		return nil, err
	}
	return timeline, nil
}
