package browser

import (
	"net/http"
	"path"
	"testing"

	"github.com/chromedp/chromedp"

	"dormouse/codec/platform"
	"dormouse/node/app/apptest"
)

// TestPageOfLimitedUser checks that a shortcut to a closed page does nothing, and that the open page of a device
// shows a notice while the device is outside the user's groups.
func TestPageOfLimitedUser(t *testing.T) {
	t.Parallel()
	n := start(t)
	n.store(t, http.MethodPost, platform.RegistrationsPath, fields{"endpointId": "n1", "securityMode": "NO_SEC", "path": "North"})
	admin := open(t, n, desktop)
	admin.signIn("admin", apptest.AdminPassword)
	admin.visit("/ui/groups")
	admin.press("North")
	admin.until("the page of the group", `location.pathname.startsWith("/ui/groups/")`)
	north := `["` + path.Base(ask[string](admin, `location.pathname`)) + `"]`

	const users, notice = "/user/management/users", "This page is no longer updated."
	n.expect(t, http.StatusCreated, http.MethodPost, users,
		`{"userName":"bob","password":"`+bobPassword+`","accessRoles":["operator"],"deviceGroups":`+north+`}`)
	w := open(t, n, desktop)
	w.signIn("bob", bobPassword)
	w.visit("/ui/e/n1")
	w.do(chromedp.KeyEvent("gc")) // if this left the page, the notice would never appear
	n.expect(t, http.StatusOK, http.MethodPut, users+"/bob", `{"deviceGroups":[]}`)
	w.see(notice)
	n.expect(t, http.StatusOK, http.MethodPut, users+"/bob", `{"deviceGroups":`+north+`}`)
	w.awaitGone(notice)
	w.do(chromedp.KeyEvent("ga"))
	w.until("the alarms", `location.pathname === "/ui/alarms"`)
}
