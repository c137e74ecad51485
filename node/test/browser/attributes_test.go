package browser

import (
	"net/http"
	"strings"
	"testing"

	"dormouse/codec/platform"
	"dormouse/node/app/apptest"
)

// TestAttributesOnAPhone enters a meter's address, customer number and position, and then finds the meter by them.
func TestAttributesOnAPhone(t *testing.T) {
	t.Parallel()
	n := start(t)
	for _, name := range []string{"meter-1", "meter-4711"} {
		n.store(t, http.MethodPost, platform.RegistrationsPath, fields{"endpointId": name, "securityMode": "NO_SEC"})
	}
	w := open(t, n, phone)
	w.signIn("admin", apptest.AdminPassword)
	const fitsTheScreen = `document.documentElement.scrollWidth <= innerWidth`
	add := func(name, value string) {
		w.fill("Name of a new attribute", name)
		w.fill("Value of the new attribute", value)
		w.press("Save the attributes")
		w.until("the header with "+value, `document.querySelector(".attributes")?.innerText.includes(`+quoted(value)+`)`)
	}
	w.visit("/ui/e/meter-1")
	w.press("Details")
	w.see("Name of a new attribute")
	add("Address", "Große <b>Hafenstraße</b> 12")
	add("customer no", "004711")
	add("note", "="+strings.Repeat("x", 127))
	w.until("a page that fits the screen", fitsTheScreen)
	w.fill("Note", "")
	w.press("Save the attributes")
	w.awaitGone("=xxx")
	w.fill("Latitude", "53,5438")
	w.press("Save the position")
	w.see("The longitude must be a number of degrees")
	w.expected("422")
	w.fill("Longitude", "-9,9661")
	w.press("Save the position")
	w.until("the stored position", `document.querySelector("[name=longitude]").value === "-9.9661"`)
	w.picture("attributes-phone")
	page := ask[string](w, `location.pathname`)

	const suggestions = `[...document.querySelectorAll("#hits b, #hits .matched")].map(e => e.textContent).join("|")`
	w.fill("Find a device", "hafen 12")
	w.until("the meter by its address", suggestions+` === "meter-1|Große <b>Hafenstraße</b> 12"`)
	w.until("suggestions that fit the screen",
		fitsTheScreen+` && document.querySelector("#hits ul").getBoundingClientRect().left >= 0`)
	w.picture("attributes-search-phone")
	w.fill("Find a device", "4711")
	w.until("one meter by name and one by number", suggestions+` === "meter-4711|meter-1|004711"`)

	w.visit("/ui/find?q=hafenstraße+12")
	w.until("the list of matches", `document.querySelector(".devices .matched")?.innerText.endsWith("12")`)
	w.lacks("meter-4711")
	w.visit("/ui/devices?q=4711")
	w.see("1 device has this text in an attribute")

	w.resize(desktop)
	w.visit(page)
	w.picture("attributes-desktop")
	w.visit("/ui/devices/columns")
	w.press("Customerno attr.customerno")
	w.press("Show these columns")
	w.see("004711")
	w.press("Customerno")
	w.until("the sorted list", `document.querySelector("th[aria-sort]")?.innerText.startsWith("Customerno")`)
	r := reader(t, n)
	file := r.text(t, ask[string](w, `document.querySelector("a[download]").getAttribute("href")`))
	if !strings.Contains(file, ",attr.customerno\r\n") || !strings.Contains(file, ",004711\r\n") {
		t.Errorf("the list's file is %s", file)
	}
	if text := r.text(t, strings.Replace(page, "attributes", "location", 1)); !strings.Contains(text, "53.54380, -9.96610") {
		t.Errorf("the tab Location lacks the position: %s", text)
	}
}

func TestAllTabsOfADeviceAreInSight(t *testing.T) {
	t.Parallel()
	n := start(t)
	n.store(t, http.MethodPost, platform.RegistrationsPath, fields{"endpointId": "meter-1", "securityMode": "NO_SEC"})
	w := open(t, n, size{width: 1200, height: 800})
	w.signIn("admin", apptest.AdminPassword)
	w.visit("/ui/e/meter-1")
	w.until("all tabs in sight", `(e => e.scrollWidth <= e.clientWidth)(document.querySelector("nav.tabs[aria-label=Device]"))`)
}
