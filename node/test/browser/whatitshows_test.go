package browser

import (
	"errors"
	"fmt"
	"net/http"
	"path"
	"strconv"
	"strings"
	"testing"
	"time"

	"github.com/chromedp/chromedp"

	"dormouse/bench/device/secure"
	"dormouse/codec/platform"
	"dormouse/node/app/apptest"
	"dormouse/node/service/wakeup"
)

// The tests in this file check that a page acts on what the user sees, keeps what the user has typed, and says what it has
// done. The cases of each test share one node and one window.

// download presses a link, and returns the file that it leads to.
func (w *window) download(name string) string {
	w.t.Helper()
	ask[bool](w, `window.file = undefined, HTMLAnchorElement.prototype.click = function () {
		if (this.isConnected) this.dispatchEvent(new MouseEvent("click", {bubbles: true, cancelable: true}));
		else fetch(this.href).then((answer) => answer.text()).then((text) => window.file = text);
	}, true`)
	w.press(name)
	w.until("the file", `window.file !== undefined`)
	return ask[string](w, `window.file`)
}

// seeValue waits until the field with a name has a value.
func (w *window) seeValue(name, value string) {
	w.t.Helper()
	w.until("the input "+value, `document.querySelector("main [name='`+name+`']:not([type=hidden])").value === `+quoted(value))
}

func TestPagesOfUsersDoWhatTheyShow(t *testing.T) {
	t.Parallel()
	n := start(t)
	n.assignToGroup(t, "North/Harbour")
	n.store(t, http.MethodPost, platform.TenantsPath, fields{"id": "beta", "adminName": "kim", "adminPass": goodPassword})
	for _, name := range []string{"ann", "anna"} {
		n.store(t, http.MethodPost, "/user/management/users", fields{"userName": name, "password": goodPassword, "accessRoles": []string{"reader"}})
	}
	long := strings.Repeat("long", 25)
	n.store(t, http.MethodPut, "/user/management/users/ann", fields{
		"accessRoles": []string{"platform-admin"}, "firstName": long, "lastName": long, "email": long + "@example.com", "enabled": false,
	})
	answers(t, n.As("management/ann", goodPassword), http.StatusUnauthorized, http.MethodGet, platform.ObjectsPath)
	w := open(t, n, desktop)
	w.signIn("admin", apptest.AdminPassword)

	// The audit log names the role, opens to the full entry, and exports all of it for the visible filter.
	w.visit("/ui/people/audit")
	w.see("changed the user ann: roles from reader to platform-admin")
	w.until("the full entry", `[...document.querySelectorAll(".audit tr")].find(row => row.innerText.includes("changed the user ann")).querySelector("details").open = true`)
	w.see("lastName\n" + long)
	w.inspectInPlace("audit-entry")
	w.fill("Search terms", "platform-admin ann")
	file := w.download("CSV")
	if strings.Count(file, "\n") != 2 || !strings.Contains(file, "last name from nothing to "+long) || strings.Contains(file, "…") {
		t.Errorf("the export is %s", file)
	}
	w.fill("Until", "2020-01-01")
	file = w.download("CSV")
	if strings.Count(file, "\n") != 1 {
		t.Errorf("the export until 2020 is %s", file)
	}

	// A user's last changes are those about the user.
	w.visit("/ui/people/users/ann")
	w.within("changes", "admin changed the user ann: roles from reader")
	w.lacks("anna")
	w.picture("user-changes")

	// A group that was only typed counts.
	w.visit("/ui/people")
	w.fill("User name", "fitter")
	w.fill("First password", goodPassword)
	w.fill("Search and add to Device groups", "harbour")
	w.press("Add the user")
	w.see("You have entered device groups, but chosen “All devices”")
	w.expected("422")
	w.fill("First password", goodPassword)
	w.fill("Device groups", "")
	w.choose("Only some groups")
	w.fill("Search and add to Device groups", "North/Harbour ")
	w.press("Add the user")
	w.see("The user fitter has been added.")
	w.see("Limited to North/Harbour")

	// The tabs and links of another tenant stay in that tenant.
	w.visit("/ui/tenants/beta/users")
	w.lacks("The user fitter has been added.")
	w.press("Login policy")
	w.see("Login policy of beta")
	w.fill("Minimum length of new passwords", "17")
	w.press("Save")
	w.see("The login policy of the tenant beta has been changed.")
	w.inspectInPlace("tenant-policy")
	for tenant, isChanged := range map[string]bool{"beta": true, "management": false} {
		policy := n.expect(t, http.StatusOK, http.MethodGet, "/user/"+tenant+"/loginPolicy", "")
		if strings.Contains(policy, "17") != isChanged {
			t.Errorf("the policy of %s is %s", tenant, policy)
		}
	}
	for _, page := range []string{"users", "users/kim", "policy", "audit"} {
		w.visit("/ui/tenants/beta/" + page)
		leaving := ask[[]string](w, `[...document.querySelectorAll("main a")].map(a => a.pathname).filter(p => !/^\/ui\/tenants(\/beta|$)/.test(p))`)
		if len(leaving) > 0 {
			t.Errorf("the page %s of beta links to %q", page, leaving)
		}
	}
	w.see("changed the login policy")
	w.lacks("fitter")

	// The attempt of the disabled user, whose password was right, has meanwhile been summed up.
	waitFor(t, patience, func() error {
		if !strings.Contains(n.expect(t, http.StatusOK, http.MethodGet, platform.AuditPath+"?activity=login.", ""), "user/ann") {
			return errors.New("the failed login has no entry")
		}
		return nil
	})
	w.visit("/ui/people/audit")
	w.see("counted failed logins of ann: 1 attempt while the account was disabled")

	// Only a platform admin sees the log of another tenant.
	r := readerAs(t, n, "beta/kim", goodPassword)
	response, err := r.Get(r.base + "/ui/tenants/management/audit.csv")
	if err != nil || response.StatusCode != http.StatusForbidden {
		t.Fatalf("another tenant's log is answered with %v, %v", response, err)
	}
	response.Body.Close()
}

