package browser

import (
	"fmt"
	"io"
	"net/http"
	"net/http/cookiejar"
	"net/url"
	"os"
	"regexp"
	"slices"
	"strings"
	"testing"

	"dormouse/node/app/apptest"
	"dormouse/node/service/pki"
	"dormouse/node/ui"
)

// maxWeight bounds a page with all that it loads, in bytes before compression.
const maxWeight = 300_000

// maxMapWeight is that bound for a page with a map.
const maxMapWeight = 600_000

// weighs is what a page has loaded, in bytes before compression.
const weighs = `performance.getEntries().reduce((sum, e) => sum + (e.decodedBodySize || 0), 0)`

// only chooses some of the pages: a regular expression in the variable ONLY.
var only = regexp.MustCompile(os.Getenv("ONLY"))

// sizes are those of the screens that every page must suit.
var sizes = []size{desktop, {1100, 800}, phone, narrow}

// TestEveryPage opens each page once, and looks at it in all sizes and colours: it fits in
// width, axe-core finds nothing, it is light, and without a script it has its heading. What
// the console says fails the test as everywhere.
func TestEveryPage(t *testing.T) {
	t.Parallel()
	axe, err := os.ReadFile("node_modules/axe-core/axe.min.js")
	if err != nil {
		missing(t, "axe-core is not installed (npm ci in node/test/browser): %v", err)
	}
	n := start(t, acceptUnknown, mayDecode)
	empty := open(t, n, desktop)
	empty.colours("light")
	empty.signIn("admin", apptest.AdminPassword)
	empty.see("Waiting for your first device")
	empty.suits(string(axe))
	device := town(t, n)
	file := n.file(t)
	plain := reader(t, n)
	var pages []string
	for _, pattern := range ui.Patterns() {
		page, err := example(strings.Replace(pattern, "{operation}", file, 1), device)
		if err != nil {
			t.Error(err)
		} else if plain.whole(t, page) {
			pages = append(pages, page)
		}
	}
	for _, page := range variants(t, n, device) {
		pages = append(pages, page)
	}
	pages = slices.DeleteFunc(pages, func(page string) bool { return !only.MatchString(page) })
	const windows = 2 // a test has as many processors
	for i := range windows {
		t.Run(fmt.Sprintf("window %d", i+1), func(t *testing.T) {
			t.Parallel()
			w := open(t, n, desktop)
			w.signIn("admin", apptest.AdminPassword)
			for k := i; k < len(pages); k += windows {
				w.look(pages[k], string(axe))
			}
		})
	}
}

// example is an address of a page, for the town.
func example(pattern, device string) (string, error) {
	if strings.Contains(pattern, "{package}") {
		return ui.Root + "firmware", nil // the pages of a package are among the variants
	}
	if strings.Contains(pattern, "{campaign}") {
		return ui.Root + "firmware/campaigns", nil // and so are those of a campaign
	}
	if strings.Contains(pattern, "{group}") {
		return ui.Root + "groups", nil // and those of a group
	}
	if strings.HasPrefix(pattern, "consumption.") { // the downloads do not propose a series
		return ui.Root + pattern + "?series=c8y_Water.volume&unit=m3&kind=total", nil
	}
	for from, to := range map[string]string{
		"{$}": "", "{node}": "node-1", "devices/{id}": strings.TrimPrefix(device, ui.Root), "{object}": "3303", "{version}": "1.0", "{instance}": "0",
		"{page...}": "device-types", "{tag}": "alarm", "{bulk}": "1", "{user}": "service", "{tenant}": "management", "{setting}": "lwm2mRequestTimeout",
		"{endpoint...}": townEndpoint(0), "decoders/{name}": "decoders/flow", "out/{name}": "out/plant",
		"{fingerprint}": pki.Fingerprint(townCA.Certificate), "servers/{name}": "servers/plant", "{rule}": "frost",
		"{report}": "monthly", "{schedule}": "battery", "_download": "_download?file=/alarm/alarms%3Fformat%3Dcsv",
	} {
		pattern = strings.Replace(pattern, from, to, 1)
	}
	if strings.Contains(pattern, "{") {
		return "", fmt.Errorf("the page %s has no example: name one in this function", pattern)
	}
	return ui.Root + pattern, nil
}

// plainReader reads pages without a browser, and so without scripts.
type plainReader struct {
	http.Client
	base string
}

func reader(t *testing.T, n *node) *plainReader {
	t.Helper()
	return readerAs(t, n, "admin", apptest.AdminPassword)
}

