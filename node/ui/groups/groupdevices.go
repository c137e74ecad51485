package groups

import (
	"net/url"

	"dormouse/node/api/access"
	"dormouse/node/service/schedules"
	"dormouse/node/ui/parts/fleetview"
	"dormouse/node/ui/web"
	"dormouse/node/ui/web/words"
)

// maxListedDevices limits the devices on a group's page. The list of devices has the others.
const maxListedDevices = 20

// deviceList holds the first devices of a group and its subgroups.
type deviceList struct {
	Rows    []fleetview.DeviceRow
	All     web.Link // to the whole list; empty if Rows is complete
	Missing []string // notes on what the rows leave out
}

// loadDeviceList reads the first devices that match a search filter. A failure does not affect the rest of the page.
func loadDeviceList(v *web.Visit, filter string) (list deviceList) {
	found, err := fleetview.FindDevices(v, filter+" sort:name", "", maxListedDevices)
	if err != nil {
		return deviceList{Missing: []string{"The devices cannot be listed at the moment. " + web.AsError(err).Message}}
	}
	list.Missing = fleetview.DescribeGaps(found.Gaps)
	for i := range found.Devices {
		list.Rows = append(list.Rows, fleetview.NewDeviceRow(&found.Devices[i], v.Clock))
	}
	if found.Count.Total > int64(len(list.Rows)) {
		list.All = web.Link{Name: "Show all " + words.Count(found.Count.Total, "device"), Address: web.DevicesURL(filter)}
	}
	return list
}

// deviceAction links to a form that acts on all devices of a group.
type deviceAction struct{ Name, Icon, Address string }

// deviceActions returns the actions that the user may apply to the devices which match a search filter.
func deviceActions(v *web.Visit, filter string) (list []deviceAction) {
	add := func(name, icon, page string, needs access.Permissions) {
		if v.Can(needs) {
			list = append(list, deviceAction{name, icon, web.Root + page + "q=" + url.QueryEscape(filter)})
		}
	}
	add("Run a command", "shell", "bulk/new?kind=command&", access.OperationCreate)
	add("Schedule", "clock", "schedules/_new?", schedules.ChangePermissions)
	add("Update firmware", "firmware", "bulk/new?kind=firmware&", access.OperationCreate)
	add("Keys", "lock", "credentials?", access.CredentialsRead)
	return list
}