func TestAlarmButtonsDoWhatTheyShow(t *testing.T) {
	t.Parallel()
	n := start(t)
	for i, severity := range []string{"WARNING", "CRITICAL", "CRITICAL", "CRITICAL"} {
		id := n.absentDevice(t, "meter-"+string(rune('a'+i)))
		n.store(t, http.MethodPost, platform.AlarmsPath, fields{
			"source": fields{"id": id}, "type": "leak", "severity": severity, "text": "Leak since 2027-01-09 08:00 UTC",
			"time": time.Now().Add(-time.Duration(i) * time.Minute),
		})
	}
	expectCount := func(status, want string) {
		t.Helper()
		got := strings.TrimSpace(n.expect(t, http.StatusOK, http.MethodGet, platform.AlarmsPath+"/count?status="+status, ""))
		if got != want {
			t.Errorf("%s alarms are %s, want %s", got, status, want)
		}
	}
	w := open(t, n, desktop)
	w.signIn("admin", apptest.AdminPassword)
	w.visit("/ui/me")
	w.until("the zone", `document.querySelector("main [name=zone]").value = "Asia/Tokyo"`)
	ask[bool](w, `document.querySelector("main [name=zone]").form.querySelector("button").click(), true`)
	w.see("Your preferences have been saved.")

	// A narrower filter applies to the button at once. A wider one is only applied.
	w.visit("/ui/alarms")
	w.see("Leak since 9 Jan 2027, 17:00")
	w.until("the choice", `document.querySelector("[name=severity]").value = "WARNING"`) // as the arrow keys do
	w.press("Acknowledge all 4")
	w.see("1 alarm has been acknowledged.")
	expectCount("ACKNOWLEDGED", "1")
	w.visit("/ui/alarms?severity=CRITICAL")
	w.until("the scripts", `document.querySelector("[name=severity]").value = "", true`)
	w.press("Acknowledge all 3")
	w.see("Your filter has been applied, and nothing else has been done.")
	expectCount("ACKNOWLEDGED", "1")

	w.press("Acknowledge")
	w.see("of meter-b has been acknowledged.")
	w.press("Undo")
	w.see("of meter-b has been marked as new.")
	expectCount("ACKNOWLEDGED", "1")

	// Cleared alarms keep their rows, so a second click at the same place does nothing.
	for i, name := range []string{"meter-b", "meter-c"} {
		at := ask[[]float64](w, `(box => [box.x + box.width / 2, box.y + box.height / 2])(document.querySelectorAll(".alarms [value=clear]")[1].getBoundingClientRect())`)
		w.do(chromedp.MouseClickXY(at[0], at[1]))
		w.see("of " + name + " has been cleared.")
		if under := ask[string](w, fmt.Sprintf(`document.elementFromPoint(%f, %f).closest("tr").innerText`, at[0], at[1])); !strings.Contains(under, name) {
			t.Errorf("the pointer is now on %q", under)
		}
		w.do(chromedp.MouseClickXY(at[0], at[1]))
		w.until("the rows", `document.querySelectorAll(".alarms tbody tr").length === 4`)
		expectCount("CLEARED", strconv.Itoa(i+1))
	}
	w.inspectInPlace("alarms-cleared")

	w.withoutScripts().visit("/ui/alarms")
	w.lacks("meter-b")
	w.see("Acknowledge 1 alarm")
	ask[string](w, `document.querySelector("[name=severity]").value = "WARNING"`)
	w.lacks("Acknowledge 1 alarm")
}

