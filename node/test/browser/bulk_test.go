package browser

import (
	"fmt"
	"net/http"
	"os/exec"
	"slices"
	"strings"
	"testing"

	"dormouse/codec/lwm2m"
	"dormouse/codec/platform"
	"dormouse/node/app/apptest"
)

// administration gives the town a bulk operation, a user, a token and settings.
func (n *node) administration(t *testing.T) {
	t.Helper()
	n.store(t, http.MethodPost, platform.BulkOperationsPath, fields{
		"filter": "Deich,School,pool,hall", "note": "Batteries before the winter", "operationPrototype": fields{"c8y_Command": fields{"text": "read /3/0/9"}},
	})
	n.store(t, http.MethodPost, "/user/management/users", fields{"userName": "service", "password": goodPassword, "email": "service@example.com", "accessRoles": []string{"operator"}})
	n.store(t, http.MethodPost, "/service/lwm2m-agent/tokens", fields{"label": "Billing export", "permissions": []string{"inventory:read", "data:read"}})
	n.store(t, http.MethodPost, platform.RetentionPath, fields{"dataType": "EVENT", "maximumAge": 90})
	n.store(t, http.MethodPut, "/service/lwm2m-agent/deviceDefaults", fields{"lwm2mRequestTimeout": 120_000})
	n.store(t, http.MethodDelete, platform.ObjectsPath+"/"+n.absentDevice(t, "spare-1"), nil)
}

// absentDevice registers one that never calls, and returns its ID.
func (n *node) absentDevice(t *testing.T, name string) string {
	t.Helper()
	return n.store(t, http.MethodPost, platform.RegistrationsPath, fields{"endpointId": name, "securityMode": "NO_SEC"})
}

// searchable waits until the node has read all devices for a filter, so that pages have whole counts.
func (n *node) searchable(t *testing.T, filter string) {
	t.Helper()
	if err := apptest.Eventually(func() error {
		var found struct{ Counting int }
		if n.readJSON(t, platform.DevicesPath+"?q="+filter, &found); found.Counting > 0 {
			return fmt.Errorf("%d shards are being read", found.Counting)
		}
		return nil
	}); err != nil {
		t.Fatal(err)
	}
}

// choose clicks the radio button or the box whose label begins with a text.
func (w *window) choose(label string) {
	w.t.Helper()
	find := `[...document.querySelectorAll("input[type=radio], input[type=checkbox]")].find(e => (e.getAttribute("aria-label") || e.labels[0].innerText).startsWith(` + quoted(label) + `))`
	w.until("a choice "+label, `document.readyState === "complete" && `+find)
	ask[bool](w, find+".click(), true")
}

// command is what the form with a button offers to copy, as a shell splits it.
func (w *window) command(button string) (method, address, body string) {
	w.t.Helper()
	w.until("the scripts", `document.readyState === "complete"`)
	w.press("As a command: " + button)
	w.see("Nothing was changed.")
	line := ask[string](w, `document.querySelector(".as-command [data-copy]").dataset.copy`)
	out, err := exec.Command("sh", "-c", `curl() { printf '%s\n' "$@"; }; `+line).Output()
	if err != nil {
		w.t.Fatalf("%s: %v", line, err)
	}
	args := strings.Split(string(out), "\n")
	if at := slices.Index(args, "-d"); at >= 0 {
		body = args[at+1]
	}
	at := slices.Index(args, "-X")
	return args[at+1], args[at+2], body
}

