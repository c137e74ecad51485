package ui

import (
	"cmp"
	"net"
	"net/url"
	"strings"

	"dormouse/actors/access"
	"dormouse/codec/platform"
	"dormouse/node/backend"
	"dormouse/node/ui/words"
)

// gettingStartedPage replaces the overview while the tenant has no device.
type gettingStartedPage struct {
	Addresses      Addresses
	CanAdd         bool
	Simulate       string // the command that starts a simulated device
	AcceptsUnknown bool   // the node accepts that device without a registration
	refusalList
}

// refusalRow is a refused connection attempt as pages show it.
type refusalRow struct {
	When   words.Moment
	Who    string
	What   string // the listener (CoAP, DTLS or bootstrap) and the number of attempts
	From   string
	Why    string
	Add    string // link to the form that adds the device, or "" if that would not help
	Device string // link to the known device that the attempt matches
}

// hostOf strips the port from host:port.
func hostOf(hostport string) string {
	if host, _, err := net.SplitHostPort(hostport); err == nil {
		return host
	}
	return strings.Trim(hostport, "[]")
}

// hasDevices reports whether the tenant has a device.
func (v *visit) hasDevices() (bool, error) {
	found, _, err := getListPage[struct{}](v, platform.ObjectsPath, platform.ManagedObjects, url.Values{"fragmentType": {"c8y_IsDevice"}, "type": {"c8y_lwm2m"}, "pageSize": {"1"}})
	return len(found) > 0, err
}

func showGettingStarted(v *visit) (_ view, err error) {
	p := gettingStartedPage{Addresses: v.site.Devices(hostOf(v.Host)), CanAdd: v.can(access.DeviceAdmin)}
	p.Simulate = program("dormouse-bench") + " device -n 1 --server '" + p.Addresses.CoAP + "'"
	p.AcceptsUnknown = v.site.AcceptsUnknown() && v.user.Tenant == access.Management
	p.refusalList, err = v.recentRefusals(10)
	return view{template: "getting-started", title: "Waiting for your first device", section: "overview", data: p}, err
}

type refusalList struct {
	Refusals []refusalRow
	Missing  []backend.Missing // nodes that did not report their refusals
}

// recentRefusals reads up to limit refused attempts, and names the nodes that did not report
// theirs.
func (v *visit) recentRefusals(limit int) (list refusalList, err error) {
	var all backend.Refusals
	if err := v.get(platform.RefusalsPath, nil, &all); err != nil {
		if isNotFound(err) {
			return list, nil // this node records no refusals
		}
		return list, err
	}
	for _, r := range all.List[:min(limit, len(all.List))] {
		list.Refusals = append(list.Refusals, v.newRefusalRow(&r))
	}
	list.Missing = all.Missing
	return list, nil
}

// newRefusalRow describes a refused attempt. It links to the device if that is known, and to the
// form that adds it otherwise.
func (v *visit) newRefusalRow(r *backend.Refusal) refusalRow {
	row := refusalRow{When: v.clock.Moment(r.Time), Who: r.Endpoint, From: r.Address, Why: r.Reason, What: listenerNames[r.Listener]}
	if row.Who == "" && r.Identity != "" {
		row.Who = "Key “" + r.Identity + "”"
	}
	row.Who = cmp.Or(row.Who, "Unknown")
	if r.Subject != "" {
		row.What += ", " + r.Subject
	}
	if r.Count > 1 {
		row.What += ", " + words.Count(int64(r.Count), "time")
	}
	if r.Device != "" {
		row.Device = deviceAddress(r.Device, "messages")
	} else if v.can(access.DeviceAdmin) {
		row.Add = registerAddress(r)
	}
	return row
}
