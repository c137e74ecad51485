package browser

import (
	"testing"

	"dormouse/node/app/apptest"
)

func TestPreferencesFollowTheUser(t *testing.T) {
	t.Parallel()
	n := start(t)
	w := open(t, n, desktop)
	w.signIn("admin", apptest.AdminPassword)
	w.visit("/ui/me")
	w.fill("Time zone", "Mars/Base")
	w.fill("Colours", "dark")
	w.press("Save")
	w.see("is unknown. Use a name such as Europe/Berlin")
	w.expected("422")
	w.fill("Time zone", "Asia/Kathmandu")
	w.press("Save")
	w.until("the theme", `document.documentElement.dataset.theme === "dark"`)

	other := open(t, n, desktop)
	other.signIn("admin", apptest.AdminPassword)
	other.visit("/ui/me")
	other.until("zone and theme", `document.documentElement.dataset.theme === "dark" && /0545/.test(document.querySelector("time").title.replace(":45", "45"))`)
}

func TestSavedViews(t *testing.T) {
	t.Parallel()
	n := start(t)
	n.expect(t, 200, "POST", "/service/lwm2m-agent/preferences/views", `{"name":"<b>Late</b> ones","page":"devices","query":"q=state:late"}`)
	w := open(t, n, desktop)
	w.signIn("admin", apptest.AdminPassword)
	w.visit("/ui/views")
	w.see("<b>Late</b> ones")
	ask[bool](w, `document.querySelector("button[value=pin]").click(), true`)
	w.see("pinned to the overview")
	w.inspect("views")
	ask[bool](w, `document.querySelector("button[value=delete]").click(), true`)
	w.see("No saved views yet")
}
