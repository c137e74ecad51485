package deviceview

import (
	"cmp"
	"encoding/json"
	"net/http"
	"net/url"
	"strings"
	"time"

	"dormouse/codec/ids"
	"dormouse/codec/platform"
	"dormouse/node/api/access"
	"dormouse/node/client"
	"dormouse/node/ui/parts/campaignview"
	"dormouse/node/ui/parts/fleetview"
	"dormouse/node/ui/web"
	"dormouse/node/ui/web/words"
)

// Device is a device as the API returns it, with its parsed position.
type Device struct {
	client.Device
	Position *Position
}

// Header is the heading and the tabs that all pages of a device begin with. A template
// renders it with {{template "device-top" ($.With .Top)}}.
type Header struct {
	Device       *Device
	Address      string // URL of the device's first page
	Groups       []web.Link
	Gateway      *web.Link // nil unless the device is an end device behind a gateway
	About        string    // type, hardware and firmware
	Status       deviceStatus
	Tabs         []deviceTab
	Pages        []web.Tab // the pages that share the current tab, if there are several
	ChangeGroups string    // link to the page that changes the groups, or ""

	Replacements []replacementNote
	Erasure      *ErasureNote // only on the first tab

	Certificate *sessionCertificate
	Desired     *campaignview.DesiredState // nil if the device has no desired state

	Next                          time.Time // estimated time of the next check-in
	Suspended                     bool
	CanName, CanAdmin, CanOperate bool
}

// WithHeader returns the Show function for a tab of a device's page. That function loads the header of the
// device that the URL names, and passes the header to show.
func WithHeader(tab string, show func(*web.Visit, *Header) (web.View, error)) func(*web.Visit) (web.View, error) {
	return func(v *web.Visit) (web.View, error) {
		top, err := LoadHeader(v, tab)
		if err != nil {
			return web.View{}, err
		}
		return show(v, top)
	}
}

// LoadHeader reads the device that the URL names, and builds its header. The argument tab is the last segment
// of the current tab's URL, or "" for the tab that shows the device's objects.
func LoadHeader(v *web.Visit, tab string) (*Header, error) {
	d, err := LoadDevice(v, v.PathValue("id"))
	if err != nil {
		return nil, err
	}
	r, err := LoadRhythm(v, d.ID)
	if err != nil {
		return nil, err
	}
	top := &Header{
		Device: d, Address: web.DeviceURL(d.ID, ""), About: describeDevice(d), Status: newDeviceStatus(r, v.Clock),
		Suspended: d.Registration.Suspended, Next: r.Next.Time,
		CanName: v.Can(access.InventoryWrite), CanAdmin: v.Can(access.DeviceAdmin),
		CanOperate: v.CanInScope(access.OperationCreate),
	}
	top.Certificate = loadSessionCertificate(v, d)
	top.Desired, err = campaignview.LoadDesiredState(v, d.ID)
	if err != nil {
		return nil, err
	}
	switch {
	case v.IsLimited(): // device configurations and rejected connection attempts are not available to such a user
	case r.State == "neverSeen":
		top.Status.First, err = LoadFirstContact(v, d)
		if err != nil {
			return nil, err
		}
	case r.State != "awake" && r.State != "suspended":
		top.Status.Refused = rejectedAttemptSince(v, d, r.LastContact.Time)
	}
	top.Status.showRejection(r, top.Certificate, v.Clock)
	if err := top.showAsEndDevice(v, tab, r); err != nil {
		return nil, err
	}
	if err := top.showReplacement(v); err != nil {
		return nil, err
	}
	if tab == "" {
		top.Erasure = LoadErasure(v, d)
	}
	for _, p := range d.AssetParents.References {
		link := fleetview.LinkToGroup(p.Object.ID, p.Object.Name)
		top.Groups = append(top.Groups, web.Link{Name: link.Name, Address: link.Address})
	}
	if top.CanName {
		top.ChangeGroups = web.DeviceURL(d.ID, "groups")
	}
	top.addTabs(v, tab)
	return top, nil
}

// LoadDevice reads a device by its ID. It also returns a 404 error if the managed object exists but is not an
// LwM2M device.
func LoadDevice(v *web.Visit, id string) (*Device, error) {
	if _, err := ids.ParseObject(id); err != nil {
		return nil, web.NewError(http.StatusNotFound, "There is no device with the ID "+id+".")
	}
	d := &Device{}
	if err := v.Get(platform.ObjectsPath+"/"+id, url.Values{
		"withParents": {"true"}, "withChildren": {"false"},
	}, &d.Device); err != nil {
		return nil, err
	}
	if d.Endpoint == "" {
		return nil, web.NewError(http.StatusNotFound, "“"+d.Name+"” is not an LwM2M device.")
	}
	_ = json.Unmarshal(d.Members["c8y_Position"], &d.Position) // a fragment that is absent or malformed stays empty
	return d, nil
}

// HasObject reports whether the device has registered the object.
func (d *Device) HasObject(object string) bool {
	for _, o := range d.Registration.Objects {
		o, _, _ = strings.Cut(o, ";")
		if o == "/"+object || strings.HasPrefix(o, "/"+object+"/") {
			return true
		}
	}
	return false
}

// describeDevice names a device's type, hardware and firmware, as in "Acme Water meter, firmware
// 4.2.1".
func describeDevice(d *Device) string {
	var parts []string
	what := strings.TrimSpace(d.Hardware.Manufacturer + " " +
		strings.TrimPrefix(d.Hardware.Model, d.Hardware.Manufacturer+" "))
	if d.Type != "" && d.Type != "c8y_lwm2m" {
		parts = append(parts, words.TypeName(d.Type))
	}
	if what != "" {
		parts = append(parts, what)
	}
	// Cumulocity IoT stores the firmware version, /3/0/3, as the hardware revision.
	firmware := cmp.Or(d.Firmware.Version, d.Hardware.Revision)
	if firmware != "" {
		parts = append(parts, "firmware "+firmware)
	}
	return strings.Join(parts, ", ")
}