func TestFormsKeepTheirInput(t *testing.T) {
	t.Parallel()
	n := start(t)
	id := n.absentDevice(t, "meter")
	n.store(t, http.MethodPost, platform.RetentionPath, fields{"dataType": "EVENT", "maximumAge": 60})
	w := open(t, n, desktop)
	w.signIn("admin", apptest.AdminPassword)

	// Saving one form keeps the input of the other.
	w.visit("/ui/devices/" + id + "/attributes")
	w.fill("Latitude", "53.5")
	w.fill("Longitude", "9.9")
	w.fill("Name of a new attribute", "floor")
	w.fill("Value of the new attribute", "3")
	w.press("Save the attributes")
	w.see("The attributes have been changed.")
	w.see("Your input in this form has not been saved yet.")
	w.seeValue("latitude", "53.5")
	w.picture("attributes-unsaved")
	w.press("Save the position")
	w.see("The position has been changed.")
	w.lacks("has not been saved yet")
	w.seeValue("attr-floor", "3")

	// A second rule for the same data changes the first one, and "Cancel" returns to the input.
	w.visit("/ui/settings/retention")
	w.fill("Data", "EVENT")
	w.fill("Days to keep", "30")
	w.press("Save the rule")
	w.see("A rule already keeps this data for 60 days.")
	w.press("Cancel")
	w.see("Nothing was changed. The form still has your input.")
	w.see("events for 60 days")
	w.seeValue("days", "30")
	w.picture("retention-cancelled")
	w.press("Save the rule")
	w.see("What you have entered\nData\nEvents\nDays to keep\n30")
	w.press("Save the rule")
	w.see("events for 30 days")
	w.lacks("60 days")
	w.expected("409")

	// The error about a secret marks the field that accepts it.
	w.visit("/ui/settings/waking")
	w.fill("URL", "https://sms.example.com/a")
	w.fill("Headers, one per line", "Authorization: Bearer {{secret.token}}")
	w.fill("New secrets", "first")
	w.press("Save the webhook")
	w.see("The webhook has been stored.")
	w.fill("URL", "https://sms.example.com/b")
	w.press("Save the webhook")
	w.until("the marked field", `document.querySelector("[aria-invalid]").name === "secret-token"`)
	w.picture("waking-secret")
	w.expected("422")
	w.fill("Secret token", "second")
	w.press("Save the webhook")
	w.see("The webhook has been stored.")
	w.seeValue("url", "https://sms.example.com/b")
}

