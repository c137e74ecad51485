package deviceview

import (
	"cmp"
	"net/http"
	"slices"
	"strings"
	"time"

	"dormouse/codec/platform"
	"dormouse/node/ui/web"
)

// LeftState is the state of an end device that its gateway no longer lists.
var LeftState = web.Look{
	Icon: "s-left", Kind: "idle", Word: "Left", Means: "The gateway no longer lists this end device",
}

// showAsEndDevice adapts the header if the device is an end device behind a gateway. It adds a link to the
// gateway, and changes the status if the device has left the gateway or the gateway is not checking in as
// expected. It returns a 404 error if the requested tab exists only for the gateway.
func (top *Header) showAsEndDevice(v *web.Visit, tab string, r *platform.Rhythm) error {
	d := top.Device
	if d.EndDevice == nil {
		return nil
	}
	top.Gateway = &web.Link{
		Name:    strings.TrimSuffix(d.Endpoint, "/"+d.EndDevice.DeviceID),
		Address: web.DeviceURL(d.EndDevice.Gateway, "end-devices"),
	}
	if v.IsLimited() && len(d.DeviceParents.References) == 0 { // the gateway is outside the user's groups
		top.Gateway.Address = ""
	}
	for _, parent := range d.DeviceParents.References {
		if parent.Object.ID == d.EndDevice.Gateway {
			top.Gateway.Name = cmp.Or(parent.Object.Name, top.Gateway.Name)
		}
	}
	unreachable := func(name string, s web.Look, why string) {
		top.Status.Rhythm = name
		top.Status.State = s
		top.Status.Says = web.Phrase{Before: why}
		top.Next = time.Time{}
		top.Status.Below = web.Phrase{
			Before: "Last heard ", At: v.Clock.Moment(r.LastContact.Time), As: web.AsSince,
			After: "." + describeWaitingCount(int64(r.Waiting)),
		}
	}
	if d.EndDevice.Prefix == "" {
		unreachable("signedOff", LeftState, "This end device has left its gateway")
	} else if g, err := LoadRhythm(v, d.EndDevice.Gateway); err == nil && !web.IsInTime(g.State) {
		// If the gateway's state cannot be read, the page shows the end device's own state.
		unreachable(g.State, web.DeviceLooks[g.State], "Its gateway is "+
			strings.ToLower(web.DeviceLooks[g.State].Word))
	}
	if tab == "firmware" || tab == "messages" || tab == "end-devices" {
		return web.NewError(http.StatusNotFound, "This page is not available for “"+d.Name+
			"”, because it is an end device behind a gateway. Open the page of its gateway, “"+top.Gateway.Name+
			"”, instead.")
	}
	return nil
}

// IsEndDevice reports whether a device is behind a gateway. It returns false if the device cannot be
// read.
func IsEndDevice(v *web.Visit, id string) bool {
	d, err := LoadDevice(v, id)
	return err == nil && d.EndDevice != nil
}

// IsGatewaySetting reports whether a field of a device configuration has no effect on an end device.
func IsGatewaySetting(name string) bool {
	return strings.HasPrefix(name, "fw") || name == "disableFirmwareStateMachine" ||
		name == "awakeTimeRegistrationParameter"
}

// IsGatewayCommand reports whether the server rejects a command for end devices.
func IsGatewayCommand(name string) bool {
	return slices.Contains([]string{"cread", "cobserve", "cwrite", "coap", "deliverkeys", "fwupdate", "swupdate"}, name)
}
