package browser

import (
	"testing"

	"dormouse/node/app/apptest"
)

func TestFormsSetAnExpiry(t *testing.T) {
	t.Parallel()
	n := start(t)
	id := n.absentDevice(t, "valve")
	n.searchable(t, "group:any")
	w := open(t, n, desktop)
	w.signIn("admin", apptest.AdminPassword)
	w.visit("/ui/devices/" + id + "/shell")
	w.fill("Command", "read /3/0/0")
	w.fill("Expiry, as a duration such as 8h or as a time", "2100-01-02T03:04")
	w.press("Run")
	w.see("It expires on 2 Jan 2100, 03:04")
	w.inspect("shell-expiry")

	w.visit("/ui/bulk/new?q=valve")
	w.fill("Commands, one per line", "read /3/0/0")
	w.fill("Start", "2100-01-02T03:04")
	w.fill("Expiry", "8h")
	w.press("Send to 1 device")
	w.see("2 Jan 2100, 11:04")
	w.inspect("bulk-expiry")
}
