package browser

import (
	"fmt"
	"net/http"
	"strings"
	"testing"

	"dormouse/codec/coap"
	"dormouse/codec/lwm2m"
	"dormouse/codec/platform"
	"dormouse/node/app/apptest"
)

// TestColumnsOfDevices: somebody adds a temperature to the list, sorts by it, finds the same columns in
// another browser, and takes the list along as a file.
func TestColumnsOfDevices(t *testing.T) {
	t.Parallel()
	n := start(t, acceptUnknown)
	for i, celsius := range []float64{9.5, -2, 10} {
		d, err := apptest.NewDevice(n.coap, fmt.Sprint("meter-", i))
		if err == nil {
			t.Cleanup(func() { d.Close() })
			err = d.Register()
		}
		if err != nil {
			t.Fatal(err)
		}
		unit := lwm2m.Node{Path: lwm2m.NewPath(3303, 0, 5701), Value: lwm2m.String("Cel")}
		if code, err := d.Send(lwm2m.Node{Path: temperature, Value: lwm2m.Float(celsius)}, unit); err != nil || code != coap.Changed {
			t.Fatal(code, err)
		}
	}
	n.store(t, http.MethodPost, platform.RegistrationsPath, fields{"endpointId": "meter-", "securityMode": "NO_SEC"})
	w := open(t, n, desktop)
	w.signIn("admin", apptest.AdminPassword)
	sorted := func(head, direction, names string) {
		t.Helper()
		w.until(head+" "+direction+": "+names, `document.querySelector("th[aria-sort=`+direction+`]")?.innerText.startsWith("`+head+`") && `+
			`[...document.querySelectorAll(".devices a.name")].map(a => a.innerText).join(" ") === "`+names+`"`)
	}
	w.visit("/ui/devices")
	sorted("Device", "ascending", "meter- meter-0 meter-1 meter-2")
	w.press("Columns")
	w.press("Waiting")
	w.press("Open alarms")
	w.press("Sensor Value /3303/0/5700")
	w.fill("Find a resource by name or path", "/0/0/5")
	w.press("Show these columns")
	w.see("holds a secret")
	w.expected("422")
	w.fill("Find a resource by name or path", "battery level")
	w.press("Find")
	w.press("Battery Level /3/0/9")
	w.press("Show these columns")
	w.see("9.5\u00a0°C")
	const columns = "columns=state,next,alarms,signal,battery,fw,/3/0/9,/3303/0/5700"
	w.until("the columns in the address", `location.search === "?`+columns+`"`)
	w.press("Temperature\n/3303/0/5700")
	sorted("Temperature", "ascending", "meter-1 meter-0 meter-2 meter-")
	w.press("Temperature\n/3303/0/5700")
	sorted("Temperature", "descending", "meter-2 meter-0 meter-1 meter-")

	r := reader(t, n)
	file := r.text(t, ask[string](w, `document.querySelector("a[download]").getAttribute("href")`))
	lines := strings.Split(file, "\r\n")
	const header = "name,endpoint,id,state,since,next,open alarms,signal dBm,battery %,firmware,/3/0/9,/3/0/9 unit,/3/0/9 time,/3303/0/5700,/3303/0/5700 unit,/3303/0/5700 time"
	if len(lines) != 6 || !strings.HasSuffix(lines[0], header) || !strings.HasPrefix(lines[1], "meter-2,") || !strings.Contains(lines[3], ",-2,Cel,") {
		t.Errorf("the file is\n%s", file)
	}
	const released = "name,endpoint,id,state,since,last heard,next,waiting,signal dBm,battery %,firmware,hardware,cell,serial,type\r\n"
	if file := r.text(t, "/ui/devices.csv"); !strings.Contains(file, released) {
		t.Errorf("without a choice the file is\n%s", file)
	}
	if page := r.text(t, "/ui/devices"); !strings.Contains(page, "9.5\u00a0°C") {
		t.Error("another browser lacks the columns")
	}
	w.press("Columns")
	w.press("Use the default")
	w.until("the default columns", `location.pathname === "/ui/devices" && !location.search.includes("columns")`)
}
