package browser

import (
	"fmt"
	"net/http"
	"path"
	"strings"
	"testing"
	"time"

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
	const usual = "/ui/devices.csv?q=sort%3Aname&columns=state,next,waiting"
	w.until("a file with the columns that are shown", `document.querySelector("a[download]").getAttribute("href") === "`+usual+`"`)
	w.press("Save this view")
	w.fill("Name of this view", "Usual")
	w.press("Save view")
	w.until("a view with its columns", `location.search === "?columns=default" && document.querySelector(".views [aria-current]")`)
	w.press("Columns")
	w.until("a bar below all choices", `document.querySelector(".ticks") && document.querySelector(".form-end").offsetWidth === document.querySelector(".ticks").offsetWidth`)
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

// TestListFits: the list has headings in order, shows what devices really send, and neither a long name
// nor the controls push it out of sight.
func TestListFits(t *testing.T) {
	t.Parallel()
	n := start(t, acceptUnknown)
	w := open(t, n, desktop)
	w.signIn("admin", apptest.AdminPassword)
	for _, page := range []string{"/ui/devices", "/ui/views", "/ui/firmware"} {
		w.visit(page)
		w.until("a heading of level 2 on "+page, `document.querySelector(".empty > h2")`)
	}
	for i := range 12 {
		d := n.device(t, fmt.Sprintf("urn:imei:3569380356400%02d", i))
		voltages := lwm2m.NewPath(3, 0, 7)
		d.Set(voltages.Child(0), lwm2m.Integer(int64(900+300*i))) // a read of /3/0 that lacks them would end them
		d.Set(voltages.Child(1), lwm2m.Integer(5000))
		d.Set(lwm2m.NewPath(3, 0, 1), lwm2m.String("M1")) // without a model, a note about unread devices could precede the list
		registration := d.Registration(d.Name)
		registration.Payload = []byte(meterObjects)
		answer, err := d.Exchange(registration)
		if err != nil {
			t.Fatal(err)
		}
		d.Location = answer.LocationPath()
		value := func(v lwm2m.Value, ids ...uint16) lwm2m.Node {
			return lwm2m.Node{Path: lwm2m.NewPath(ids...), Value: v}
		}
		if code, err := d.Send(value(lwm2m.String("M1"), 3, 0, 1), value(lwm2m.Integer(int64(900+300*i)), 3, 0, 7, 0), value(lwm2m.Integer(5000), 3, 0, 7, 1), value(lwm2m.Integer(int64(9*i)), 3, 0, 9),
			value(lwm2m.String("+02:00"), 3, 0, 14), value(lwm2m.Integer(int64(-11*i)), 4, 0, 2), value(lwm2m.Float(51.218), 6, 0, 0)); err != nil || code != coap.Changed {
			t.Fatal(code, err)
		}
		if i > 1 {
			continue
		}
		id := path.Base(n.page(t, d))
		for _, severity := range []string{"CRITICAL", "MINOR"}[i:] {
			n.store(t, http.MethodPost, platform.AlarmsPath, fields{"source": fields{"id": id}, "type": severity, "text": "Leak", "severity": severity, "time": time.Now()})
		}
		if i == 1 {
			n.store(t, http.MethodPut, platform.ObjectsPath+"/"+id, fields{"name": "A very long name of a water meter in the cellar of Hafenstraße 123, second staircase left"})
			n.carryOut(t, id, `write /3/0/14 "+01:00"`)
		}
	}
	w.visit("/ui/devices?q=sort:/3/0/7&columns=state,alarms,signal,battery,/3/0/7,/3/0/14,/6/0/0")
	for _, text := range []string{"900, 5000", "51.21800\u00a0°N", "with 1 critical", "out of date"} {
		w.see(text)
	}
	w.until("the order of the first voltages", `[...document.querySelectorAll("td[data-label^=Power]")].map(c => parseInt(c.innerText)).filter((v, i) => v === 900 + 300 * i).length === 12`)
	w.until("all columns in sight", `(e => e.scrollWidth <= e.clientWidth)(document.querySelector(".sideways"))`)
	w.inspect("devices-values")
	w.resize(phone)
	w.until("devices in the upper half", `document.querySelector(".devices tbody").getBoundingClientRect().top < 380`)
	w.visit("/ui/devices?q=sort:-battery")
	w.see("99 %") // a phone shows of the default columns also the one that gives the order
	for name, page := range map[string]string{"devices-usual": "/ui/devices?q=sort:-battery", "devices-choice": "/ui/devices/columns"} {
		w.resize(desktop)
		w.visit(page)
		w.inspect(name)
	}
}
