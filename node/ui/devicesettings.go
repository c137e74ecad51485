package ui

import (
	"cmp"
	"encoding/json"
	"maps"
	"net/http"
	"slices"
	"strings"

	"dormouse/actors/access"
	"dormouse/codec/platform"
	"dormouse/codec/provision"
)

func init() {
	pages["devices/{id}/settings"] = page{show: showDeviceSettings, acts: map[string]act{"save": saveDeviceSettings, "bootstrap": askForBootstrap}}
	deviceTabs.add(menuItem{order: 100, name: "Settings", address: "settings", needs: access.InventoryRead})
}

// deviceSettingsPage shows the fields of a registration in the groups of the wizard.
type deviceSettingsPage struct {
	Top        *deviceTop
	Groups     []settingGroup
	Registered bool // else the device came by itself, and has the settings of its managed object only
	CanChange  bool
	Editing    bool
	Saved      int    // settings, a moment ago
	Request    string // that changes the same
	Bootstrap  bool   // the device can be asked to bootstrap
}

type settingGroup struct {
	ID, Name, Holds string
	Rows            []settingRow
}

// settingRow is a field with the value that is in force, and where that comes from.
type settingRow struct {
	formField
	Shown, From string
	Own         bool   // set on this device
	Was         string // the value that the form began with
	Default     string
	Fixed       bool
	Saved       bool
}

// settingDefault is what holds for a device that has no value of its own.
type settingDefault struct{ Value, From string }

// unsetSettings say what an empty field means, where it has no fixed default.
var unsetSettings = map[string]string{
	"name": "its endpoint name", "bootstrapSecurityMode": "follows Security", "lwm2mServerUri": "this server's public address",
	"defaultMinimumPeriod": "not written", "defaultMaximumPeriod": "not written", "notificationIfDisabled": "not written",
	"disableTimeout": "not written", "bindingMode": "U, or UQ for LwM2M 1.0", "awakeTimeRegistrationParameter": "as it registers",
	"serializationFormat": "as the device announces", "fwUpdateDeliveryMethod": "as the device says",
	"fwUpdateSupportedDeviceProtocol": "as the device says", "fwUpdateResetMechanism": "follows the delivery",
	"fwUpdateURL": "that of the package", "availabilityRequiredInterval": "its lifetime and 2 min",
}

// settingDefaults are the defaults by the name of their field.
func (v *visit) settingDefaults() (map[string]settingDefault, error) {
	all := map[string]settingDefault{}
	for _, f := range provision.Fields() {
		all[f.Name] = settingDefault{f.Default, "Default"}
	}
	for name, value := range v.site.NodeSettings() {
		all[name] = settingDefault{value, "Node setting"}
	}
	return all, v.addTenantDefaults(all)
}

// ownSettings reads what is set on a device, as texts by the name of their field.
func (v *visit) ownSettings(d *device) (own map[string]string, registered bool, err error) {
	var raw json.RawMessage
	if err = v.get(platform.RegistrationAddress(d.ID), nil, &raw); !missing(err) {
		return flatSettings(raw), true, err
	}
	if err = v.get(platform.ObjectsPath+"/"+d.ID, nil, &raw); err != nil {
		return nil, false, err
	}
	fragments, err := platform.ParseFragments(raw)
	found := provision.Device{Endpoint: d.Endpoint}.WithFragments(fragments)
	return flatSettings(found.AppendJSON(nil)), false, err
}

// flatSettings are the members of a registration, and those of the objects in it.
func flatSettings(object json.RawMessage) map[string]string {
	var all map[string]json.RawMessage
	_ = json.Unmarshal(object, &all) // what is no object has no members
	flat := map[string]string{}
	for name, raw := range all {
		if raw[0] == '{' {
			maps.Copy(flat, flatSettings(raw))
		} else {
			flat[name] = plain(raw)
		}
	}
	return flat
}

// settingFields are those that the page has. The group of a device is no setting.
func settingFields(registered bool) []provision.Field {
	servers := provision.Field{Name: serversField, Description: "In place of one server: a JSON list as in the API. A change must repeat their keys."}
	return slices.DeleteFunc(append(provision.Fields(), servers), func(f provision.Field) bool {
		return f.Need == provision.NeedLater || f.Name == "path" || !registered && !f.Object && f.Name != "endpointId"
	})
}

