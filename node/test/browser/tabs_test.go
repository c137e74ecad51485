package browser

import (
	"net/http"
	"path"
	"testing"

	"github.com/chromedp/chromedp"
	"github.com/chromedp/chromedp/kb"

	"dormouse/codec/platform"
	"dormouse/node/app/apptest"
)

// keys types on the keyboard.
func (w *window) keys(text string) {
	w.t.Helper()
	w.do(chromedp.KeyEvent(text))
}

// within waits until an element has a text.
func (w *window) within(id, text string) {
	w.t.Helper()
	w.until(quoted(text)+" in #"+id, "document.getElementById("+quoted(id)+").innerText.includes("+quoted(text)+")")
}

func TestShell(t *testing.T) {
	t.Parallel()
	n := start(t, acceptUnknown)
	page := n.page(t, n.device(t, "meter"))
	w := open(t, n, desktop)
	w.signIn("admin", apptest.AdminPassword)
	w.visit(page + "/shell")
	typed := func(text string) {
		t.Helper()
		w.until("the command "+text, `document.activeElement.id === "command" && document.activeElement.value === `+quoted(text))
	}
	typed("")
	w.keys("rea" + kb.Tab)
	typed("read ")
	w.keys("manu")
	w.see("Manufacturer, Device")
	w.keys(kb.Tab)
	typed("read /3/0/0")
	// keys would send the line break as an event of its own, which can land in the next field.
	ask[bool](w, `document.activeElement.dispatchEvent(new KeyboardEvent("keydown", {key: "Enter", bubbles: true, cancelable: true}))`)
	w.within("results", "Apodemus")
	typed("")
	w.keys(kb.ArrowUp)
	typed("read /3/0/0")

	for _, step := range [][2]string{
		{"read /3/0/14\nread three", "Nothing was sent. Line 2, column 6"},
		{"help writeattr", "writeattr /3/0/9 pmin=60&lt=20"},
		{"write /3/0/14 <b>\nread /3/0/14\nread /3/0/77", "The device has no such resource."},
	} {
		w.fill("Command", step[0])
		w.press("Run")
		w.see(step[1])
	}
	w.within("results", "UTC Offset: <b>")
}

// Operations say why they wait. Their results count as unread until somebody looks.
func TestOperationsOfADevice(t *testing.T) {
	t.Parallel()
	n := start(t)
	id := n.store(t, http.MethodPost, platform.RegistrationsPath, fields{"endpointId": "meter", "securityMode": "NO_SEC"})
	for _, text := range []string{"execute /3/0/4", "read /3/0/0", "read /3/0/77"} {
		n.store(t, http.MethodPost, platform.OperationsPath, fields{"deviceId": id, "c8y_Command": fields{"text": text}})
	}
	page := "/ui/devices/" + id
	w := open(t, n, desktop)
	w.signIn("admin", apptest.AdminPassword)
	w.visit(page + "/operations")
	w.see("Waiting for the device's first check-in. Third in the queue.")
	w.press("Cancel it")
	w.within("history", "Cancelled")

	w.visit(page)
	w.see("The device has not registered any objects yet")
	n.device(t, "meter")
	w.row("0", "Apodemus") // the objects come without a reload
	w.within("tab-operations", "2")
	w.visit(page + "/operations")
	w.until("two new results", `document.querySelectorAll("#history .tag").length === 2`)
	n.carryOut(t, page, "read /3/0/14")
	w.within("history", "+02:00")
	w.visit(page)
	w.until("nothing unread", `document.getElementById("tab-operations").innerText === ""`)

	w.visit(page + "/operations?failed")
	w.lacks("read /3/0/0")
	w.press("read /3/0/77")
	w.see("Failed: read /3/0/77")
	first := ask[string](w, "location.pathname")
	w.press("Run again")
	w.until("another operation", "location.pathname !== "+quoted(first))
	w.see("4.04 Not Found")
}

