package browser

import (
	"errors"
	"net/http"
	"strings"
	"testing"

	"dormouse/codec/platform"
	"dormouse/node/app/apptest"
)

const goodPassword = "a word that nobody guesses"

// answers waits until the API answers a request with a status.
func answers(t *testing.T, api *apptest.API, status int, method, path string, header ...string) {
	t.Helper()
	if err := apptest.Eventually(func() error {
		_, err := api.Expect(status, method, path, "", header...)
		return err
	}); err != nil {
		t.Fatal(err)
	}
}

// A user is added and promoted, deletes a device, is found in the audit log, and is removed.
func TestUsersAndWhoDeletedADevice(t *testing.T) {
	t.Parallel()
	n := start(t)
	gone, kept := platform.ObjectsPath+"/"+n.absentDevice(t, "urn:imei:7"), platform.ObjectsPath+"/"+n.absentDevice(t, "valve")
	n.store(t, http.MethodPut, gone, fields{"name": "R&D Mühle", "c8y_Notes": strings.Repeat("too long for an entry ", 500)})
	n.store(t, http.MethodPut, kept, fields{"floor": 3})
	w := open(t, n, desktop)
	w.signIn("admin", apptest.AdminPassword)
	w.press("Users")
	w.fill("User name", "fitter")
	w.fill("First password", goodPassword)
	if _, _, body := w.command("Add the user"); body != `{"accessRoles":["reader"],"password":"...","userName":"fitter"}` {
		t.Errorf("the command sends %s", body)
	}
	w.press("Add the user")
	w.see("2 users in management")
	fitter := n.As("management/fitter", goodPassword)
	answers(t, fitter, http.StatusForbidden, http.MethodDelete, gone)
	w.press("fitter")
	w.see("Role and name")
	w.choose("Device admin")
	w.press("Save")
	w.see("The user fitter has been changed.")
	answers(t, fitter, http.StatusNoContent, http.MethodDelete, gone)
	if err := apptest.Eventually(func() error { // entries of devices are written a moment later
		var log struct{ AuditRecords []fields }
		if n.readJSON(t, platform.AuditPath+"?activity=object.removed", &log); len(log.AuditRecords) == 0 {
			return errors.New("the deletion has no entry")
		}
		return nil
	}); err != nil {
		t.Fatal(err)
	}

	const sentence = "fitter deleted the device R&D Mühle: urn:imei:7"
	w.visit("/ui/devices?q=mühle")
	w.press("The audit log shows who deleted it")
	w.see(sentence)
	w.press("Audit log")
	w.see("admin changed the user fitter: roles from reader to device-admin")
	for _, c := range [][2]string{{"deleted r&d", sentence}, {"valve", "admin changed the device valve: floor from nothing to 3"}, {"pump", "No matching entries"}} {
		w.fill("Search terms", c[0])
		w.press("Filter")
		w.until("the search", `new URLSearchParams(location.search).get("q") === `+quoted(c[0]))
		w.see(c[1])
		w.lacks("the user fitter")
	}

	w.visit("/ui/people/users/fitter")
	w.see(sentence)
	w.fill("New password", goodPassword+"!")
	w.press("Set the password")
	w.see("The user fitter has a new password.")
	fitter = n.As("management/fitter", goodPassword+"!")
	answers(t, fitter, http.StatusOK, http.MethodGet, kept)
	w.visit("/ui/people/users/fitter")
	w.press("Unlock")
	w.see("fitter is not locked out any more.")
	w.fill("Sign-in", "no")
	w.press("Save")
	w.see("fitter is disabled")
	answers(t, fitter, http.StatusUnauthorized, http.MethodGet, kept)
	w.press("Delete this user")
	w.press("Delete fitter")
	w.see("1 user in management")
}

func TestTokenIsShownOnce(t *testing.T) {
	t.Parallel()
	n := start(t)
	w := open(t, n, desktop)
	w.signIn("admin", apptest.AdminPassword)
	w.visit("/ui/people/tokens")
	w.see("You have no token")
	w.fill("Purpose", "dashboard")
	w.press("Create the token")
	w.see("You have 1 token")
	w.see("Create a token")
	secret := ask[string](w, `document.getElementById("secret").textContent`)
	program, bearer := n.As("", ""), []string{"Authorization", "Bearer " + secret}
	answers(t, program, http.StatusOK, http.MethodGet, platform.ObjectsPath, bearer...)
	answers(t, program, http.StatusForbidden, http.MethodGet, platform.AuditPath, bearer...)
	w.visit("/ui/people/tokens")
	w.lacks(secret)
	w.press("Revoke dashboard")
	w.press("Revoke permanently")
	w.see("You have no token")
	answers(t, program, http.StatusUnauthorized, http.MethodGet, platform.ObjectsPath, bearer...)
}

func TestTenantPages(t *testing.T) {
	t.Parallel()
	n := start(t)
	w := open(t, n, desktop)
	w.signIn("admin", apptest.AdminPassword)
	w.press("Users")
	w.press("Tenants")
	w.fill("ID", "acme")
	w.fill("Name of its first admin", "owner")
	w.fill("First password", goodPassword)
	w.press("Add the tenant")
	w.press("acme")
	w.fill("Devices, at most", "10.000")
	w.press("Save")
	w.see("“10.000” is not a whole number")
	w.expected("422")
	w.fill("Devices, at most", "1 000")
	w.press("Save")
	w.see("At most 1000 devices.")
	w.see("Device types, settings and users") // it stores its first admin
	w.press("Its users")
	w.press("owner")
	w.see("Tenant admin.")
	w.lacks("Platform admin")

	inside := readerAs(t, n, "acme/owner", goodPassword)
	for page, want := range map[string]int{
		"people": 200, "people/audit": 200, "settings": 200, "connector": 200, "tenants": 403, "tenants/acme": 403,
		"tenants/management": 404, "tenants/management/users": 404, "tenants/management/users/admin": 404,
	} {
		a, err := inside.Get(inside.base + "/ui/" + page)
		if err != nil {
			t.Fatal(err)
		}
		if a.Body.Close(); a.StatusCode != want {
			t.Errorf("the admin of acme gets %d for %s, want %d", a.StatusCode, page, want)
		}
	}

	w.visit("/ui/tenants/acme")
	w.press("Suspend this tenant")
	w.press("Suspend acme")
	w.see("acme is suspended")
	w.press("Resume this tenant")
	w.see("acme is active")
	w.press("Delete this tenant")
	w.press("Delete acme")
	w.see("1 tenant in this cluster")
}

func TestUserSearchAndStorageQuota(t *testing.T) {
	t.Parallel()
	n := start(t)
	n.store(t, http.MethodPost, "/user/management/users", fields{"userName": "ann", "password": goodPassword, "email": "ann@harbour.example"})
	r := reader(t, n)
	for search, want := range map[string][2]string{"HARBOUR": {"none recorded", "users/admin"}, "dmi": {"users/admin", "none recorded"}} {
		if page := r.text(t, "/ui/people?q="+search); !strings.Contains(page, want[0]) || strings.Contains(page, want[1]) {
			t.Errorf("the search for %s must show %q, and not %q:\n%s", search, want[0], want[1], page)
		}
	}

	const tenant = "/ui/tenants/management"
	r.submit(t, tenant, r.openForm(t, tenant), http.StatusUnprocessableEntity, "a size such as", "do", "save", "storedBytes", "1,5 GB")
	r.submit(t, tenant, r.openForm(t, tenant), http.StatusOK, "1.5 GB of stored data", "do", "save", "storedBytes", "1.5 GB")
	r.await(t, tenant, `value="1500 MB"`)
}
