package registration

import (
	"cmp"
	"encoding/json"
	"maps"
	"net/http"
	"net/url"
	"slices"
	"strings"

	"dormouse/codec/platform"
	"dormouse/internal/domain/provision"
	"dormouse/node/api"
	"dormouse/node/ui/parts/deviceview"
	"dormouse/node/ui/web"
)

// changedSettings returns the posted fields that differ from the device's own settings. An empty value resets a
// setting to its default.
func changedSettings(form url.Values, own map[string]string, fields []provision.Field) map[string]string {
	changed := map[string]string{}
	for _, f := range fields {
		value := apiValue(&f, form.Get(f.Name))
		if form.Has(f.Name) && web.NormalizeText(value) != web.NormalizeText(ownValue(&f, own)) {
			changed[f.Name] = value
		}
	}
	wanted := map[string]string{}
	maps.Copy(wanted, own)
	maps.Copy(wanted, changed)
	// The form never shows a key, so the user cannot clear it. Remove the key automatically when a
	// connection no longer uses one.
	for connection, mode := range map[string]string{"lwm2m": "securityMode", "bootstrap": "bootstrapSecurityMode"} {
		identity := connection + "PskId"
		oldMode := cmp.Or(own[mode], own["securityMode"])
		newMode := cmp.Or(wanted[mode], wanted["securityMode"])
		hadKey := own[identity] != ""
		leavesPSK := newMode != oldMode && newMode != "PSK"
		if hadKey && (wanted[identity] == "" || leavesPSK) {
			changed[identity] = ""
			changed[connection+"PskKey"] = ""
		}
	}
	clearKeyPairSettings(own, wanted, fields, changed)
	return changed
}

// settingsChange returns the path and the body of the PUT that changes a device's settings. If an
// operator added the device (registered is true), the request changes the device configuration.
// Otherwise it changes the managed object.
func settingsChange(
	d *deviceview.Device, registered bool, changed map[string]string,
) (path string, body platform.Members, err error) {
	body = platform.Members{}
	for name, value := range changed {
		body[name] = platform.Encode(value)
	}
	if list := changed[web.ServersField]; json.Valid([]byte(list)) {
		body[web.ServersField] = json.RawMessage(list)
	}
	if registered {
		return platform.RegistrationAddress(d.ID), body, nil
	}
	// The API accepts any value in a managed object, so validate the values here with the rules for a
	// device configuration.
	text, _ := json.Marshal(changed) // a map of strings always encodes
	checked, _, err := provision.Device{Endpoint: d.Endpoint, Mode: "NO_SEC"}.Change(text, provision.Rules{})
	if err != nil {
		return "", nil, api.RefuseFaults(err)
	}
	fragments := checked.Fragments()
	clear(body)
	for name := range changed {
		if name == silenceLimitField {
			name = silenceLimitFragment
		}
		body[name] = fragments.Get(name)
	}
	return platform.ObjectsPath + "/" + d.ID, body, nil
}

// settingsRequest returns the curl command that makes the same change, with placeholders for keys.
func settingsRequest(v *web.Visit, d *deviceview.Device, registered bool, changed map[string]string) string {
	if _, keyChanged := changed[web.PrivateKeyField]; keyChanged {
		changed[web.PrivateKeyField] = "THE KEY IN PEM, OR EMPTY"
	}
	for _, key := range []string{"lwm2mPskKey", "bootstrapPskKey"} {
		identity, identityChanged := changed[strings.TrimSuffix(key, "Key")+"Id"]
		keyRemoved := identityChanged && identity == ""
		if _, keyChanged := changed[key]; keyChanged && !keyRemoved {
			changed[key] = "THE KEY IN HEX"
		}
	}
	path, body, err := settingsChange(d, registered, changed)
	if err != nil {
		return ""
	}
	return web.CurlCommand(v, http.MethodPut, path, body)
}

// saveDeviceSettings stores the changed settings, and redirects to a page that marks them as saved.
func saveDeviceSettings(v *web.Visit) (string, error) {
	d, err := deviceview.LoadDevice(v, v.PathValue("id"))
	if err != nil {
		return "", err
	}
	own, registered, err := ownSettings(v, d)
	if err != nil {
		return "", err
	}
	edited := maps.Clone(v.PostForm)
	maps.DeleteFunc(edited, func(name string, _ []string) bool { return !web.IsEdited(v, name) })
	changed := changedSettings(edited, own, settingFields(registered))
	err = pairSilenceSettings(own, changed)
	if err != nil {
		return "", err
	}
	if len(changed) == 0 {
		return v.URL.Path, nil
	}
	path, body, err := settingsChange(d, registered, changed)
	if err != nil {
		return "", err
	}
	saved := url.Values{"saved": slices.Sorted(maps.Keys(changed))}
	return v.URL.Path + "?" + saved.Encode(), v.Do(http.MethodPut, path, body, nil)
}