func TestPagesOfDevicesSayWhatIsTrue(t *testing.T) {
	t.Parallel()
	n := start(t, acceptUnknown)
	d := n.device(t, "pump")
	page := n.page(t, d)
	n.assignToGroup(t, "North/Harbour", path.Base(page))
	n.assignToGroup(t, "Pumps", path.Base(page))
	n.keyedDevice(t, "keyed")
	worn := path.Base(n.keyedDevice(t, "keyed-worn"))
	w := open(t, n, desktop)
	w.signIn("admin", apptest.AdminPassword)

	// Two groups do not look nested in the breadcrumb.
	w.visit(page)
	crumb := ask[string](w, `document.querySelector(".crumb").innerText`)
	if crumb != "Devices / Harbour · also in Pumps" && crumb != "Devices / Pumps · also in Harbour" {
		t.Errorf("the breadcrumb is %q", crumb)
	}

	// A rejection for a suspension ends with the suspension.
	w.press("More actions")
	w.press("Suspend")
	w.see("The device pump has been suspended.")
	n.knock(t, "pump")
	w.inspectInPlace("device-suspended")
	w.press("Undo")
	w.see("The device pump has been resumed")
	w.lacks("is suspended")
	w.picture("device-resumed")

	// A single result has the actions of a list, and the form for a profile says whom it covers.
	n.waitForCount(t, "group:Pumps", 1)
	w.visit("/ui/devices?q=group:Pumps")
	w.see("For the whole list, 1 device")
	w.picture("devices-single")
	w.fill("Filter", "group:Harbour")
	w.press("Set and keep a value")
	w.see("Devices that match later are not included.")
	w.until("the visible filter", `new URLSearchParams(location.search).get("q").includes("group") && !location.search.includes("Pumps")`)
	w.picture("keep-group")

	// The pages about keys name the devices.
	n.expect(t, http.StatusOK, http.MethodPut, platform.DeviceAddress(worn, "replacement"), `{"device":"`+n.absentDevice(t, "spare")+`"}`)
	n.waitForCount(t, "state:replaced", 1)
	w.visit("/ui/credentials/rotate?q=keyed*")
	w.see("The rotation does not wait for 1 replaced device.")
	w.press("Rotate the keys")
	w.see("Saved with warnings")
	n.waitForCount(t, "key:old", 2)
	w.visit("/ui/credentials?q=")
	w.see("An older key is still valid for 1 of 1 device")
	w.see("only if you undo the replacement. older key valid\nkeyed-worn")
	w.see("0 devices use their new key.")
	w.until("the device", `document.querySelector("main td .sub a").innerText === "keyed"`)
	w.inspectInPlace("keys-named")
	w.press("Retire older keys…")
	w.see("will lock out 1 device. This concerns keyed. It also ends the older keys of 1 replaced device")
	w.picture("keys-retire")

	// The page names a device as soon as it uses its new key, before any key has been retired.
	n.keyedDevice(t, "lock")
	n.expect(t, http.StatusOK, http.MethodPost, platform.CredentialsPath+"/rotate", fmt.Sprintf(`{"endpointId":"lock","lwm2mPskKey":"%x"}`, rightKey))
	err := n.sendOverDTLS(t.Context(), secure.Options{Identity: "lock", Key: rightKey}, d.Registration("lock"))
	if err != nil {
		t.Fatal(err)
	}
	n.waitForCount(t, "key:inUse", 1)
	w.visit("/ui/credentials?q=")
	w.see("1 device uses its new key: lock.")
	w.see("new key in use\nlock")
}

func TestAFailingReceiverIsNamedAsSuch(t *testing.T) {
	t.Parallel()
	hook := newReceiver(t, http.StatusServiceUnavailable)
	n := start(t, maySendOut)
	id := n.store(t, http.MethodPost, platform.RegistrationsPath, fields{"endpointId": "valve", "securityMode": "NO_SEC", "wakeNumber": "+491700"})
	n.expect(t, http.StatusOK, http.MethodPut, wakeup.Path, `{"url":"`+hook.url+`"}`)
	n.store(t, http.MethodPost, subscriptionsPath, fields{"name": "plant", "kinds": []string{"events"}, "target": fields{"type": "webhook", "url": hook.url}})
	n.store(t, http.MethodPost, "/event/events", fields{"source": fields{"id": id}, "type": "note", "text": "Checked", "time": time.Now()})
	w := open(t, n, desktop)
	w.signIn("admin", apptest.AdminPassword)

	// Waking says which device's call has failed.
	w.visit("/ui/settings/waking")
	w.fill("Endpoint name of a device", "valve")
	w.press("Make a test call")
	w.see("The test call has failed.")
	w.until("the device", `document.querySelector("main td a").pathname === "/ui/devices/`+id+`"`)
	w.inspectInPlace("waking-failed")

	// Forwarding is not catching up while every delivery fails.
	w.visit("/ui/out/plant")
	w.see("Delivery to the target is failing")
	w.see("behind")
	w.lacks("catching up")
}
