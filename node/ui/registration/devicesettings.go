package registration

import (
	"cmp"
	"encoding/json"
	"maps"
	"net/http"
	"slices"
	"strings"
	"time"

	"dormouse/actors/endpoint"
	"dormouse/codec/platform"
	"dormouse/internal/domain/provision"
	"dormouse/node/api"
	"dormouse/node/api/access"
	"dormouse/node/ui/parts/deviceview"
	"dormouse/node/ui/parts/objectview"
	"dormouse/node/ui/parts/operationview"
	"dormouse/node/ui/web"
	"dormouse/node/ui/web/words"
)

// deviceSettingsPage shows the fields of a device configuration, grouped as in the form for a new
// device.
type deviceSettingsPage struct {
	Top       *deviceview.Header
	Groups    []settingGroup
	CanChange bool
	Editing   bool
	Saved     int    // number of settings that were just saved
	Request   string // the curl command that makes the same change
	Bootstrap bool   // the device can be asked to bootstrap
	HasKey    bool   // the device has a pre-shared key for one of the two servers
}

type settingGroup struct {
	ID, Name, TakesEffect string
	Rows                  []settingRow
}

// settingRow is a setting with its effective value and the origin of that value.
type settingRow struct {
	formField
	Shown, From string
	Own         bool // the value is set on this device
	Default     string
	Fixed       bool
	IsKey       bool
	Saved       bool
}

// settingDefault is the value of a setting for a device that has none of its own, with its origin.
type settingDefault struct{ Value, From string }

// unsetMeanings says what an empty value means, for settings without a fixed default.
var unsetMeanings = map[string]string{
	"x509ClientCertificate": "any certificate from a trusted CA",
	"x509CertificateUsage":  "verify against the server's CA (LwM2M 1.1 and later)", "keepFormerKey": "No",
	"bootstrapRawPublicKey": "the same",
	"name":                  "its endpoint name", "bootstrapSecurityMode": "same as Security",
	"lwm2mServerUri":       "this server's public address",
	"defaultMinimumPeriod": "not written", "defaultMaximumPeriod": "not written",
	"notificationIfDisabled": "not written",
	"disableTimeout":         "not written", "bindingMode": "U, or UQ for LwM2M 1.0",
	"awakeTimeRegistrationParameter":  "as specified in the device's registration",
	"serializationFormat":             "as announced by the device",
	"fwUpdateDeliveryMethod":          "as reported by the device",
	"fwUpdateSupportedDeviceProtocol": "as reported by the device",
	"fwUpdateResetMechanism":          "depends on the delivery method",
	"fwUpdateURL":                     "the package's URL",
	"availabilityRequiredInterval":    "registration lifetime plus 2 min",
	"wakeNumber":                      "none, so the device cannot be woken",
}

// settingDefaults returns the default of each setting by name. The tenant's defaults override the
// node's, which override the built-in ones.
func settingDefaults(v *web.Visit) (map[string]settingDefault, error) {
	all := map[string]settingDefault{}
	for _, f := range provision.Fields() {
		all[f.Name] = settingDefault{f.Default, "Default"}
	}
	for name, value := range v.Site.NodeSettings() {
		all[name] = settingDefault{value, "Node setting"}
	}
	var raw json.RawMessage
	err := v.Get(api.DefaultsPath, nil, &raw)
	for name, value := range flatSettings(raw) {
		all[name] = settingDefault{value, fromTenant}
	}
	return all, err
}

