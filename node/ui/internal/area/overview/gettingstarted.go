package overview

import (
	"net/url"

	"dormouse/actors/access"
	"dormouse/codec/platform"
	"dormouse/node/ui/internal/kit/rejections"
	"dormouse/node/ui/internal/kit/web"
)

// gettingStartedPage replaces the overview while the tenant has no device.
type gettingStartedPage struct {
	Addresses      web.Addresses
	CanAdd         bool
	Simulate       string // the command that starts a simulated device
	AcceptsUnknown bool   // the node accepts that device without a device configuration
	rejections.List
}

// hasDevices reports whether the tenant has a device.
func hasDevices(v *web.Visit) (bool, error) {
	found, _, err := web.GetListPage[struct{}](v, platform.ObjectsPath, platform.ManagedObjects, url.Values{
		"fragmentType": {"c8y_IsDevice"}, "type": {"c8y_lwm2m"}, "pageSize": {"1"},
	})
	return len(found) > 0, err
}

func showGettingStarted(v *web.Visit) (_ web.View, err error) {
	p := gettingStartedPage{Addresses: v.Site.Devices(web.HostOf(v.Host)), CanAdd: v.Can(access.DeviceAdmin)}
	p.Simulate = web.Program("dormouse-bench") + " device -n 1 --server '" + p.Addresses.CoAP + "'"
	p.AcceptsUnknown = v.Site.AcceptsUnknown() && v.User.Tenant == access.Management
	p.List, err = rejections.LoadRecent(v, 10)
	return web.View{
		Template: "getting-started", Title: "Waiting for your first device", Section: "overview", Data: p,
	}, err
}
