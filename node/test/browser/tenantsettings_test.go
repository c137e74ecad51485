package browser

import (
	"fmt"
	"net/http"
	"path"
	"testing"

	"dormouse/codec/coap"
	"dormouse/codec/platform"
	"dormouse/node/app/apptest"
)

// A default of the tenant changes what the server does with a device, unless that has its own setting.
func TestTenantDefaults(t *testing.T) {
	t.Parallel()
	n := start(t, acceptUnknown)
	plain, special := n.device(t, "plain"), n.device(t, "special")
	n.absentDevice(t, "absent")
	n.store(t, http.MethodPut, platform.ObjectsPath+"/"+path.Base(n.page(t, special)), fields{"awakeTimeRegistrationParameter": 0})
	becomes := func(d *apptest.Device, want string) {
		t.Helper()
		if err := apptest.Eventually(func() error {
			var rhythm struct{ State string }
			err := d.Register()
			if n.readJSON(t, platform.DeviceAddress(path.Base(n.page(t, d)), "rhythm"), &rhythm); err == nil && rhythm.State != want {
				err = fmt.Errorf("%s is %s, want %s", d.Name, rhythm.State, want)
			}
			return err
		}); err != nil {
			t.Fatal(err)
		}
	}
	w := open(t, n, desktop)
	w.signIn("admin", apptest.AdminPassword)
	w.press("Settings")
	w.press("Awake time after a message")
	w.see("A change affects 2 devices")
	w.fill("Default of this tenant", "soon")
	w.press("Save")
	w.see("soon")
	w.expected("422")
	w.fill("Default of this tenant", "10 min")
	w.press("Save")
	w.see("Devices use 1 default set by this tenant")
	becomes(plain, "awake")
	becomes(special, "alwaysOn")
	w.visit(n.page(t, plain) + "/settings")
	w.see("10 minutes")
	w.see("Tenant default")
	w.visit(n.page(t, special) + "/settings")
	w.lacks("Tenant default")

	w.visit("/ui/settings/defaults/awakeTimeRegistrationParameter")
	w.fill("Default of this tenant", "")
	w.press("Save")
	w.see("Devices use the server's defaults")
	becomes(plain, "alwaysOn")
}

func TestRetentionPage(t *testing.T) {
	t.Parallel()
	w := open(t, start(t), desktop)
	w.signIn("admin", apptest.AdminPassword)
	w.press("Settings")
	w.press("Retention")
	w.fill("Data", "EVENT")
	w.fill("Days to keep", "30")
	w.press("Save the rule")
	w.see("Measurements are kept for 400 days, events for 30 days, alarms for 400 days")
	w.press("Events")
	w.see("Change the rule")
	w.fill("Days to keep", "60")
	w.press("Save the rule")
	w.see("events for 60 days")
	w.press("Events")
	w.press("Remove this rule")
	w.press("Remove the rule")
	w.see("Measurements, events and alarms are kept for 400 days")
	w.see("Finished operations are kept for 400 days after their end.")
}

func TestConnectorPage(t *testing.T) {
	t.Parallel()
	n := start(t, acceptUnknown)
	d := n.device(t, "meter")
	w := open(t, n, desktop)
	w.signIn("admin", apptest.AdminPassword)
	w.press("Settings")
	w.press("Connector device")
	w.fill("Commands, one per line", "invalidateRegistrationsForEndpoint meter")
	w.press("Run")
	w.within("jobs", "Done")
	if code, err := d.Update(); err != nil || code != coap.NotFound {
		t.Errorf("an Update gets %v, %v", code, err)
	}
	w.until("a link to the file, without a reload", `document.querySelector('#jobs a[href="/ui/devices/import/`+n.file(t)+`"]')`)
}
