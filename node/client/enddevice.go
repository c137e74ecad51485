package client

import (
	"context"
	"iter"
	"net/url"
	"strings"

	"dormouse/codec/platform"
)

// EndDevice says where a device stands behind a gateway (LwM2M object 25). The endpoint name of such
// a device is that of its gateway, a slash, and its Device ID.
type EndDevice struct {
	Gateway  string `json:"gateway"`  // the ID of the gateway
	DeviceID string `json:"deviceId"` // /25/x/0, which is unique only within the gateway
	Prefix   string `json:"prefix"`   // /25/x/1; "" if the end device has left
}

// EndDevices lists the end devices of the gateway with an ID, sorted by Device ID. Those that have
// left are among them. Any other device has none.
func (c *Client) EndDevices(ctx context.Context, gateway string) iter.Seq2[*Device, error] {
	type reference struct{ ManagedObject *Device }
	path, query := EndDevicesRequest(gateway)
	return func(yield func(*Device, error) bool) {
		for r, err := range List[reference](ctx, c, path, platform.ReferencesList, query) {
			if !yield(r.ManagedObject, err) {
				return
			}
		}
	}
}

// EndDevicesRequest returns the request of [Client.EndDevices], for use with [GetPage]. The answer
// has the list "references", whose items have a "managedObject". Child devices that users have added are left out.
func EndDevicesRequest(gateway string) (path string, query url.Values) {
	filter := "$filter=(dormouse_EndDevice.gateway eq '" + strings.ReplaceAll(gateway, "'", "''") + "') $orderby=dormouse_EndDevice.deviceId asc"
	return itemPath(platform.ObjectsPath, gateway) + "/childDevices", url.Values{"query": {filter}, "withChildren": {"false"}, "withParents": {"false"}}
}
