package ui

import (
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
	Position     *position
	AssetParents struct{ References []groupReference }
	Availability struct{ LastMessage instant }
}

// deviceTop is the head of a device and its tabs: what every page of a device begins with.
// A template writes it by {{template "device-top" ($.With .Top)}}.
type deviceTop struct {
	Device  *device
	Address string // of its first page
	Groups  []named
	About   string // type, hardware and firmware
	Stands  standing
	Tabs    []deviceTab

	next                          time.Time // check-in, by estimate
	Suspended                     bool
	CanName, CanAdmin, CanOperate bool
}

// named is a link.
type named struct{ Name, Address string }

// deviceTab is one of a device's pages.
type deviceTab struct {
	Name, Address, Part string
	Here                bool
	Count, Means        string // what is new there
}

// deviceHead reads what stands above the page of a device: tab is the last part of its
// address, "" for its objects.
func deviceHead(v *visit, id, tab string) (*deviceTop, error) {
	d, err := v.device(id)
	if err != nil {
		return nil, err
	}
	r, err := v.rhythm(d)
	if err != nil {
		return nil, err
	}
	top := &deviceTop{
		Device: d, Address: deviceAddress(d.ID, ""), About: aboutDevice(d), Stands: standingOf(r, v.clock), Suspended: d.Registration.Suspended, next: r.Next,
		CanName: v.can(access.InventoryWrite), CanAdmin: v.can(access.DeviceAdmin), CanOperate: v.can(access.OperationCreate),
	}
	if r.State == "neverSeen" {
		if top.Stands.First, err = v.firstCall(d); err != nil {
			return nil, err
		}
	} else if r.State != "awake" && r.State != "suspended" {
		top.Stands.Refused = v.refusedSince(d, r.LastContact)
	}
	for _, p := range d.AssetParents.References {
		top.Groups = append(top.Groups, named{p.Object.Name, Root + "devices?q=" + url.QueryEscape(`group:"`+p.Object.Name+`"`)})
	}
	for _, t := range deviceTabs {
		if !v.can(t.needs) || t.address == "location" && !d.has("6") {
			continue
		}
		shown := deviceTab{Name: t.name, Part: t.address, Address: deviceAddress(d.ID, t.address), Here: t.address == tab}
		if t.address == "alarms" {
			shown.Count, shown.Means = openAlarms(d)
		}
		if t.address == "operations" && tab != "operations" && tab != "shell" { // those two show the results
			shown.Count, shown.Means = v.unreadResults(d.ID)
		}
		top.Tabs = append(top.Tabs, shown)
	}
	return top, nil
}

// device is one by its ID. What is no device has no such page.
func (v *visit) device(id string) (*device, error) {
	if _, err := ids.ParseObject(id); err != nil {
		return nil, &fault{Status: 404, Message: "There is no device with the ID " + id + "."}
	}
	d := &device{}
	if err := v.get(platform.ObjectsPath+"/"+id, url.Values{"withParents": {"true"}, "withChildren": {"false"}}, &d.Device); err != nil {
		return nil, err
	}
	if d.Endpoint == "" {
		return nil, &fault{Status: 404, Message: "“" + d.Name + "” is no device that speaks LwM2M."}
	}
	for name, field := range map[string]any{"c8y_Position": &d.Position, "assetParents": &d.AssetParents, "c8y_Availability": &d.Availability} {
		_ = json.Unmarshal(d.Members[name], field) // a fragment that is absent or malformed stays empty
	}
	return d, nil
}

// deviceAddress is that of a page of a device.
func deviceAddress(id, part string) string {
	return strings.TrimSuffix(Root+"devices/"+id+"/"+part, "/")
}

// has says whether the device registered an object.
func (d *device) has(object string) bool {
	for _, o := range d.Registration.Objects {
		if o, _, _ = strings.Cut(o, ";"); o == "/"+object || strings.HasPrefix(o, "/"+object+"/") {
			return true
		}
	}
	return false
}

// aboutDevice is what it is: "Acme Water meter, firmware 4.2.1".
func aboutDevice(d *device) string {
	var said []string
	what := strings.TrimSpace(d.Hardware.Manufacturer + " " + strings.TrimPrefix(d.Hardware.Model, d.Hardware.Manufacturer+" "))
	if d.Type != "" && d.Type != "c8y_lwm2m" {
		said = append(said, d.Type)
	}
	if what != "" {
		said = append(said, what)
	}
	firmware := d.Firmware.Version
	if firmware == "" {
		firmware = d.Hardware.Revision // /3/0/3, by the platform's custom
	}
	if firmware != "" {
		said = append(said, "firmware "+firmware)
	}
	return strings.Join(said, ", ")
}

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
