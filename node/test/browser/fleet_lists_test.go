package browser

import (
	"fmt"
	"net/http"
	"path"
	"regexp"
	"strings"
	"testing"
	"time"

	"dormouse/codec/platform"
	"dormouse/node/api"
	"dormouse/node/app/apptest"
)

func TestAlarmsOfAllDevices(t *testing.T) {
	t.Parallel()
	n := start(t, acceptUnknown)
	raise := func(device, kind, severity, text string) {
		id := path.Base(n.page(t, n.device(t, device)))
		n.store(t, http.MethodPost, platform.AlarmsPath, fields{"source": fields{"id": id}, "type": kind, "severity": severity, "text": text, "time": time.Now()})
	}
	for i := range 100 {
		raise(fmt.Sprint("meter-", i), "leak", "MAJOR", "Water runs for <b>six</b> hours")
	}
	raise("boiler", "frost", "CRITICAL", "Below 3 °C")
	w := open(t, n, desktop)
	w.signIn("admin", apptest.AdminPassword)
	w.press("Alarms")
	w.see("101 open alarms, 1 critical")
	w.see("Water runs for <b>six</b> hours")
	w.inspect("alarms-many")
	w.resize(phone)
	w.until("room for the alarms", `document.querySelector(".alarms").getBoundingClientRect().top < 0.4 * innerHeight`)
	w.resize(desktop)
	w.press("Show 100 alarms")
	w.see("Acknowledge all 100")

	// An alarm that the person has not seen is not acknowledged with the others.
	raise("newcomer", "leak", "MAJOR", "Water runs")
	w.see("1 new")
	w.press("Acknowledge all 100")
	w.see("1 alarm was not acknowledged")
	w.press("Continue")
	w.see("101 of 102 open alarms")
	w.see("1 is not acknowledged yet.")

	w.press("Clear all 101…")
	w.fill("Type 101 to confirm", "100")
	w.press("Clear 101 alarms")
	w.see("Nothing was changed")
	w.expected("422")
	w.fill("Type 101 to confirm", " 101")
	w.press("Clear 101 alarms")
	w.see("No alarms match the filter")
	w.press("Show all open alarms")
	w.press("Clear")
	w.see("No open alarm")
}

func TestOpenAlarmsInTheListAndOnTheMap(t *testing.T) {
	t.Parallel()
	n := start(t, acceptUnknown)
	for i, name := range []string{"boiler", "cellar"} {
		id := path.Base(n.page(t, n.device(t, name)))
		n.store(t, http.MethodPut, platform.ObjectsPath+"/"+id, fields{"c8y_Position": fields{"lat": 54 + i, "lng": 10}})
		n.store(t, http.MethodPost, platform.AlarmsPath, fields{"source": fields{"id": id}, "type": "leak", "severity": "MAJOR", "text": "Water in the <b>" + name, "time": time.Now()})
	}
	n.device(t, "calm")
	w := open(t, n, desktop)
	w.signIn("admin", apptest.AdminPassword)
	w.visit("/ui/devices")
	w.see("3 devices, 2 of them with open alarms")
	w.see("Major alarm Water in the <b>cellar")
	w.inspect("devices-with-alarms")
	w.visit("/ui/map")
	w.until("two markers with an alarm", `document.querySelectorAll(".map-pin[data-alarm=Major]").length === 2`)

	// The focus stays on the alarm, even if that no longer belongs to the list.
	for _, list := range []string{"/ui/alarms?status=ACTIVE", "/ui/alarms"} {
		w.visit(list)
		ask[bool](w, `window.pressed = document.querySelector("[value=ack]"), pressed.focus(), pressed.click(), true`)
		w.until("the focus on the alarm", `!pressed.isConnected && document.activeElement.innerText === "Mark as new"`)
	}
}

func TestOperationsOfAllDevices(t *testing.T) {
	t.Parallel()
	n := start(t)
	queue := func(name string, operations int) string {
		id := n.absentDevice(t, name)
		for range operations {
			n.store(t, http.MethodPost, platform.OperationsPath, fields{"deviceId": id, "Description": 7, "c8y_Command": fields{"text": "read /3/0/0"}})
		}
		return id
	}
	queue("comes", 1)
	queue("stays-away", 25)
	n.store(t, http.MethodPut, platform.DeviceAddress(queue("held", 2), "suspension"), fields{"suspended": true})
	w := open(t, n, desktop)
	w.signIn("admin", apptest.AdminPassword)
	w.press("Operations")
	w.see("28 operations are waiting for their devices")
	w.press("Show 26 operations")
	w.see("22 more in its queue")
	w.inspect("operations-waiting")
	w.until("the stream", `document.querySelector("tr[data-live]")`)
	n.device(t, "comes")
	w.see("Apodemus") // in its row, without a reload
	w.see("27 operations are waiting")

	w.press("Cancel all of these…")
	w.press("Cancel 25")
	w.see("2 operations are waiting")
	w.see("for suspended devices")

	w.press("Switch the sweep off")
	w.see("The sweep is off in this tenant")
	n.store(t, http.MethodPost, "/tenant/tenants", fields{"id": "acme", "adminName": "ann", "adminPass": apptest.AdminPassword})
	var theirs api.Sweep
	if (&node{API: n.As("acme/ann", apptest.AdminPassword)}).readJSON(t, api.SweepPath, &theirs); !theirs.Enabled {
		t.Error("the sweep is off in another tenant, too")
	}
}

func TestFleetPagesOfAReader(t *testing.T) {
	t.Parallel()
	n := start(t)
	id := n.absentDevice(t, "meter-1")
	n.store(t, http.MethodPost, platform.OperationsPath, fields{"deviceId": id, "c8y_Command": fields{"text": "read /3/0/0"}})
	n.store(t, http.MethodPost, platform.AlarmsPath, fields{"source": fields{"id": id}, "type": "t", "severity": "MAJOR", "text": "x", "time": time.Now()})
	n.store(t, http.MethodPost, "/user/management/users", fields{"userName": "rita", "password": goodPassword, "accessRoles": []string{"reader"}})
	r := readerAs(t, n, "rita", goodPassword)
	unwanted := regexp.MustCompile(`method="post"|Cancel it|takeback|alarms/clear|/ui/cluster|Overload queue|cannot be loaded`)
	for _, page := range []string{"/ui/", "/ui/alarms", "/ui/operations", "/ui/operations?show=neverSeen"} {
		if html := r.text(t, page); !strings.Contains(html, "meter-1") || unwanted.MatchString(html) {
			t.Errorf("%s lacks the device, or has %q", page, unwanted.FindString(html))
		}
	}
	for _, page := range []string{"/ui/alarms/clear", "/ui/operations/takeback", "/ui/cluster", "/ui/cluster/node-1/stop"} {
		a, err := r.Get(r.base + page)
		if err != nil {
			t.Fatal(err)
		}
		if a.Body.Close(); a.StatusCode != http.StatusForbidden {
			t.Errorf("%s: %s", page, a.Status)
		}
	}
}
