package cli

import (
	"errors"
	"fmt"
	"net/http"
	"net/url"
	"strings"

	"dormouse/codec/ids"
	"dormouse/codec/platform"
	"dormouse/node/client"
)

// errAmbiguous indicates that a Device ID (LwM2M object 25) does not identify a single end device, because it
// occurs behind several gateways.
var errAmbiguous = errors.New("specify the device by its full endpoint name")

// findEndDevice returns the end device that has the given Device ID (LwM2M object 25). It returns the
// error of noDeviceError if there is no such device, and wraps errAmbiguous if there are several.
func (inv *invocation) findEndDevice(deviceID string) (t target, err error) {
	const most = 5
	var endpoints []string
	query := url.Values{"query": {"$filter=(dormouse_EndDevice.deviceId eq " + queryLiteral(deviceID) + ") $orderby=lwm2mEndpoint asc"}, "withChildren": {"false"}}
	for d, err := range listed[client.Device](inv.api, platform.ObjectsPath, query, platform.ManagedObjects, all) {
		if err != nil {
			return target{}, err
		}
		if d.EndDevice == nil || d.EndDevice.DeviceID != deviceID {
			continue // the query ignores case
		}
		if len(endpoints) == most {
			endpoints = append(endpoints, "others")
			break
		}
		if t.id, err = ids.ParseObject(d.ID); err != nil {
			return target{}, fmt.Errorf("cannot read the server's response: %w", err)
		}
		t.endpoint = d.Endpoint
		endpoints = append(endpoints, shown(d.Endpoint))
	}
	switch len(endpoints) {
	case 0:
		return target{}, inv.noDeviceError(deviceID)
	case 1:
		return t, nil
	}
	return target{}, fmt.Errorf("several end devices have the Device ID %s (%s): %w", shown(deviceID), strings.Join(endpoints, ", "), errAmbiguous)
}

// resolveEndDeviceName prepares a device argument for an API route that expects an endpoint name or an ID. If text is
// the Device ID of an end device behind a gateway, it returns that device's endpoint name. Any other text is
// returned unchanged for the route to validate, even if the lookup fails because the user may not read the
// inventory.
func (inv *invocation) resolveEndDeviceName(text string) (string, error) {
	switch t, err := inv.findDevice(text); {
	case errors.Is(err, errAmbiguous):
		return "", err
	case err == nil && t.id.String() != text:
		return t.endpoint, nil
	}
	return text, nil
}

// deviceAddress returns the API path of a sub-resource, such as "desired", of the device named by the
// command's first argument.
func (inv *invocation) deviceAddress(part string) (string, error) {
	name, err := inv.resolveEndDeviceName(inv.arguments[0])
	return platform.DeviceAddress(name, part), err
}

// describeEndDevices returns a sentence to append to the message that a gateway was deleted or moved, such as
// " Its 3 end devices went with it.", with a leading space. It returns "" if the device has no end devices,
// or if the API request fails.
func (inv *invocation) describeEndDevices(gateway ids.Object) string {
	path, query := client.EndDevicesRequest(gateway.String())
	var page platform.Page[platform.ReferenceTo[platform.Source]]
	_ = inv.ask(http.MethodGet, path+"?pageSize=1&withTotalElements=true&"+query.Encode(), nil, &page)
	switch n := page.Statistics.TotalElements; n {
	case 0:
		return ""
	case 1:
		return " The same applies to its end device."
	default:
		return fmt.Sprintf(" The same applies to its %d end devices.", n)
	}
}