// From a filter to a command for all that it finds, to the result, and to a second try.
func TestBulkCommand(t *testing.T) {
	t.Parallel()
	n := start(t, acceptUnknown)
	n.device(t, "meter-1").Set(lwm2m.NewPath(3, 0, 17), lwm2m.String("<b>water</b>"))
	lacking := n.device(t, "meter-2")
	n.absentDevice(t, "meter-3")
	n.device(t, "valve-1")
	n.searchable(t, "group:any")
	w := open(t, n, desktop)
	w.signIn("admin", apptest.AdminPassword)
	w.visit("/ui/devices?q=meter")
	w.see("For the whole list, 3 devices")
	w.choose("Select these 3")
	w.choose("Select meter-1")
	w.see("2 selected.")
	w.press("Use the whole list, 3 devices")
	w.press("Run a command")
	w.see("All devices that match meter")
	w.fill("Commands, one per line", "raed /3/0/17")
	w.press("Send to 3 devices")
	w.see(`"raed"`)
	w.expected("422")
	w.fill("Commands, one per line", "read /3/0/17")
	w.press("Send to 3 devices")
	w.see("1 of 3 devices done, 1 failed, 1 remaining")
	w.within("members", "<b>water</b>")
	w.within("reasons", "4.04")
	const names = `[...document.querySelectorAll("#members .name")].map(a => a.textContent).join() === `
	w.press("Device")
	w.until("the devices by name", names+`"meter-1,meter-2,meter-3"`)
	w.press("Device")
	w.until("the reverse order", names+`"meter-3,meter-2,meter-1"`)
	w.fill("Device, response or reason", "WATER")
	w.press("Search")
	w.until("the device with that response", names+`"meter-1"`)
	w.picture("bulk-search")
	file := reader(t, n).text(t, ask[string](w, `document.querySelector("a[href*='.csv']").getAttribute("href")`))
	if strings.Count(file, "\n") != 2 || !strings.Contains(file, "<b>water</b>") {
		t.Errorf("the export is %q", file)
	}

	lacking.Set(lwm2m.NewPath(3, 0, 17), lwm2m.String("gas"))
	w.press("Try the failed ones again")
	w.see("1 of 1 device done")
	w.press("the devices that failed in bulk operation 1")
	w.press("Cancel the rest")
	w.see("Cancelled: 1 of 3 devices done, 2 failed")

	w.visit("/ui/devices")
	w.choose("Select valve-1")
	w.press("Run a command")
	w.fill("Commands, one per line", "read /3/0/0")
	w.fill("Note", `it's $HOME & "more"`)
	method, address, body := w.command("Send to 1 device")
	if _, err := n.Expect(http.StatusCreated, method, address, body); err != nil {
		t.Fatal(err)
	}
	w.visit("/ui/bulk")
	w.see(`No. 3, by admin: it's $HOME & "more"`)
	w.within("bulk-3", "1 of 1 device done")
}

// A selection is its filter, so it reaches beyond the page. A large one must be confirmed.
func TestBulkBeyondOnePage(t *testing.T) {
	t.Parallel()
	n := start(t)
	for i := range 101 {
		n.absentDevice(t, fmt.Sprint("meter-", i))
	}
	n.searchable(t, "group:any")
	w := open(t, n, phone)
	w.signIn("admin", apptest.AdminPassword)
	w.visit("/ui/bulk/new?q=batery:5")
	w.see("Correct the filter first")
	w.expected("422")
	w.visit("/ui/bulk/new?q=state:neverSeen")
	w.fill("Commands, one per line", "execute /3/0/4")
	w.fill("Start", "2100-01-02T03:04")
	w.fill("Number of devices", "50")
	w.press("Send to 101 devices")
	w.see("To confirm, type the number of devices (101).")
	w.expected("422")
	w.fill("Number of devices", "101")
	w.press("Send to 101 devices")
	w.see("Starts 2 Jan 2100, 03:04 for 101 devices")
	w.press("Next 50")
	w.see("First 50")
	w.press("Next 50")
	w.until("the last device", `document.readyState === "complete" && document.querySelectorAll("#members tbody tr").length === 1`)
}

// Each device of the list is told where the chosen package is, but for one that takes no firmware.
func TestBulkFirmware(t *testing.T) {
	t.Parallel()
	n := start(t, acceptUnknown)
	const address = "http://127.0.0.1:9/meter.bin" // nobody fetches it
	n.store(t, http.MethodPost, platform.ObjectsPath, fields{"name": "Meter; A&B", "type": "c8y_Firmware", "version": "2.0", "url": address})
	var meters []*apptest.Puller
	for i := range 2 {
		d, err := apptest.NewPuller(n.coap, fmt.Sprint("meter-", i), "http")
		if err != nil {
			t.Fatal(err)
		}
		defer d.Close()
		meters = append(meters, d)
	}
	n.device(t, "without-object-5")
	n.searchable(t, "group:any")
	w := open(t, n, desktop)
	w.signIn("admin", apptest.AdminPassword)
	w.visit("/ui/devices")
	w.press("Update firmware")
	w.see("Which devices")
	w.fill("Package", ask[string](w, `document.getElementById("start-package").options[1].value`))
	w.press("Send to 3 devices")
	w.see("firmware Meter; A&B 2.0")
	for _, d := range meters {
		if uri, err := d.URI(); err != nil || uri.String() != address {
			t.Errorf("%s is sent to %v, %v", d.Name, uri, err)
		}
	}
	w.see("0 of 3 devices done, 1 failed, 2 remaining")
}

