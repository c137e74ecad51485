package browser

import (
	"encoding/json"
	"net/http"
	"strings"
	"testing"

	"dormouse/node/api"
	"dormouse/node/app/apptest"
)

// TestFileOfDevices: a file with good and bad lines is looked at before it is sent; its good lines
// become devices, and the bad ones a file of their own.
func TestFileOfDevices(t *testing.T) {
	t.Parallel()
	n := start(t)
	w := open(t, n, desktop)
	w.signIn("admin", apptest.AdminPassword)
	w.visit("/ui/devices/import")
	w.press("Add the devices")
	w.see("Choose a file first.")
	w.expected("422")
	const header = "endpoint id;NAME;securityMode;lwm2m psk_id;lwm2m psk_key;installer\n"
	const bad = "c;;PSK;c;000;\n"
	file := header + "a;Lamp A;NO_SEC;;;Ann\n" + "b;\"Lamp\nB\";NO_SEC;;;\n" + bad + "a;Again;PKS;;;\n"
	choose := func(file string) {
		ask[bool](w, `(() => {
		const input = document.getElementById("file"), list = new DataTransfer()
		list.items.add(new File([`+quoted(file)+`], "hall.csv"))
		input.files = list.files
		input.dispatchEvent(new Event("change", {bubbles: true}))
		return true
	})()`)
	}
	choose(file)
	w.see("Some of the first 4 lines have errors")
	w.see("Has an odd number of hex digits")
	w.see("installer")
	w.press("Add the devices")
	w.see("2 of 4 devices added, 2 lines to fix")
	w.see("hall.csv, sent by management/admin")
	ask[bool](w, `(() => { const make = URL.createObjectURL; URL.createObjectURL = (b) => { b.text().then(t => { window.small = t }); return make(b) }; return true })()`)
	w.press("The bad lines as CSV")
	w.until("the bad lines", `window.small`)
	if small := strings.TrimPrefix(ask[string](w, `window.small`), "\ufeff"); small != header+bad+"a;Again;PKS;;;\n" {
		t.Errorf("the bad lines are\n%s", small)
	}
	w.press("See the new devices")
	w.see("2 devices")
	w.see("Lamp A")

	w.visit("/ui/devices/import")
	choose(header + "a;Lamp A2;NO_SEC;;;\n")
	w.see("lines are valid")
	w.press("Add the devices")
	w.see("The file differs for 1 existing device")
	w.visit("/ui/devices/import")
	ask[bool](w, `document.querySelector("[name=update]").checked = true`)
	choose("endpoint id;NAME\na;Lamp A2\n")
	w.see("lines are valid")
	w.press("Add the devices")
	w.see("1 device updated")
}

// file sends one with a good and a bad line, and is the operation that works it off.
func (n *node) file(t *testing.T) string {
	t.Helper()
	r, err := n.Expect(http.StatusAccepted, http.MethodPost, api.BulkPath, "endpoint id;securityMode\ngood;NO_SEC\nbad;PKS\n", "Content-Type", "text/csv")
	var op struct{ ID string }
	if err == nil {
		err = json.Unmarshal(r.Body, &op)
	}
	if err != nil {
		t.Fatal(err)
	}
	return op.ID
}
