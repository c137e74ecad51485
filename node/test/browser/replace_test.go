package browser

import (
	"os"
	"path/filepath"
	"testing"
	"time"

	"dormouse/node/app/apptest"
)

func TestReplaceAMeterAndReadItsDial(t *testing.T) {
	t.Parallel()
	axe, err := os.ReadFile("node_modules/axe-core/axe.min.js")
	if err != nil {
		missing(t, "axe-core is not installed (npm ci in node/test/browser): %v", err)
	}
	n := start(t)
	old := n.waterMeter(t, "quay-1", 10, func(hour int) bool { return hour > 22*24 })
	n.waterMeter(t, "quay-2", 4, func(hour int) bool { return hour < 18*24 })
	n.addGroup(t, "Harbour", []string{old})
	w := open(t, n, desktop)
	w.signIn("admin", apptest.AdminPassword)
	look := func(name string) { // with SHOTS it also takes pictures
		page := ask[string](w, "location.pathname + location.search")
		if dir := os.Getenv("SHOTS"); dir != "" {
			w.shoot(page, filepath.Join(dir, name))
		}
		w.look(page, string(axe))
		w.resize(desktop)
	}
	w.visit("/ui/devices/" + old + "/replace")
	look("replace")
	w.until("the new device", `document.querySelector("#replace-device").value = "quay-2"`)
	w.until("the time", `document.querySelector("#replace-at").value = "`+time.Now().AddDate(0, 0, -10).Format("2006-01-02T15:04")+`"`)
	w.press("Replace the device")
	w.see("Confirm this change")
	w.expected("409")
	w.see("The new device has readings since")
	w.press("Replace the device")
	w.see("The old device has readings until")
	w.see("The new device has readings since")
	w.picture("replace-warnings")
	w.press("quay-2")
	w.see("This device replaced quay-1")
	w.press("quay-1")
	w.see("This device was replaced by quay-2")
	look("replaced")
	w.visit("/ui/devices?q=state:replaced")
	w.see("Replaced")

	w.visit("/ui/consumption?timeZone=UTC&series=Water.volume&q=group:Harbour")
	w.press("Meter readings")
	w.see("First reading")
	w.see("installed")
	w.see("Some consumption is excluded")
	w.see("Some values are incomplete")
	w.until("no missing value", `![...document.querySelectorAll("table")].some(t => t.innerText.includes("missing"))`)
	look("readings")
	w.press("quay-2")
	w.see("not in service")
	w.see("The first reading is")
	look("readings-of-one")
	w.press("Consumption of all selected devices")
	w.see("of 2 devices")
	w.press("Last month")
	w.until("a report with one row for each meter", `document.querySelector("a[href*='reports/_new']").href.includes("sumPeriods")`)

	w.visit("/ui/devices/" + old + "/replace")
	look("undo")
	w.press("Undo the replacement")
	w.see("Run a command")
	w.lacks("was replaced")
}
