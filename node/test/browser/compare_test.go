package browser

import (
	"errors"
	"net/http"
	"path"
	"strings"
	"testing"

	"dormouse/codec/lwm2m"
	"dormouse/codec/platform"
	"dormouse/node/api"
	"dormouse/node/app/apptest"
)

// A setting is copied from a reference device to one that sleeps: it waits, goes out, and the
// page shows it without a reload.
func TestCopyToASleeper(t *testing.T) {
	t.Parallel()
	n := start(t, acceptUnknown)
	period, zone := lwm2m.NewPath(1, 0, 2), lwm2m.NewPath(3, 0, 15)
	model, sleeper := n.device(t, "model-1"), n.device(t, "sleeper", "Q")
	model.Set(period, lwm2m.Integer(600))
	model.Set(zone, lwm2m.String("Europe/Kyiv"))
	sleeper.Set(period, lwm2m.Integer(5))
	sleeper.Set(zone, lwm2m.String("UTC"))
	page := n.page(t, sleeper)
	listens := func(ms int) {
		n.store(t, http.MethodPut, platform.ObjectsPath+"/"+path.Base(page), fields{"awakeTimeRegistrationParameter": ms})
		if _, err := sleeper.Update(); err != nil {
			t.Fatal(err)
		}
	}
	w := open(t, n, desktop)
	w.signIn("admin", apptest.AdminPassword)
	w.visit(page + "/compare?with=mod")
	w.press("model-1")
	listens(600_000)
	w.press("Read both again")
	w.within("sum", "2 of 3 values differ")
	n.carryOut(t, page, "read /3/0/0") // so that nothing is in line before it
	listens(1)
	w.visit(page + "/compare?with=model-1")
	w.see("Asleep")

	w.press("Choose all")
	w.see("will be written")
	w.press("Write the chosen values")
	w.within("fate-1-0-2", "will be 600")
	w.within("fate-3-0-15", "2nd in the queue")
	w.press("Cancel it")
	w.within("fate-1-0-2", "stays")
	ask[bool](w, `document.getElementById("main").untouched = true`)
	if got := sleeper.Value(zone).String(); got != "UTC" {
		t.Errorf("the sleeper has %s already", got)
	}

	listens(600_000)
	w.within("own-3-0-15", "Europe/Kyiv")
	w.within("fate-3-0-15", "written")
	w.within("sum", "1 of 3 values differs")
	w.until("the same page", `document.getElementById("main").untouched`)
	if z, p := sleeper.Value(zone).String(), sleeper.Value(period).String(); z != "Europe/Kyiv" || p != "5" {
		t.Errorf("the sleeper has %s and %s", z, p)
	}
}

func TestProfiles(t *testing.T) {
	t.Parallel()
	n := start(t, acceptUnknown)
	const name, value = "Meter <b>/B & 100%", "a \"b\"\nexecute /3/0/4 # c"
	offset := lwm2m.NewPath(3, 0, 14)
	model, other := n.device(t, "model"), n.device(t, "other")
	model.Set(offset, lwm2m.String(value))
	n.carryOut(t, n.page(t, model), "read /3/0")
	w := open(t, n, phone)
	w.signIn("admin", apptest.AdminPassword)
	w.visit(n.page(t, model) + "/compare")
	for _, answer := range []string{"The profile is saved.", "already"} {
		w.fill("Name of the profile", name)
		w.press("Save as profile")
		w.see(answer)
	}
	w.expected("409")
	w.press("Replace the existing profile with this name")
	w.press("Save as profile")
	w.until("no refusal", `!document.querySelector("[name=replace]")`)

	w.visit(n.page(t, other) + "/compare")
	w.press(name)
	w.press("Choose all")
	w.see("will be written")
	w.press("Write the chosen values")
	w.within("sum", "No differences in 1 value")
	if got := other.Value(offset).String(); got != value || len(other.Executed()) > 0 {
		t.Errorf("the device has %q, and ran %q", got, other.Executed())
	}
	w.press("Choose another")
	w.press("Delete " + name)
	w.press("Delete permanently")
	w.see("No profile is saved yet.")
}

func TestKeepItSo(t *testing.T) {
	t.Parallel()
	n := start(t, acceptUnknown)
	offset, meter := lwm2m.NewPath(3, 0, 14), n.device(t, "meter")
	meter.Set(offset, lwm2m.String("Z"))
	meter.Set(timezone, lwm2m.String("UTC"))
	n.store(t, http.MethodPost, api.ProfilesPath, fields{"name": "East <b>", "values": []fields{{"path": "/3/0/14", "type": "String", "value": "+09:00"}, {"path": "/3/0/15", "type": "String", "value": "Asia/Tokyo"}}})
	page := n.page(t, meter)
	w := open(t, n, desktop)
	w.signIn("admin", apptest.AdminPassword)
	w.visit(page + "/compare")
	w.press("East <b>")
	w.press("Keep these values")
	w.within("preview", "2 settings\nUTC Offset /3/0/14\n+09:00\nTimezone /3/0/15\nAsia/Tokyo")
	w.within("preview", "These settings are already saved as the profile “East <b>”.")
	w.visit(page + "/compare?with=profile:East+<b>")
	w.until("a checkbox", `document.querySelector("#choose-3-0-14 input").click(), true`)
	w.press("Keep these values")
	w.within("preview", "1 device would keep 1 setting\nUTC Offset /3/0/14\n+09:00")
	w.inspectInPlace("keep-it-so")
	w.fill("Name of the profile", "Offset <b>")
	w.press("Preview again")
	w.within("preview", "the new profile “Offset <b>”")
	w.press("Write and keep")
	w.within("desired", "The device matches the profile “Offset <b>”")
	if got := meter.Value(timezone).String(); got != "UTC" {
		t.Errorf("the setting without a tick is %q", got)
	}

	meter.Set(offset, lwm2m.String("Z"))
	n.carryOut(t, page, "read /3/0")
	w.within("desired", "The device has reverted or rejected 1 write. Repairs stop after 3.")
	w.within("desired", "The device matches the profile") // only the first drift of a day is repaired at once
	meter.Set(offset, lwm2m.String("Z"))
	n.carryOut(t, page, "read /3/0")
	plain := reader(t, n)
	if err := apptest.Eventually(func() error {
		if !strings.Contains(plain.text(t, page+"/compare"), ">1 drifted<") {
			return errors.New("the search has not counted the drift")
		}
		return nil
	}); err != nil {
		t.Fatal(err)
	}
	w.visit(page + "/compare")
	w.picture("compare-profiles")
	w.press("1 drifted")
	w.until("the devices that have drifted", `new URLSearchParams(location.search).get("q") === "desired:drifted"`)
	w.visit(page)
	w.see("1 value has drifted from the profile “Offset <b>”")
	w.press("Show the desired state")
	w.press("Start over…")
	w.press("Write and keep")
	w.within("desired", "The device matches the profile")
	w.press("Stop keeping")
	w.see("The device has no desired state")
}