// Somebody finds out why a device is refused, mends its settings, and reads what it says.
func TestMessagesOfADevice(t *testing.T) {
	t.Parallel()
	n := start(t)
	page := n.keyedDevice(t, "devkit-07")
	w := open(t, n, desktop)
	w.signIn("admin", apptest.AdminPassword)
	w.visit(page + "/messages")
	w.see("No messages yet")
	n.knock(t, "devkit7")
	w.see("A device with the unknown endpoint name “devkit7”")
	n.knock(t, "devkit-07")
	w.within("log", "connected without DTLS")

	w.visit(page + "/settings?edit")
	w.fill("Security", "NO_SEC")
	w.press("Save")
	w.within("s-securityMode", "NO_SEC")
	w.visit(page + "/messages")
	n.knock(t, "devkit-07", "lt=soon")
	w.within("log", "4.00 Bad Request")
	n.device(t, "devkit-07")
	w.within("log", "2.01 Created")
	n.carryOut(t, page, `write /3/0/14 "<i>"`)
	w.press("Write")
	w.within("open", "Uri-Path: 14")
	w.within("open", "<i>")
	w.within("open", "requested by admin")

	w.press("Hold")
	w.see("Held")
	n.carryOut(t, page, "read /3/0/77")
	w.visit(ask[string](w, "location.pathname + location.search"))
	w.lacks("4.04")
	w.press("Follow")
	w.within("log", "4.04 Not Found")
	w.fill("Filter", "4.04")
	w.keys(kb.Enter)
	w.until("one exchange", `document.querySelectorAll("#log tbody tr").length === 1`)

	ask[bool](w, `fetch(document.querySelector("a[download]").href).then(r => r.text()).then(t => { window.file = t }), true`)
	w.until("a capture file", `window.file.startsWith("\n\r\r\n")`)
	w.press("Stop recording")
	w.see("Not recorded")

	w.visit("/ui/devices")
	w.press("Rejected devices")
	w.press("Add the device")
	w.until("the wizard, filled in", `endpointId.value === "devkit7" && document.querySelector("[value=NO_SEC]").checked`)
}

// Settings are changed alike for a device that was registered and one that came by itself.
func TestSettingsOfADevice(t *testing.T) {
	t.Parallel()
	n := start(t, acceptUnknown)
	w := open(t, n, desktop)
	w.signIn("admin", apptest.AdminPassword)
	for _, page := range []string{n.keyedDevice(t, "keyed"), n.page(t, n.device(t, "stranger"))} {
		w.visit(page + "/settings")
		w.within("s-lwm2mRequestTimeout", "3 minutes\tNode setting")
		w.press("Change Advanced")
		w.fill("Time for an answer", "5")
		w.fill("Values are written as", "TLV")
		w.press("Save")
		w.within("wrong-lwm2mRequestTimeout", "10000")
		w.expected("422")
		w.fill("Time for an answer", "20000")
		w.press("Save")
		w.within("s-lwm2mRequestTimeout", "20 seconds\tThis device")
		var stored struct {
			Lwm2mRequestTimeout int
			SerializationFormat string
		}
		n.readJSON(t, platform.ObjectsPath+"/"+path.Base(page), &stored)
		if stored.Lwm2mRequestTimeout != 20000 || stored.SerializationFormat != "TLV" {
			t.Errorf("%s has %+v", page, stored)
		}
		w.press("Change Advanced")
		w.fill("Time for an answer", "")
		w.press("Save")
		w.within("s-lwm2mRequestTimeout", "Node setting")
	}
}

// The limit of the silence alarm and its switch take effect, whoever has added the device.
func TestSilenceLimit(t *testing.T) {
	t.Parallel()
	n := start(t, acceptUnknown)
	w := open(t, n, desktop)
	w.signIn("admin", apptest.AdminPassword)
	const limit, follows = "Lost after a silence of", "Lost when the lifetime is over"
	for _, page := range []string{n.keyedDevice(t, "keyed"), n.page(t, n.device(t, "stranger"))} {
		inForce := func() int {
			var object struct {
				Required struct{ ResponseInterval int } `json:"c8y_RequiredAvailability"`
			}
			n.readJSON(t, platform.ObjectsPath+"/"+path.Base(page), &object)
			return object.Required.ResponseInterval
		}
		byLifetime := inForce()
		save := func(label, value, shown string, want int) {
			w.visit(page + "/settings?edit")
			w.fill(label, value)
			w.press("Save")
			if w.see(shown); inForce() != want {
				t.Errorf("%s: after %q = %q the limit is %d, want %d", page, label, value, inForce(), want)
			}
		}
		save(follows, "false", "required unless “Lost when the lifetime is over” is turned on", byLifetime)
		w.expected("422")
		save(limit, "30", limit+"\t30 minutes\tThis device", 30)
		w.see(follows + "\tNo")
		save(follows, "true", limit+"\tregistration lifetime plus 2 min", byLifetime)
		save(limit, "45", limit+"\t45 min", 45)
		save(limit, "", limit+"\tregistration lifetime plus 2 min", byLifetime)
	}
	ask[bool](w, `document.getElementById("s-availabilityRequiredInterval").scrollIntoView({block: "center"}), true`)
	w.picture("settings-silence")
}
