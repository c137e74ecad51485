package browser

import (
	"testing"
	"time"

	"dormouse/codec/lwm2m"
	"dormouse/node/app/apptest"
	"dormouse/node/config"
)

// page is the address of a device that registered.
func (n *node) page(t *testing.T, d *apptest.Device) string {
	t.Helper()
	m, err := n.DeviceAt(d.Location, d.Name)
	if err != nil {
		t.Fatal(err)
	}
	return "/ui/devices/" + m.ID.String()
}

// row waits until the row of a resource says something.
func (w *window) row(id, text string) {
	w.t.Helper()
	w.until("resource "+id+" that says "+text, `document.getElementById("v-`+id+`").innerText.includes(`+quoted(text)+`)`)
}

func TestObjects(t *testing.T) {
	t.Parallel()
	n := start(t, acceptUnknown)
	d := n.device(t, "meter")
	w := open(t, n, desktop)
	w.signIn("admin", apptest.AdminPassword)
	w.visit(n.page(t, d))
	w.see("Always on")
	w.row("0", "Apodemus") // read after the registration
	w.see("Live, node")

	d.Set(lwm2m.NewPath(3, 0, 0), lwm2m.String("Muscardinus <b>"))
	w.press("Read Manufacturer")
	w.row("0", "Muscardinus <b>")

	w.press("Write UTC Offset")
	w.fill("New value of UTC Offset", "+01:00")
	w.see(`write /3/0/14 "+01:00"`)
	w.press("Write")
	w.row("14", "+01:00")
	if v := d.Value(lwm2m.NewPath(3, 0, 14)); v.String() != "+01:00" {
		t.Errorf("the device has %s", v)
	}

	d.Set(lwm2m.NewPath(3, 0, 0), lwm2m.String("Glis"))
	w.visit(n.page(t, d) + "?several")
	w.press("Manufacturer")
	w.press("UTC Offset")
	w.press("Send")
	w.within("trail", "cread /3/0/0 /3/0/14")
	w.row("0", "Glis")

	w.press("Execute Reboot")
	w.see("Execute Reboot?")
	w.fill("Arguments (optional)", "0='now'")
	w.press("Execute")
	w.row("4", "ran")
	if ran := d.Executed(); len(ran) != 1 || ran[0] != "/3/0/4 0='now'" {
		t.Errorf("the device ran %q", ran)
	}

	w.visit(n.page(t, d) + "/o/3303/0")
	w.press("Read all")
	w.row("5700", "21.5")
	w.press("Observe Sensor Value")
	w.row("5700", "observed since")
	d.Set(lwm2m.NewPath(3303, 0, 5700), lwm2m.Float(23.25))
	if err := d.Notify(lwm2m.NewPath(3303, 0, 5700)); err != nil {
		t.Fatal(err)
	}
	w.row("5700", "23.25")
	w.press("Observe Sensor Value")
	w.until("the end of the observation", `document.getElementById("b-5700").getAttribute("aria-pressed") === "false"`)
}

func TestMarkedResources(t *testing.T) {
	t.Parallel()
	n := start(t, acceptUnknown)
	n.types(t, definition(3303, "Temperature", "5700 Sensor Value|R|Float|", "5601 Min Measured Value|R|Float|"))
	n.becomes(t, "3303/resources/5700", `{"measurement":{"type":"t","series":"t.T"},"autoObserve":true,"attributes":"pmin=5"}`)
	n.becomes(t, "3303/resources/5601", `{"measurement":{"type":"t","series":"t.Min"},"autoObserve":true}`)
	d := n.device(t, "meter")
	w := open(t, n, desktop)
	w.signIn("admin", apptest.AdminPassword)
	w.visit(n.page(t, d))
	w.within("unobserved", "/3303/0/5601")
	w.press("/3303/0/5601")
	w.row("5700", "Observed individually.")
	w.row("5601", "Not observed: the device responded with 4.04 Not Found.")
	w.until("a button that does not say observed", `document.getElementById("b-5601").getAttribute("aria-pressed") === "false"`)
}

// A command waits while the device sleeps, and is done when it wakes; one is taken back.
func TestAsleep(t *testing.T) {
	t.Parallel()
	n := start(t, acceptUnknown, func(c *config.Config) { c.AwakeTime = 2 * time.Second })
	d := n.device(t, "sleeper", "Q")
	w := open(t, n, phone)
	w.signIn("admin", apptest.AdminPassword)
	w.visit(n.page(t, d))
	w.see("Asleep, next check-in about")
	w.press("Read Manufacturer")
	w.row("0", "will be read about")
	w.press("Read UTC Offset")
	w.row("14", "2nd in the queue")
	w.see("Second in the queue.")
	w.see("2 operations are waiting for the device.")
	w.until("the first one", `document.querySelector("#trail li code").innerText === "read /3/0/0"`)
	w.press("Cancel it")
	w.see("The operation was cancelled before it ran.")

	d.Set(lwm2m.NewPath(3, 0, 14), lwm2m.String("+05:00"))
	if _, err := d.Update(); err != nil {
		t.Fatal(err)
	}
	w.row("14", "+05:00")
}

// Who may only look sees no button that would be refused.
func TestOnlyLooking(t *testing.T) {
	t.Parallel()
	n := start(t, acceptUnknown)
	d := n.device(t, "meter")
	if _, err := n.Expect(201, "POST", "/user/management/users", `{"userName":"ann","password":"a word that nobody guesses","accessRoles":["reader"]}`); err != nil {
		t.Fatal(err)
	}
	w := open(t, n, desktop)
	w.signIn("ann", "a word that nobody guesses")
	w.visit(n.page(t, d))
	w.row("0", "Apodemus")
	w.see("You do not have permission to send commands.")
	if buttons := ask[int](w, `[...document.querySelectorAll("main button, main [role=button], main a.btn, main a.act")].filter(b => !b.hasAttribute("data-copy")).length`); buttons != 0 {
		t.Errorf("%d buttons:\n%s", buttons, w.text())
	}
}