func TestGroupSuspendAndDeleteASelection(t *testing.T) {
	t.Parallel()
	n := start(t, acceptUnknown)
	meter, valve := n.device(t, "meter-1"), n.device(t, "valve")
	n.absentDevice(t, "meter-2")
	n.searchable(t, "group:any")
	w := open(t, n, desktop)
	w.signIn("admin", apptest.AdminPassword)
	showPlan := func() {
		w.visit("/ui/devices?q=meter")
		w.press("Group, suspend, delete")
		w.fill("Name of the group", "Mill's end")
		w.press("Show the plan")
	}
	showPlan()
	w.press("Add 2 devices to the group Mill's end")
	w.see("Added 2 devices to the group Mill's end.")
	showPlan()
	w.see("There is nothing to do.")
	var groups, members struct{ ManagedObjects []struct{ ID string } }
	n.readJSON(t, platform.ObjectsPath+"?type=c8y_DeviceGroup", &groups)
	n.readJSON(t, platform.ObjectsPath+"?query=bygroupid("+groups.ManagedObjects[0].ID+")", &members)
	if len(groups.ManagedObjects) != 1 || len(members.ManagedObjects) != 2 {
		t.Errorf("groups %v with members %v", groups, members)
	}
	w.visit("/ui/devices?q=meter")
	for _, verb := range []string{"Suspend", "Resume"} {
		w.press("Group, suspend, delete")
		w.press(verb)
		w.press(verb + " 2 devices")
		w.see("For the whole list")
		if err := meter.Register(); (err == nil) != (verb == "Resume") || valve.Register() != nil {
			t.Errorf("after %s the meter gets %v, or the valve is refused", verb, err)
		}
	}
	w.resize(phone)
	w.visit("/ui/bulk/change?kind=remove&q=meter")
	w.until("the current tab in sight", `document.querySelector(".tabs > [aria-current]").getBoundingClientRect().right <= innerWidth`)
	n.absentDevice(t, "meter-3")
	n.searchable(t, "meter-3")
	w.press("Delete 2 devices")
	w.see("has changed since it was shown")
	w.expected("409")
	w.see("meter-1, meter-2 and meter-3")
	w.press("Delete 3 devices")
	w.see("Deleted 3 devices.")
}

// A factory reset is named before it is sent, to one device or to many. A bulk operation says which
// of its lines ran, and the written value is out of date.
func TestHazardousCommandsAskFirst(t *testing.T) {
	t.Parallel()
	n := start(t, acceptUnknown)
	d := n.device(t, "meter-1")
	n.searchable(t, "meter-1")
	w := open(t, n, desktop)
	w.signIn("admin", apptest.AdminPassword)
	w.visit(n.page(t, d) + "/shell")
	w.fill("Command", "execute /3/0/4")
	w.press("Run")
	w.see("Nothing was sent yet: execute /3/0/4 is Reboot")
	if ran := d.Executed(); len(ran) > 0 {
		t.Fatalf("the device ran %q", ran)
	}
	w.press("Run")
	w.see("2.04")

	w.visit("/ui/bulk/new")
	w.fill("Commands, one per line", "read /3/0/14\nwrite /3/0/14 Z\nexecute /3/0/5\nread /3/0/77")
	w.press("Send to 1 device")
	w.see("Nothing has been sent yet. execute /3/0/5 is Factory Reset")
	w.expected("422")
	w.fill("Number of devices", "1")
	w.press("Send to 1 device")
	w.see("1 failed, although some commands succeeded")
	w.see("Succeeded: line 1 (read /3/0/14), line 2 (write /3/0/14)")
	w.visit(n.page(t, d))
	w.row("14", "out of date")
}
