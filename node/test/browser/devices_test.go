package browser

import (
	"fmt"
	"net/http"
	"strings"
	"testing"

	"github.com/chromedp/chromedp/kb"

	"dormouse/codec/platform"
	"dormouse/node/app/apptest"
)

// TestListOfDevices: somebody looks for devices by words, is told which of them kills the result
// and which means nothing, and takes the list along as a file.
func TestListOfDevices(t *testing.T) {
	t.Parallel()
	n := start(t, acceptUnknown)
	for i := range 12 {
		body := fmt.Sprintf(`{"endpointId":"lamp-%d","name":"Lamp %d","securityMode":"NO_SEC","path":"Site/Hall"}`, i, i)
		if i == 0 {
			body = `{"endpointId":"=1+1","name":"<b>=2+3</b>","securityMode":"NO_SEC"}`
		}
		if _, err := n.Expect(http.StatusCreated, http.MethodPost, platform.RegistrationsPath, body); err != nil {
			t.Fatal(err)
		}
	}
	n.device(t, "meter-1")
	w := open(t, n, desktop)
	w.signIn("admin", apptest.AdminPassword)
	w.visit("/ui/devices")
	w.see("13 devices")
	w.see("<b>=2+3</b>")
	w.press("Never seen 12")
	w.see("12 devices never seen")
	w.lacks("meter-1")

	w.visit("/ui/devices?q=batery%3A%3C10")
	w.see(`did you mean "battery"?`)
	w.press("Use it")
	w.until("the word that was meant", `document.querySelector("main [name=q]").value === "battery:<10"`)
	w.fill("Filter", "lamp state:lost")
	w.keys(kb.Enter)
	w.see("No matching devices")
	w.press("Without it: 11 devices")
	w.see("11 devices")

	w.visit("/ui/devices?q=group:Hall")
	w.see("11 devices in Hall")
	w.press("Site")
	w.see("11 devices in Site")

	w.fill("Find a device", "lamp 3")
	w.until("a device below the search", `document.querySelector("#hits a b").innerText === "Lamp 3"`)
	w.fill("Find a device", "wrong key")
	w.within("hits", "Rejected devices")
	w.fill("Find a device", "gps")
	w.within("hits", "Map")
	w.fill("Find a device", "locat")
	w.within("hits", "Location, type 6")
	w.fill("Find a device", "meter-1")
	ask[bool](w, `document.querySelector(".side .find").requestSubmit(), true`)
	w.until("the device of that name", `/^.ui.devices.\d+$/.test(location.pathname)`)
	w.visit("/ui/e/lamp-5")
	w.see("Lamp 5")
	w.visit("/ui/devices?q=lamp&as=json")
	w.see("GET " + platform.DevicesPath + "?")

	ask[bool](w, `fetch("/ui/devices.csv?q=sort:name").then(r => r.text()).then(t => { window.file = t }), true`)
	w.until("the file", `window.file`)
	file := ask[string](w, `window.file`)
	if lines := strings.Split(strings.TrimSpace(file), "\r\n"); len(lines) != 14 || !strings.Contains(file, ",'=1+1,") || !strings.HasPrefix(lines[0], "name,endpoint,") {
		t.Errorf("the file is\n%s", file)
	}
}

// TestFirstDevice: it appears by itself where there was none.
func TestFirstDevice(t *testing.T) {
	t.Parallel()
	n := start(t, acceptUnknown)
	w := open(t, n, desktop)
	w.signIn("admin", apptest.AdminPassword)
	w.see("Waiting for your first device")
	w.see("Live, node")
	n.device(t, "meter-1")
	w.see("What to try next")
	w.inspect("overview-one")
	w.press("Devices")
	w.until("the list", `document.querySelector("table.devices a.name").innerText === "meter-1"`)
	n.device(t, "meter-2")
	w.see("1 new device.")
	w.lacks("meter-2")
	w.press("Show them")
	w.see("meter-2")
}

// TestDevicesAreLive: what the list says of a device changes by itself.
func TestDevicesAreLive(t *testing.T) {
	t.Parallel()
	n := start(t)
	if _, err := n.Expect(http.StatusCreated, http.MethodPost, platform.RegistrationsPath, `{"endpointId":"meter-1","securityMode":"NO_SEC"}`); err != nil {
		t.Fatal(err)
	}
	w := open(t, n, phone)
	w.signIn("admin", apptest.AdminPassword)
	w.visit("/ui/devices")
	w.see("Never seen")
	n.device(t, "meter-1")
	w.until("the device that came", `/Awake|Always on/.test(document.querySelector("main").innerText)`)
}
