package browser

import (
	"encoding/base64"
	"net/http"
	"os"
	"path"
	"testing"
	"time"

	"dormouse/codec/platform"
	"dormouse/node/app/apptest"
)

// TestMeterAtAGlance adds a meter with its address, reads its state, and finds it again.
func TestMeterAtAGlance(t *testing.T) {
	t.Parallel()
	n := start(t)
	w := open(t, n, phone)
	w.signIn("admin", apptest.AdminPassword)
	const fitsTheScreen = `document.documentElement.scrollWidth <= innerWidth`
	w.visit("/ui/devices/new?securityMode=NO_SEC&endpoint=urn:imei:490154203237518")
	ask[bool](w, `document.querySelector(".more-fields").open = true`)
	w.fill("Address", "<b>Hafenstraße</b> 12")
	w.fill("Latitude", "53,5438")
	const submit = `document.querySelector("#identity .main").click(), true`
	ask[bool](w, submit)
	w.see("Correct 1 field")
	w.see("a position needs both coordinates")
	w.expected("422")
	w.fill("Longitude", "9.9661")
	w.picture("technician-add")
	ask[bool](w, submit)
	w.see("Address: <b>Hafenstraße</b> 12")
	page := ask[string](w, `location.pathname`)

	source, now := fields{"id": path.Base(page)}, time.Now()
	measure := func(hoursAgo int, series string, value float64, unit string) {
		n.store(t, http.MethodPost, platform.MeasurementsPath, fields{"source": source, "type": series,
			"time": now.Add(-time.Duration(hoursAgo) * time.Hour), "Water": fields{series: fields{"value": value, "unit": unit}}})
	}
	measure(48, "volume", 812.345, "m3") // a rare series, behind many values of another one
	measure(-48, "flow", 99, "l/h")      // from a wrong clock
	for hour := range 25 {
		measure(hour, "flow", 7.5+float64(hour), "l/h")
	}
	for text, severity := range map[string]string{"Leak": "CRITICAL", "Frost": "MINOR", "Tilted": "MINOR", "Dust": "WARNING"} {
		n.store(t, http.MethodPost, platform.AlarmsPath, fields{"source": source, "type": text, "text": text,
			"severity": severity, "status": "ACKNOWLEDGED", "time": now})
	}
	for _, want := range []string{"812.345", "7.5 l/h", "Leak", "acknowledged", "1 more open alarm"} {
		w.within("glance", want)
	}
	w.until("a device page that fits the screen", fitsTheScreen)
	w.picture("technician-device")
	w.visit("/ui/alarms")
	w.see("Address: <b>Hafenstraße</b> 12")
	w.until("an alarm list that fits the screen", fitsTheScreen)
	w.picture("technician-alarms")

	n.store(t, http.MethodPost, platform.RegistrationsPath, fields{"endpointId": "m2", "securityMode": "NO_SEC", "name": "Hafenstrasse 3"})
	w.fill("Find a device", "7518")
	w.within("hits", "490154203237518")
	ask[bool](w, `document.querySelector(".side .find").requestSubmit(), true`)
	w.until("the only match", `location.pathname === `+quoted(page))
	w.visit("/ui/find?q=hafenstrasse+49") // the number begins the serial number of another house
	w.see("1 device matches")
	w.visit("/ui/find?q=hafenstrasse")
	w.see("2 devices match")
	w.until("matches that fit the screen", fitsTheScreen)
	w.picture("technician-matches")
}

func TestWorkbookOfDevices(t *testing.T) {
	t.Parallel()
	file, err := os.ReadFile("../../core/table/testdata/libreoffice.xlsx")
	if err != nil {
		t.Fatal(err)
	}
	w := open(t, start(t), desktop)
	w.signIn("admin", apptest.AdminPassword)
	w.visit("/ui/devices/import")
	ask[bool](w, `(() => {
		const input = document.getElementById("file"), list = new DataTransfer()
		const bytes = Uint8Array.from(atob(`+quoted(base64.StdEncoding.EncodeToString(file))+`), c => c.charCodeAt(0))
		list.items.add(new File([bytes], "meters.xlsx"))
		input.files = list.files
		return input.dispatchEvent(new Event("change", {bubbles: true}))
	})()`)
	w.see("Is a number of more than 15 digits")
	w.press("Add the devices")
	w.see("3 of 6 devices added")
	w.see("Correct these rows in the workbook")
	w.lacks("The bad lines as CSV")
}