func readerAs(t *testing.T, n *node, name, password string) *plainReader {
	t.Helper()
	jar, err := cookiejar.New(nil)
	if err != nil {
		t.Fatal(err)
	}
	r := &plainReader{http.Client{Jar: jar}, "http://" + n.address}
	t.Cleanup(r.CloseIdleConnections)
	a, err := r.PostForm(r.base+"/ui/signin", url.Values{"name": {name}, "password": {password}})
	if err != nil {
		t.Fatal(err)
	}
	a.Body.Close()
	return r
}

// text is what an address answers.
func (r *plainReader) text(t *testing.T, address string) string {
	t.Helper()
	a, err := r.Get(r.base + address)
	if err != nil {
		t.Fatal(err)
	}
	defer a.Body.Close()
	body, err := io.ReadAll(a.Body)
	if err != nil || a.StatusCode != http.StatusOK {
		t.Errorf("%s: %s %v", address, a.Status, err)
	}
	return string(body)
}

// whole says whether an address is a page, and not a part of one or a file. A page has one
// heading at least.
func (r *plainReader) whole(t *testing.T, page string) bool {
	t.Helper()
	body := r.text(t, page)
	if !strings.Contains(body, "<!doctype html>") {
		return false
	}
	if !strings.Contains(body, "<h1") {
		t.Errorf("%s has no h1 without scripts", page)
	}
	return true
}

// look opens a page and judges it. Its errors name the page.
func (w *window) look(page, axe string) {
	w.resize(desktop)
	w.colours("light")
	w.visit(page)
	w.suits(axe)
	w.well()
}

// suits judges the page that is open.
func (w *window) suits(axe string) {
	w.t.Helper()
	page := ask[string](w, "location.pathname")
	most := maxWeight
	if page == "/ui/help/command-line" { // it is generated, and grows with every command
		most = maxReferenceWeight
	}
	if ask[bool](w, `!!document.querySelector(".map-canvas")`) {
		most = maxMapWeight
		w.until("the outlines", `performance.getEntries().some(e => e.name.includes("/outlines-"))`)
	}
	if weight := ask[int](w, weighs); weight > most {
		w.t.Errorf("%s weighs %d bytes, at most %d", page, weight, most)
	}
	ask[bool](w, axe+"; true")
	for _, s := range sizes {
		w.resize(s)
		if wide := w.overflow(s); wide != "" {
			w.t.Errorf("%s scrolls sideways at %d px: %s", page, s.width, wide)
		}
		switch s { // colours are the same in every size, and the order of things has two forms
		case desktop:
			w.judge(page + ", light")
		case phone:
			w.colours("dark")
			w.judge(page + ", phone, dark")
		}
	}
}

// overflow names what a user sees stand out of a window that has just got its size. Charts take
// the new size right before the browser paints, so what is too wide counts only after a frame.
func (w *window) overflow(s size) string {
	w.t.Helper()
	measure := fmt.Sprintf(tooWide, s.width)
	if ask[string](w, measure) == "" {
		return ""
	}
	ask[bool](w, `window.painted = false, requestAnimationFrame(() => requestAnimationFrame(() => window.painted = true)), true`)
	w.until("the next frame", "window.painted")
	return ask[string](w, measure)
}

// tooWide names what stands out at the right, "" where nothing does.
const tooWide = `(() => {
  const width = %d;
  if (document.documentElement.scrollWidth <= width) return "";
  const held = (e) => { for (let p = e.parentElement; p && p !== document.body; p = p.parentElement) if (getComputedStyle(p).overflowX !== "visible") return true; return false; };
  return [...document.querySelectorAll("main *, .brand, .find")].filter(e => e.getBoundingClientRect().right > width + 1 && !held(e)).slice(0, 4)
    .map(e => e.tagName.toLowerCase() + (e.id ? "#" + e.id : "") + "." + (e.getAttribute("class") || "") + " " + Math.round(e.getBoundingClientRect().right)).join(", ") || "something";
})()`

// judge asks axe-core.
func (w *window) judge(what string) {
	w.t.Helper()
	ask[bool](w, `window.judged = undefined, axe.run(document, {resultTypes: ["violations"]}).then(r => window.judged = r.violations.map(v => v.id + ": " + v.help + ": " + v.nodes.slice(0, 3).map(n => n.html.slice(0, 160)).join(" | ")), e => window.judged = [String(e)]), true`)
	w.until("the judgement of axe-core", "window.judged")
	for _, violation := range ask[[]string](w, "window.judged") {
		w.t.Errorf("%s: %s", what, violation)
	}
}
