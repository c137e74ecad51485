package browser

import (
	"net/http"
	"strings"
	"testing"
	"time"

	"dormouse/codec/lwm2m"
	"dormouse/node/app/apptest"
)

func TestAlarmsOfADevice(t *testing.T) {
	t.Parallel()
	n := start(t, acceptUnknown)
	d := n.device(t, "pump-1")
	page := n.page(t, d)
	id := strings.TrimPrefix(page, "/ui/devices/")
	w := open(t, n, desktop)
	w.signIn("admin", apptest.AdminPassword)
	w.visit(page + "/alarms")
	w.see("No open alarm")
	w.see("Live, node")

	// Rows do not move by themselves: what is new is counted.
	n.store(t, http.MethodPost, "/alarm/alarms", fields{"source": fields{"id": id}, "type": "dry", "text": "<b>Runs dry</b>", "severity": "CRITICAL", "time": time.Now()})
	w.press("1 new")
	w.see("<b>Runs dry</b>")
	w.press("Acknowledge")
	w.see("Acknowledged")
	w.press("Clear")
	w.see("No open alarm")
	w.see("Cleared")

	// An alarm of the mapping leads to where it is mended.
	n.types(t, thermometer)
	n.becomes(t, "3303/resources/5701", `{"measurement":{"type":"x","series":"x.y"}}`)
	if _, err := d.Send(lwm2m.Node{Path: lwm2m.NewPath(3303, 0, 5701), Value: lwm2m.String("warm")}); err != nil {
		t.Fatal(err)
	}
	w.press("1 new")
	w.until("a link to the resource", `[...document.querySelectorAll("a")].some(a => a.getAttribute("href") === "/ui/types/3303/1.0?r=5701")`)
}

func TestEventsAndPlacesOfADevice(t *testing.T) {
	t.Parallel()
	n := start(t, acceptUnknown, mayDecode)
	page := town(t, n)
	w := open(t, n, phone)
	w.signIn("admin", apptest.AdminPassword)
	w.visit(page + "/events?type=photo")
	w.see("The dial on the day it was mounted")
	w.until("its file", `document.querySelector('a[download][href$="/binaries"]')`)
	if got := ask[string](w, `(() => { const r = new XMLHttpRequest(); r.open("GET", document.querySelector('a[download]').href, false); r.send(); return r.responseText })()`); got != "0412.708" {
		t.Errorf("the file is %q", got)
	}
	w.until("it alone", `document.querySelectorAll(".events tbody tr").length === 1`)
	w.visit(page + "/events?type=c8y_LWM2MDeviceRegistration")
	w.see("Registered")
	w.visit(page + "/location")
	w.see("53.86230, 8.70410")
	w.see("within 18 m")
	w.until("a way and a link", `document.querySelector(".map .line").getAttribute("d").includes("L") && document.querySelector('a[href="geo:53.86230,8.70410"]')`)
}