// ownSettings returns the settings that are set on a device, by name. The result registered reports
// whether the device has a device configuration. A device that connected without being added by an
// operator has none, and its settings come from its managed object.
func ownSettings(v *web.Visit, d *deviceview.Device) (own map[string]string, registered bool, err error) {
	var raw json.RawMessage
	err = v.Get(platform.RegistrationAddress(d.ID), nil, &raw)
	if !web.IsNotFound(err) {
		return flatSettings(raw), true, err
	}
	err = v.Get(platform.ObjectsPath+"/"+d.ID, nil, &raw)
	if err != nil {
		return nil, false, err
	}
	fragments, err := platform.ParseFragments(raw)
	found := provision.Device{Endpoint: d.Endpoint}.WithFragments(fragments)
	minutes := (&endpoint.Registration{Lifetime: d.Registration.Lifetime}).RequiredMinutes()
	byLifetime := time.Duration(minutes) * time.Minute
	// The API shows the effective limit even if nobody set it. A limit that equals the one derived from
	// the registration lifetime is therefore treated as not set.
	if !found.AutoAvailabilityInterval.Given && found.AvailabilityInterval.Value == byLifetime {
		found.AvailabilityInterval = provision.Optional[time.Duration]{}
	}
	return flatSettings(found.AppendJSON(nil)), false, err
}

// flatSettings flattens a JSON object and its nested objects into one map from field names to values as
// text.
func flatSettings(object json.RawMessage) map[string]string {
	var all map[string]json.RawMessage
	_ = json.Unmarshal(object, &all) // anything but an object gives an empty map
	flat := map[string]string{}
	for name, raw := range all {
		if raw[0] == '{' {
			maps.Copy(flat, flatSettings(raw))
		} else {
			flat[name] = words.ResourceText(raw)
		}
	}
	return flat
}

// settingFields returns the fields that the settings page shows. A device without a device
// configuration (registered is false) has only the fields of its managed object. The field "path",
// which names the device's group, is left out.
func settingFields(registered bool) []provision.Field {
	servers := provision.Field{
		Name: web.ServersField,
		Description: "To configure several LwM2M servers instead of one, enter a JSON list as in the API. " +
			"When you change the list, you must enter the servers' keys again.",
	}
	return slices.DeleteFunc(append(provision.Fields(), servers), func(f provision.Field) bool {
		return f.Need == provision.NeedLater || f.Name == "path" ||
			!registered && !f.Object && f.Name != "endpointId" && f.Name != silenceLimitField
	})
}

// showDeviceSettings shows each setting with its value and origin. If an attempt to save was rejected,
// it shows the user's input again, with the errors.
func showDeviceSettings(v *web.Visit, top *deviceview.Header) (web.View, error) {
	own, registered, err := ownSettings(v, top.Device)
	if err != nil {
		return web.View{}, err
	}
	defaults, err := settingDefaults(v)
	if err != nil {
		return web.View{}, err
	}
	params := v.URL.Query()
	refused := v.FormError != nil && v.PostFormValue("do") == "save"
	p := &deviceSettingsPage{Top: top, CanChange: v.Can(access.DeviceAdmin), Groups: []settingGroup{
		{
			ID: "identity", Name: "Identity",
			TakesEffect: "Changes take effect immediately. A device that uses the old key is rejected.",
		},
		{ID: "bootstrap", Name: "Bootstrap", TakesEffect: "Changes reach the device at its next bootstrap."},
		{ID: "advanced", Name: "Advanced", TakesEffect: "Changes take effect with the next message."},
	}}
	p.Editing = p.CanChange && (params.Has("edit") || refused)
	p.Bootstrap = registered && top.CanOperate && bootstrapTrigger(top.Device) != ""
	p.HasKey = top.Device.Registration.SecurityMode == "PSK" || own["bootstrapPskId"] != ""
	saved := map[string]string{}
	for _, f := range settingFields(registered) {
		if top.Gateway != nil && deviceview.IsGatewaySetting(f.Name) {
			continue
		}
		row := newSettingRow(&f, own, defaults[f.Name])
		if refused {
			row.Value = v.PostForm.Get(f.Name) // web does not restore keys and their identities
		}
		row.Saved = slices.Contains(params["saved"], f.Name)
		if row.Saved {
			saved[f.Name] = row.Value
		}
		if !p.Editing && isForOtherModes(&f, modesOf(func(name string) string { return own[name] })) {
			continue
		}
		group := &p.Groups[stepOf(f.Name)]
		group.Rows = append(group.Rows, row)
	}
	if top.Gateway != nil { // a device behind a gateway has no keys and does not bootstrap
		p.Groups[0].TakesEffect, p.Groups = "Changes take effect immediately.", slices.Delete(p.Groups, 1, 2)
	}
	p.Saved, p.Request = len(saved), settingsRequest(v, top.Device, registered, saved)
	return web.View{Template: "device-settings", Title: "Settings, " + top.Device.Name, Section: "devices", Data: p}, nil
}