func showDeviceSettings(v *visit) (view, error) {
	top, err := deviceHead(v, v.PathValue("id"), "settings")
	if err != nil {
		return view{}, err
	}
	own, registered, err := v.ownSettings(top.Device)
	if err != nil {
		return view{}, err
	}
	defaults, err := v.settingDefaults()
	if err != nil {
		return view{}, err
	}
	asked, refused := v.URL.Query(), v.fault != nil && v.PostFormValue("do") == "save"
	p := &deviceSettingsPage{Top: top, Registered: registered, CanChange: v.can(access.DeviceAdmin), Groups: []settingGroup{
		{ID: "identity", Name: "Identity", Holds: "A change holds at once. A device with the old key is refused."},
		{ID: "bootstrap", Name: "Bootstrap", Holds: "A change reaches the device at its next bootstrap."},
		{ID: "advanced", Name: "Advanced", Holds: "A change holds from the next message on."},
	}}
	p.Editing = p.CanChange && (asked.Has("edit") || refused)
	p.Bootstrap = registered && top.CanOperate && bootstrapTrigger(top.Device) != ""
	saved := map[string]string{}
	for _, f := range settingFields(registered) {
		row := settingRowOf(&f, own, defaults[f.Name])
		if refused {
			row.retype(v.PostForm, v.fault.Message)
		}
		if row.Saved = slices.Contains(asked["saved"], f.Name); row.Saved {
			saved[f.Name] = row.Value
		}
		group := &p.Groups[stepOf(f.Name)]
		group.Rows = append(group.Rows, row)
	}
	p.Saved, p.Request = len(saved), v.settingsRequest(top.Device, registered, saved)
	return view{template: "device-settings", title: "Settings, " + top.Device.Name, section: "devices", data: p}, nil
}

func settingRowOf(f *provision.Field, own map[string]string, usual settingDefault) settingRow {
	value := own[f.Name]
	if f.Name == "type" && value == f.Default { // every managed object shows one
		value = ""
	}
	f.Default = usual.Value
	row := settingRow{formField: fieldOf(f, value), Was: value, Own: value != "", Fixed: f.Name == "endpointId"}
	row.Default = cmp.Or(usual.Value, unsetSettings[f.Name], "none")
	if f.Need == provision.NeedAlways && row.Choices != nil {
		row.Choices = row.Choices[1:] // it has no default
	}
	row.Shown = cmp.Or(value, usual.Value)
	switch {
	case f.Kind == provision.KindKey && hasKey(f.Name, own):
		row.Own, row.Shown, row.Default = true, "set, never shown", "stays as it is"
	case f.Name == "lwm2mPskId" && own["securityMode"] == "PSK_GENERATED":
		row.Shown = own["endpointId"]
	case row.Shown == "":
		row.Shown = row.Default
	case f.Kind == provision.KindBoolean:
		row.Shown = map[string]string{"true": "Yes", "false": "No"}[row.Shown]
	case f.Unit != "":
		row.Shown += " " + f.Unit
	}
	if row.From = cmp.Or(usual.From, "Default"); row.Own {
		row.From = "This device"
	}
	return row
}

// hasKey reports that a key is set. The API never shows one, but its identity.
func hasKey(name string, own map[string]string) bool {
	return own[strings.TrimSuffix(name, "Key")+"Id"] != "" || name == "lwm2mPskKey" && own["securityMode"] == "PSK_GENERATED"
}

// bootstrapTrigger is the resource Bootstrap-Request Trigger of a device, "" where it has none:
// it came with LwM2M 1.1.
func bootstrapTrigger(d *device) string {
	for _, o := range objectsOf(d.Registration.Objects) {
		if o.Object == 1 && len(o.instances) > 0 && d.Registration.Version != "1.0" {
			return o.instances[0] + "/9"
		}
	}
	return ""
}

func askForBootstrap(v *visit) (string, error) {
	d, err := v.device(v.PathValue("id"))
	if err != nil {
		return "", err
	}
	if bootstrapTrigger(d) == "" {
		return "", &fault{Status: http.StatusConflict, Message: "The device has no resource that starts a bootstrap."}
	}
	id, err := v.queueCommand(d.ID, "execute "+bootstrapTrigger(d))
	return Root + "operations/" + id, err
}
