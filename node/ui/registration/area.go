// Package registration has the pages that edit device configurations: adding and importing devices,
// the settings of one device, and the tenant's defaults. It also lists rejected connection attempts.
package registration

import (
	"embed"

	"dormouse/internal/domain/provision"
	"dormouse/node/api/access"
	"dormouse/node/ui/parts/deviceview"
	"dormouse/node/ui/web"
)

//go:embed *.html
var templates embed.FS

// Area returns the pages and menu items of this package.
func Area() web.Area {
	return web.Area{
		Templates: templates,
		Pages: map[string]web.Page{
			"settings": {Show: showDefaults},
			"settings/defaults/{setting}": {
				Show: showDefault, Actions: map[string]web.FormAction{"save": web.ChangeAction(saveDefault)},
			},
			"devices/{id}/settings": {
				Show:    deviceview.WithHeader("settings", showDeviceSettings),
				Actions: map[string]web.FormAction{"save": saveDeviceSettings, "bootstrap": requestBootstrap},
			},
			"devices/import": {Show: showImport, MaxUpload: provision.MaxFile + web.MaxFormBytes, UploadsKeys: true,
				Actions: map[string]web.FormAction{
					"import": importFile,
					// The action "check" imports nothing. The page then shows a preview of the first lines.
					"check": web.ShowFormAgain,
				}},
			"devices/import/{operation}": {Show: showImportResult},
			"credentials":                {Show: showKeys},
			"credentials/rotate": {Show: showRotation, FormTimeout: keyChangeTimeout,
				Actions: map[string]web.FormAction{"confirm": web.RequireTypedCount(rotateKeys)}},
			"credentials/retire": {Show: showRetirement, FormTimeout: keyChangeTimeout,
				Actions: map[string]web.FormAction{"confirm": web.RequireTypedCount(retireKeys)}},
			"credentials/allow": web.ConfirmationPage(showBootstrapPermit, permitBootstrap),
			"devices/refused":   {Show: showRefused},
			"devices/new": {Show: showRegister, Actions: map[string]web.FormAction{
				"register": registerDevice,
				// The action "check" adds no device. The page then shows the errors in the input.
				"check":            web.ShowFormAgain,
				"makeKey":          func(v *web.Visit) (string, error) { return generateKey(v, "lwm2mPskKey") },
				"makeBootstrapKey": func(v *web.Visit) (string, error) { return generateKey(v, "bootstrapPskKey") },
			}},
		},
		MainMenu: web.Menu{
			{
				Order: 100, Name: "Settings", Address: "settings", Needs: access.TenantRead, Icon: "settings",
				Section: "settings",
			},
		},
		SearchItems: web.Menu{
			{
				Order: 10, Name: "Add a device", Address: "devices/new", Needs: access.DeviceAdmin,
				Keywords: "register new",
			},
			{
				Order: 20, Name: "Add devices from a file", Address: "devices/import", Needs: access.DeviceAdmin,
				Keywords: "register import upload csv xlsx excel",
			},
			{
				Order: 30, Name: "Rejected devices", Address: "devices/refused", Needs: access.InventoryRead,
				Keywords: "knocked refused rejected unknown wrong key",
			},
			{Order: 38, Name: "Keys of devices", Address: "credentials", Needs: access.CredentialsRead, Keywords: "rotate retire leaked psk"},
			{Order: 140, Name: "Device defaults", Address: "settings", Needs: access.TenantRead},
		},
		DeviceTabs: web.Menu{
			{Order: 100, Section: "Settings", Name: "Settings", Address: "settings", Needs: access.InventoryRead},
		},
		SettingsTabs: web.Menu{
			{Order: 10, Name: "Device defaults", Address: "settings", Needs: access.TenantRead},
		},
	}
}
