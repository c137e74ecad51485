package client

import (
	"context"
	"iter"
	"net/url"
	"strings"

	"dormouse/codec/platform"
)

// EndDevices lists the end devices behind the gateway with the given ID, sorted by Device ID. The list
// includes end devices that have left the gateway. It is empty for a device that is not a gateway.
func (c *Client) EndDevices(ctx context.Context, gateway string) iter.Seq2[*Device, error] {
	path, query := EndDevicesRequest(gateway)
	return func(yield func(*Device, error) bool) {
		for r, err := range List[platform.ReferenceTo[*Device]](ctx, c, path, platform.ReferencesList, query) {
			if !yield(r.Object, err) {
				return
			}
		}
	}
}

// EndDevicesRequest returns the path and query that [Client.EndDevices] requests, for use with
// [GetPage]. The response contains the list "references", whose items each have a "managedObject". The
// query excludes child devices that users have added.
func EndDevicesRequest(gateway string) (path string, query url.Values) {
	filter := "$filter=(dormouse_EndDevice.gateway eq '" + strings.ReplaceAll(gateway, "'", "''") + "') $orderby=dormouse_EndDevice.deviceId asc"
	return itemPath(platform.ObjectsPath, gateway) + "/childDevices", url.Values{"query": {filter}, "withChildren": {"false"}, "withParents": {"false"}}
}
