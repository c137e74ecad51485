package browser

import (
	"fmt"
	"net/http"
	"testing"
	"time"

	"dormouse/codec/coap"
	"dormouse/codec/lwm2m"
	"dormouse/codec/platform"
	"dormouse/node/app/apptest"
)

const departedWarning = "This row has left the list, and may be out of date."

// TestPageOfALostNode checks that a page warns when its node has stopped. On a phone, that warning is the only sign,
// because the sidebar with the word "Live" is hidden.
func TestPageOfALostNode(t *testing.T) {
	t.Parallel()
	n := start(t)
	w := open(t, n, desktop)
	w.signIn("admin", apptest.AdminPassword)
	w.visit("/ui/alarms")
	w.see("Live, node")
	w.resize(phone)
	n.stop()
	w.until("the page's clock to be a minute ahead", `Date.now = () => new Date().getTime() + 60000`)
	w.see("This page is out of date.")
	w.see("The node has sent no update since")
	w.leave()
	w.expected("/ui/events")
}

// awaitRow waits until the table row that contains name also contains text, or lacks it if has is false.
func (w *window) awaitRow(name, text string, has bool) {
	w.t.Helper()
	row := `[...document.querySelectorAll("tr")].find(r => r.innerText.includes(` + quoted(name) + `))`
	condition := row + `.innerText.includes(` + quoted(text) + `)`
	if !has {
		condition = "!" + condition
	}
	w.until(condition, condition)
}

func TestOpenAlarmListFollowsItsAlarms(t *testing.T) {
	t.Parallel()
	n := start(t)
	device := n.absentDevice(t, "pump")
	raise := func(text string) string {
		alarm := fields{"source": fields{"id": device}, "type": text, "text": text, "severity": "MINOR", "time": time.Now()}
		return platform.AlarmsPath + "/" + n.store(t, http.MethodPost, platform.AlarmsPath, alarm)
	}
	dry := raise("dry")
	hot := raise("hot")
	w := open(t, n, desktop)
	w.signIn("admin", apptest.AdminPassword)
	w.visit("/ui/alarms")
	n.store(t, http.MethodPut, dry, fields{"severity": "CRITICAL"})
	n.store(t, http.MethodPut, hot, fields{"status": "CLEARED"})
	w.awaitRow("pump: dry", "Critical", true)
	w.awaitRow("pump: hot", departedWarning, true)
	w.awaitRow("pump: dry", departedWarning, false)
	w.picture("departed-alarm")
	w.resize(phone)
	w.picture("departed-alarm-phone")
}

func TestOpenDevicePagesFollowTheirDevices(t *testing.T) {
	t.Parallel()
	n := start(t, acceptUnknown)
	send := func(d *apptest.Device, resource uint16, value lwm2m.Value) {
		t.Helper()
		code, err := d.Send(lwm2m.Node{Path: lwm2m.NewPath(3, 0, resource), Value: value})
		if err != nil || code != coap.Changed {
			t.Fatal(code, err)
		}
	}
	const firmware, battery = 3, 9
	first := n.device(t, "meter-1")
	second := n.device(t, "meter-2")
	send(first, battery, lwm2m.Integer(5))
	send(second, battery, lwm2m.Integer(6))
	n.searchable(t, "battery:%3C20")
	w := open(t, n, desktop)
	w.signIn("admin", apptest.AdminPassword)
	w.visit("/ui/devices?q=battery:%3C20+sort:battery&columns=state,battery")

	send(first, battery, lwm2m.Integer(100))
	send(second, battery, lwm2m.Integer(17))
	w.awaitRow("meter-1", departedWarning, true)
	w.awaitRow("meter-2", "17 %", true)
	w.awaitRow("meter-2", departedWarning, false)
	w.picture("departed-device")
	w.resize(phone)
	w.picture("departed-device-phone")
	send(first, battery, lwm2m.Integer(4))
	w.awaitRow("meter-1", departedWarning, false)

	w.press("meter-1")
	send(first, firmware, lwm2m.String("2.0-new"))
	w.until("the new firmware in the header", `document.querySelector(".dev-head")?.innerText.includes("2.0-new")`)
	w.picture("device-header-phone")
}

func TestOpenPagesFollowTheNamesAndStatesOfDevices(t *testing.T) {
	t.Parallel()
	n := start(t)
	pump := n.absentDevice(t, "pump")
	for i := range 10 { // a shorter list has no tabs
		n.absentDevice(t, fmt.Sprint("meter-", i))
	}
	w := open(t, n, desktop)
	w.signIn("admin", apptest.AdminPassword)
	w.visit("/ui/devices")
	n.store(t, http.MethodPut, platform.ObjectsPath+"/"+pump, fields{"name": "Well pump"})
	n.store(t, http.MethodPut, platform.DeviceAddress(pump, "suspension"), fields{"suspended": true})
	w.until("a tab for the new state", `document.querySelector("#states").innerText.includes("Suspended")`)
	w.press("Well pump")
	w.until("the page of the device", `document.querySelector(".dev-head")`)
	n.store(t, http.MethodPut, platform.ObjectsPath+"/"+pump, fields{"name": "Spare pump"})
	w.until("the new name in the header", `document.querySelector(".dev-head h1").innerText === "Spare pump"`)
}
