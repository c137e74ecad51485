package ui

import (
	"net"
	"net/url"
	"strings"

	"dormouse/actors/access"
	"dormouse/codec/platform"
	"dormouse/node/backend"
	"dormouse/node/ui/words"
)

// firstPage is what there is to do before there is a device.
type firstPage struct {
	Addresses Addresses
	CanAdd    bool
	Simulate  string // the command that starts a simulated device
	Welcome   bool   // it is let in without a registration
	Knocks    []knock
	Missing   []backend.Missing // nodes that did not tell theirs
}

// knock is a device that was refused.
type knock struct {
	When   words.Moment
	Who    string
	What   string // how it came: CoAP, DTLS or bootstrap, and how often
	From   string
	Why    string
	Add    string // address of the form that registers it, "" where that does not help
	Device string // address of the device that it seems to be
}

// hostOf is the host without its port.
func hostOf(hostport string) string {
	if host, _, err := net.SplitHostPort(hostport); err == nil {
		return host
	}
	return strings.Trim(hostport, "[]")
}

// anyDevice says whether the tenant has a device.
func (v *visit) anyDevice() (bool, error) {
	var found struct {
		Objects []struct{ ID string } `json:"managedObjects"`
	}
	err := v.get(platform.ObjectsPath, url.Values{"fragmentType": {"c8y_IsDevice"}, "type": {"c8y_lwm2m"}, "pageSize": {"1"}}, &found)
	return len(found.Objects) > 0, err
}

func showFirst(v *visit) (view, error) {
	p := firstPage{Addresses: v.site.Devices(hostOf(v.Host)), CanAdd: v.can(access.DeviceAdmin)}
	p.Simulate = "bin/dormouse-bench device -n 1 --server '" + p.Addresses.CoAP + "'"
	p.Welcome = v.site.AcceptsUnknown() && v.by.Tenant == access.Management
	list, err := v.knocks(10)
	if err != nil {
		return view{}, err
	}
	p.Knocks, p.Missing = list.shown, list.missing
	return view{template: "first", title: "Waiting for your first device", section: "overview", data: p}, nil
}

type knocks struct {
	shown   []knock
	missing []backend.Missing
}

// knocks are the last devices that were refused.
func (v *visit) knocks(most int) (k knocks, err error) {
	var all backend.Refusals
	if err := v.get(platform.RefusalsPath, nil, &all); err != nil {
		if missing(err) {
			return k, nil // this node keeps none
		}
		return k, err
	}
	for _, r := range all.List[:min(most, len(all.List))] {
		k.shown = append(k.shown, v.knock(&r))
	}
	k.missing = all.Missing
	return k, nil
}

func (v *visit) knock(r *backend.Refusal) knock {
	k := knock{When: v.clock.Moment(r.Time), Who: r.Endpoint, From: r.Address, Why: r.Reason, What: listenerNames[r.Listener]}
	if k.Who == "" && r.Identity != "" {
		k.Who = "Key “" + r.Identity + "”"
	}
	if k.Who == "" {
		k.Who = "Unknown"
	}
	if r.Count > 1 {
		k.What += ", " + words.Count(int64(r.Count), "time")
	}
	if r.Device != "" {
		k.Device = deviceAddress(r.Device, "messages")
	} else if v.can(access.DeviceAdmin) {
		k.Add = registerAddress(r)
	}
	return k
}
