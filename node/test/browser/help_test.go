package browser

import (
	"regexp"
	"strings"
	"testing"

	"dormouse/node/app/apptest"
)

// A page leads to its part of the manual, also on a phone.
func TestHelp(t *testing.T) {
	t.Parallel()
	w := open(t, start(t), phone)
	w.signIn("admin", apptest.AdminPassword)
	w.visit("/ui/people/audit")
	w.press("Help for this page")
	w.until("the manual", `location.pathname === "/ui/help/logins" && document.querySelector(":target").innerText === "Audit"`)
	w.until("flags in one piece", `[...document.querySelectorAll("td code")].filter(e => /^--[a-z-]+$/.test(e.innerText)).every(e => e.getClientRects().length === 1)`)
	w.visit("/ui/help/logins")
	for _, entry := range []string{"All pages of the manual", "API reference", "alarm"} {
		w.until("the title above folded contents", `document.querySelector("h1").getBoundingClientRect().top < 150 && !document.querySelector(".contents[open]")`)
		w.press("Contents")
		w.press(entry)
	}
	w.see("Needs data:read.")
	w.see("{\n  \"")
	for _, page := range []string{"logins", "settings", "openapi", "openapi/alarm"} {
		w.visit("/ui/help/" + page)
		w.inspect("help-" + strings.ReplaceAll(page, "/", "-"))
	}
}

func TestHelpSearch(t *testing.T) {
	t.Parallel()
	w := open(t, start(t), desktop)
	w.signIn("admin", apptest.AdminPassword)
	w.visit("/ui/help/glossary")
	w.fill("Search the manual", "acknowledge alarm")
	w.press("Search")
	w.press("Active, acknowledged and cleared")
	w.until("the part", `location.pathname === "/ui/help/alarms" && document.querySelector(":target")`)
	w.press("Operate")
	w.press("Backing up and restoring")
	w.until("the page in its chapter", `document.querySelector(".chapter [aria-current]")?.pathname === "/ui/help/backup"`)
	w.visit("/ui/help?q=golden+bytes")
	w.press("Include the development pages")
	w.until("a format", `document.querySelector(".found a[href*='/formats/']")`)
	w.visit("/ui/help?q=<b>xyzzy")
	w.see("No results for “<b>xyzzy”")
	for name, page := range map[string]string{"hits": "?q=acknowledge+alarm", "alarms": "/alarms", "glossary": "/glossary"} {
		w.visit("/ui/help" + page)
		w.inspect("help-" + name)
	}
}

// Each operation of the OpenAPI document is on the page of its tag. Those pages are light, and each
// schema that they name is on them.
func TestAPIReference(t *testing.T) {
	t.Parallel()
	n := start(t)
	var document struct {
		Paths map[string]map[string]struct {
			OperationID string
			Tags        []string
		}
	}
	n.readJSON(t, "/service/lwm2m-agent/openapi.json", &document)
	r, pages := reader(t, n), map[string]string{}
	index := r.text(t, "/ui/help/openapi")
	for _, item := range document.Paths {
		for _, o := range item {
			address := "/ui/help/openapi/" + o.Tags[0]
			if pages[address] == "" {
				pages[address] = r.text(t, address)
			}
			if !strings.Contains(pages[address], ` id="`+o.OperationID+`"`) || !strings.Contains(index, address+"#"+o.OperationID+`"`) {
				t.Errorf("%s is not on %s, or not in the index", o.OperationID, address)
			}
		}
	}
	w := open(t, n, desktop)
	w.signIn("admin", apptest.AdminPassword)
	for address, page := range pages {
		if address != strings.ToLower(address) || strings.Contains(page, ", matching ^") {
			t.Errorf("%s has a capital letter, or a regular expression that patternWords lacks", address)
		}
		for _, link := range regexp.MustCompile(`href="#([^"]+)"`).FindAllStringSubmatch(page, -1) {
			if !strings.Contains(page, ` id="`+link[1]+`"`) {
				t.Errorf("%s links to #%s, which it lacks", address, link[1])
			}
		}
		w.visit(address)
		if weight := ask[int](w, weighs); weight > maxReferenceWeight {
			t.Errorf("%s weighs %d bytes", address, weight)
		}
	}
}

// maxReferenceWeight is the limit in bytes for a page of the API reference. It is above maxWeight, because one
// page describes all operations of the LwM2M service, so that the browser's search can find any of them.
const maxReferenceWeight = 450_000