// ownValue returns the value that the form shows for a setting, or "" if the device uses the default.
func ownValue(f *provision.Field, own map[string]string) string {
	if f.Name == "type" && own[f.Name] == f.Default { // every managed object has a type, so the default is not its own
		return ""
	}
	return own[f.Name]
}

// newSettingRow builds the row of a setting from the device's own values and the default. It never
// shows a key.
func newSettingRow(f *provision.Field, own map[string]string, usual settingDefault) settingRow {
	value := ownValue(f, own)
	f.Default = usual.Value
	row := settingRow{formField: newFormField(f, value), Own: value != "", Fixed: f.Name == "endpointId"}
	row.IsKey = f.Kind == provision.KindKey
	row.Default = cmp.Or(usual.Value, unsetMeanings[f.Name], "none")
	if f.Need == provision.NeedAlways && row.Choices != nil {
		row.Choices = row.Choices[1:] // a required field has no option for the default
	}
	row.Shown = cmp.Or(value, usual.Value)
	switch {
	case f.Name == web.PrivateKeyField:
		row.Shown = "never shown"
		row.Default = "stays as it is"
	case f.Kind == provision.KindPEM && value != "":
		row.Shown = describePEM(value)
	case f.Kind == provision.KindKey && hasKey(f.Name, own):
		row.Own = true
		row.Shown = "set, never shown"
		row.Default = "stays as it is"
	case f.Name == "lwm2mPskId" && own["securityMode"] == "PSK_GENERATED":
		row.Shown = own["endpointId"]
	case row.Shown == "":
		row.Shown = row.Default
	case f.Kind == provision.KindBoolean:
		row.Shown = map[string]string{"true": "Yes", "false": "No"}[row.Shown]
	case f.Unit != "":
		row.Shown = describeAmount(row.Shown, f.Unit)
	}
	row.From = cmp.Or(usual.From, "Default")
	if row.Own {
		row.From = "This device"
	}
	return row
}

// hasKey reports whether the named pre-shared key is set. The API never returns keys, so hasKey checks
// whether the key's PSK identity is set or the server generates the key.
func hasKey(name string, own map[string]string) bool {
	return own[strings.TrimSuffix(name, "Key")+"Id"] != "" ||
		name == "lwm2mPskKey" && own["securityMode"] == "PSK_GENERATED"
}

// bootstrapTrigger returns the path of the device's resource Bootstrap-Request Trigger, or "" if it
// has none. LwM2M 1.0 lacks that resource.
func bootstrapTrigger(d *deviceview.Device) string {
	for _, o := range objectview.ParseRegisteredObjects(d.Registration.Objects) {
		if o.Object == 1 && len(o.Instances) > 0 && d.Registration.Version != "1.0" {
			return o.Instances[0] + "/9"
		}
	}
	return ""
}

func requestBootstrap(v *web.Visit) (string, error) {
	d, err := deviceview.LoadDevice(v, v.PathValue("id"))
	if err != nil {
		return "", err
	}
	if bootstrapTrigger(d) == "" {
		return "", &web.Error{
			Status:  http.StatusConflict,
			Message: "Cannot request a bootstrap, because the device has no resource that triggers one.",
		}
	}
	id, err := operationview.QueueCommand(v, d.ID, "execute "+bootstrapTrigger(d))
	return web.Root + "operations/" + id, err
}
