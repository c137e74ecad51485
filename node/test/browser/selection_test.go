package browser

import (
	"net/http"
	"path"
	"strings"
	"testing"
	"time"

	"github.com/chromedp/chromedp/kb"

	"dormouse/codec/platform"
	"dormouse/node/app/apptest"
)

// suggested waits for a suggestion of the control for selections, and chooses it.
func (w *window) suggested(text string) {
	w.t.Helper()
	w.until("the suggestion "+text, `[...document.querySelectorAll("[role=option]")].find(e => e.textContent.includes(`+quoted(text)+`)).click(), true`)
}

// seeSelected waits until the first control for selections shows the chips and the number of devices.
func (w *window) seeSelected(count string, chips ...string) {
	w.t.Helper()
	w.until(strings.Join(chips, ", ")+" with "+count, `document.querySelector(".selector .count").innerText === `+quoted(count)+
		` && [...document.querySelector(".selector").querySelectorAll(".chip > span")].map(e => e.innerText).join() === `+quoted(strings.Join(chips, ",")))
}

func TestControlForSelections(t *testing.T) {
	t.Parallel()
	n := start(t)
	oldTown := n.assignToGroup(t, "Old Town", n.absentDevice(t, "meter-a"), n.absentDevice(t, "pump-b"))
	n.assignToGroup(t, "Riverside", path.Base(n.keyedDevice(t, "meter-c")))
	n.store(t, http.MethodPost, platform.RegistrationsPath, fields{"endpointId": "valve", "securityMode": "NO_SEC", "attributes": fields{"street": "River Lane"}})
	n.waitForCount(t, "group:Riverside", 1)
	n.waitForCount(t, `group:"Old Town"`, 2)
	w := open(t, n, desktop)
	w.signIn("admin", apptest.AdminPassword)

	// In a form, two groups are alternatives, and text counts before it has become a chip.
	w.visit("/ui/alarms/rules/_new")
	w.fill("Devices", "group:Old T")
	w.until("the suggestions", `document.querySelector("[role=option]")`)
	w.inspectInPlace("selection-suggestions")
	w.keys(kb.ArrowDown)
	// The Enter of chromedp submits a form even if a script has prevented that.
	ask[bool](w, `document.activeElement.dispatchEvent(new KeyboardEvent("keydown", {key: "Enter"}))`)
	w.seeSelected("2 devices", "Group: Old Town")
	w.keys("river")
	w.see("River Lane")
	w.suggested("Riverside")
	w.seeSelected("3 devices", "Group: Old Town or Riverside")
	w.keys("pump")
	w.seeSelected("1 device", "Group: Old Town or Riverside")
	w.seeValue("filter", `group:"Old Town",Riverside pump`)
	w.press("Remove Group: Old Town or Riverside")
	w.seeValue("filter", "pump")
	w.keys("group:Riverside")
	ask[bool](w, `document.activeElement.dispatchEvent(new KeyboardEvent("keydown", {key: "Enter"}))`)
	w.seeSelected("0 devices", "pump", "Group: Riverside")
	w.until("the word between the chips", `[...document.querySelectorAll(".selector .chip")].map(e => getComputedStyle(e, "::before").content).join() === 'none,"and"'`)
	w.inspectInPlace("selection-chips")
	w.press("Remove pump")
	w.press("Remove Group: Riverside")

	// A group's name alone leads to the group.
	w.fill("Devices", "Riverside")
	w.press("group:Riverside")
	w.seeSelected("1 device", "Group: Riverside")
	w.visit("/ui/devices?q=Old+Town")
	w.inspectInPlace("selection-meant")
	w.press(`group:"Old Town"`)
	w.seeSelected("2 devices", "Group: Old Town")

	// A limited user gets neither the groups nor the devices of others.
	n.store(t, http.MethodPost, "/user/management/users", fields{
		"userName": "bob", "password": goodPassword, "accessRoles": []string{"operator"}, "deviceGroups": []string{oldTown},
	})
	bob := readerAs(t, n, "bob", goodPassword)
	all, river := bob.text(t, "/ui/choices/terms"), bob.text(t, "/ui/choices/terms?text=river")
	if !strings.Contains(all, "Old Town") || !strings.Contains(all, `"2 devices"`) || strings.Contains(all+river, "River") || strings.Contains(all, "street") {
		t.Errorf("bob gets the suggestions %s and %s", all, river)
	}
	if summary := bob.text(t, "/ui/choices/selection?q=meter"); !strings.Contains(summary, `"1 device"`) {
		t.Errorf("bob gets the summary %s", summary)
	}
}

func TestAFilterAppliesWhenItChanges(t *testing.T) {
	t.Parallel()
	n := start(t)
	id := n.absentDevice(t, "meter")
	n.assignToGroup(t, "Riverside", id)
	n.store(t, http.MethodPost, platform.AlarmsPath, fields{
		"source": fields{"id": id}, "type": "leak", "severity": "MAJOR", "text": "Leak", "time": time.Now(),
	})
	w := open(t, n, desktop)
	w.signIn("admin", apptest.AdminPassword)

	w.visit("/ui/alarms")
	w.fill("Severity", "CRITICAL")
	w.until("the filter and the focus", `location.search.includes("CRITICAL") && document.activeElement.name === "severity"`)
	ask[bool](w, `document.addEventListener("submit", () => window.wasSubmitted = true), true`)
	w.keys(kb.ArrowDown)
	w.seeValue("severity", "MAJOR")
	if ask[bool](w, `!!window.wasSubmitted`) {
		t.Error("an arrow key has applied the filter")
	}
	w.keys(kb.Enter)
	w.until("the next filter", `location.search.includes("MAJOR") && document.activeElement.name === "severity"`)

	w.visit("/ui/devices?q=meter")
	w.fill("Filter", "river")
	w.suggested("Riverside")
	w.until("the group and the focus", `location.search === "?q=group%3ARiverside" && document.activeElement.role === "combobox"`)
	w.keys("pump" + kb.Tab)
	w.until("the typed text", `location.search === "?q=group%3ARiverside+pump" && document.activeElement.closest("main")`)

	w.withoutScripts().visit("/ui/devices?q=meter")
	if !ask[bool](w, `document.querySelector(".apply").checkVisibility() && document.querySelector("#filter").value === "meter"`) {
		t.Error("without scripts, the filter lacks its text or its button")
	}
}

func TestAFormForAddingOpensOnRequest(t *testing.T) {
	t.Parallel()
	w := open(t, start(t), desktop)
	w.signIn("admin", apptest.AdminPassword)
	w.visit("/ui/settings/retention")
	w.lacks("Days to keep")
	w.inspectInPlace("adder-closed")
	w.press("Add a rule")
	w.fill("Days to keep", "many")
	w.press("Save the rule")
	w.see("is not a whole number")
	w.see("Days to keep")
	w.expected("422")
	w.inspectInPlace("adder-rejected")
}
