package ui

import (
	"cmp"
	"encoding/json"
	"net/url"
	"strings"
	"time"

	"dormouse/actors/access"
	"dormouse/codec/ids"
	"dormouse/codec/platform"
	"dormouse/node/client"
	"dormouse/node/ui/words"
)

// device is a device of the API, with the further fragments that pages show.
type device struct {
	client.Device
	Position      *position
	AssetParents  struct{ References []groupReference }
	DeviceParents struct{ References []groupReference }
	Availability  struct{ LastMessage optionalTime }
}

// deviceHeader is the heading and the tabs that all pages of a device begin with. A template
// renders it with {{template "device-top" ($.With .Top)}}.
type deviceHeader struct {
	Device  *device
	Address string // URL of the device's first page
	Groups  []pageLink
	Gateway *pageLink // nil unless it is an end device
	About   string    // type, hardware and firmware
	Status  deviceStatus
	Tabs    []deviceTab

	Certificate *sessionCertificate
	Desired     *desiredView // nil: it keeps no profile

	next                          time.Time // estimated time of the next check-in
	Suspended                     bool
	CanName, CanAdmin, CanOperate bool
}

// pageLink is a link with its text.
type pageLink struct{ Name, Address string }

// deviceTab is a link to one of a device's pages.
type deviceTab struct {
	Name, Address, Part string
	Here                bool
	Count, Means        string // a badge: the number of new items, and its label
}

// withDeviceHeader returns the function that shows a tab of the URL's device. It loads the header first.
func withDeviceHeader(tab string, show func(*visit, *deviceHeader) (view, error)) func(*visit) (view, error) {
	return func(v *visit) (view, error) {
		top, err := loadDeviceHeader(v, tab)
		if err != nil {
			return view{}, err
		}
		return show(v, top)
	}
}

// loadDeviceHeader reads the URL's device and builds its header. The current tab is named by the last
// part of its URL, and is "" for the objects.
func loadDeviceHeader(v *visit, tab string) (*deviceHeader, error) {
	d, err := v.device(v.PathValue("id"))
	if err != nil {
		return nil, err
	}
	r, err := v.rhythm(d.ID)
	if err != nil {
		return nil, err
	}
	top := &deviceHeader{
		Device: d, Address: deviceAddress(d.ID, ""), About: describeDevice(d), Status: newDeviceStatus(r, v.clock), Suspended: d.Registration.Suspended, next: r.Next,
		CanName: v.can(access.InventoryWrite), CanAdmin: v.can(access.DeviceAdmin), CanOperate: v.can(access.OperationCreate),
	}
	top.Certificate = v.loadSessionCertificate(d)
	if top.Desired, err = v.loadDesiredState(d.ID); err != nil {
		return nil, err
	}
	if r.State == "neverSeen" {
		if top.Status.First, err = v.loadFirstContact(d); err != nil {
			return nil, err
		}
	} else if r.State != "awake" && r.State != "suspended" {
		top.Status.Refused = v.refusedSince(d, r.LastContact)
	}
	top.Status.showRefusal(r, top.Certificate, v.clock)
	if err := top.showAsEndDevice(v, tab, r); err != nil {
		return nil, err
	}
	for _, p := range d.AssetParents.References {
		top.Groups = append(top.Groups, pageLink{p.Object.Name, Root + "devices?q=" + url.QueryEscape(`group:"`+p.Object.Name+`"`)})
	}
	for _, t := range deviceTabs {
		if !v.can(t.needs) || t.address != tab && !top.offers(t.address) {
			continue
		}
		shown := deviceTab{Name: t.name, Part: t.address, Address: deviceAddress(d.ID, t.address), Here: t.address == tab}
		if t.address == "alarms" {
			shown.Count, shown.Means = openAlarms(d)
		}
		if t.address == "operations" && tab != "operations" && tab != "shell" { // those two tabs show the results themselves
			shown.Count, shown.Means = v.unreadResults(d.ID)
		}
		top.Tabs = append(top.Tabs, shown)
	}
	return top, nil
}

// offers reports whether a tab has anything to show of the device.
func (top *deviceHeader) offers(tab string) bool {
	switch tab {
	case "location":
		return top.Device.hasObject("6") || top.Device.Position.known()
	case "end-devices":
		return top.Gateway == nil && top.Device.hasObject("25")
	case "firmware", "messages":
		return top.Gateway == nil
	case "desired":
		return top.Desired != nil
	}
	return true
}

// device reads a device by its ID. The status is 404 also if the managed object is no LwM2M device.
func (v *visit) device(id string) (*device, error) {
	if _, err := ids.ParseObject(id); err != nil {
		return nil, &pageError{Status: 404, Message: "There is no device with the ID " + id + "."}
	}
	d := &device{}
	if err := v.get(platform.ObjectsPath+"/"+id, url.Values{"withParents": {"true"}, "withChildren": {"false"}}, &d.Device); err != nil {
		return nil, err
	}
	if d.Endpoint == "" {
		return nil, &pageError{Status: 404, Message: "“" + d.Name + "” is not an LwM2M device."}
	}
	for name, field := range map[string]any{"c8y_Position": &d.Position, "assetParents": &d.AssetParents, "deviceParents": &d.DeviceParents, "c8y_Availability": &d.Availability} {
		_ = json.Unmarshal(d.Members[name], field) // a fragment that is absent or malformed stays empty
	}
	return d, nil
}

// deviceAddress returns the URL of a tab of a device. The tab "" is its first page.
func deviceAddress(id, part string) string {
	return strings.TrimSuffix(Root+"devices/"+id+"/"+part, "/")
}

// hasObject reports whether the device has registered the object.
func (d *device) hasObject(object string) bool {
	for _, o := range d.Registration.Objects {
		if o, _, _ = strings.Cut(o, ";"); o == "/"+object || strings.HasPrefix(o, "/"+object+"/") {
			return true
		}
	}
	return false
}

// describeDevice names a device's type, hardware and firmware, as in "Acme Water meter, firmware
// 4.2.1".
func describeDevice(d *device) string {
	var parts []string
	what := strings.TrimSpace(d.Hardware.Manufacturer + " " + strings.TrimPrefix(d.Hardware.Model, d.Hardware.Manufacturer+" "))
	if d.Type != "" && d.Type != "c8y_lwm2m" {
		parts = append(parts, d.Type)
	}
	if what != "" {
		parts = append(parts, what)
	}
	firmware := cmp.Or(d.Firmware.Version, d.Hardware.Revision) // the platform stores /3/0/3, the firmware version, there
	if firmware != "" {
		parts = append(parts, "firmware "+firmware)
	}
	return strings.Join(parts, ", ")
}

// openAlarms returns the count and the label for the tab Alarms. Both are "" if no alarm is open.
func openAlarms(d *device) (count, means string) {
	open := int64(0)
	for _, n := range d.Alarms {
		open += n
	}
	if open == 0 {
		return "", ""
	}
	return words.Number(open), "open"
}
