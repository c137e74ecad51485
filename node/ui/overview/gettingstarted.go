package overview

import (
	"net/url"

	"dormouse/codec/platform"
	"dormouse/node/api"
	"dormouse/node/api/access"
	"dormouse/node/ui/parts/fleetview"
	"dormouse/node/ui/web"
	"dormouse/node/ui/web/words"
)

// gettingStartedPage replaces the overview while the tenant has no device.
type gettingStartedPage struct {
	Addresses      web.Addresses
	CanAdd         bool
	Simulate       string // the command that starts a simulated device
	AcceptsUnknown bool   // the node accepts that device without a device configuration
	Alarms         string // the number of open alarms on other objects than LwM2M devices, or ""
	fleetview.Rejections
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
	p.Alarms = describeOpenAlarms(v)
	p.Rejections, err = fleetview.LoadRejections(v, 10)
	return web.View{
		Template: "getting-started", Title: "Waiting for your first device", Section: "overview", Data: p,
	}, err
}

// describeOpenAlarms returns a text such as "2 open alarms", or "" if the user can see none.
func describeOpenAlarms(v *web.Visit) string {
	if !v.Can(access.DataRead) {
		return ""
	}
	var all api.AlarmGroups
	if err := v.Get(api.AlarmGroupsPath, nil, &all); err != nil || all.Total == 0 {
		return ""
	}
	return words.Count(all.Total, "open alarm")
}
