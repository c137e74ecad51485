package browser

import (
	"os"
	"path/filepath"
	"strings"
	"testing"
	"time"

	"github.com/chromedp/chromedp"

	"dormouse/node/app/apptest"
	"dormouse/node/ui"
)

// TestShots makes pictures of every page in the folder SHOTS, for people to hold beside the
// design: of a new node, and of one with devices. ONLY makes those whose name has it.
func TestShots(t *testing.T) {
	dir := os.Getenv("SHOTS")
	if dir == "" {
		t.Skip("pictures are made by make shots")
	}
	if err := os.MkdirAll(dir, 0o755); err != nil {
		t.Fatal(err)
	}
	n := start(t, acceptUnknown, mayDecode)
	w := open(t, n, desktop)
	w.signIn("admin", apptest.AdminPassword)
	plain := reader(t, n)
	file := ""
	shoot := func(node, device string) {
		for _, pattern := range ui.Patterns() {
			page, err := example(strings.Replace(pattern, "{operation}", file, 1), device)
			name := nameOf(pattern) + "-" + node
			switch {
			case err != nil:
				t.Error(err)
			case device == "" && strings.Contains(pattern, "{") && pattern != "{$}":
			case only.MatchString(name) && plain.whole(t, page):
				w.shoot(page, filepath.Join(dir, name))
			}
		}
	}
	shoot("empty", "")
	device := town(t, n)
	file = n.file(t)
	for name, page := range variants(t, n, device) {
		if only.MatchString(name) {
			w.shoot(page, filepath.Join(dir, name))
		}
	}
	shoot("full", device)
	yesterday := time.Now().Add(-24 * time.Hour)
	for name, page := range map[string]string{ // what an address says beside the page
		"measurements-month": device + "/measurements?range=30d",
		"measurements-part":  device + "/measurements?range=2d&zone=UTC&from=" + yesterday.Add(-6*time.Hour).UTC().Format("2006-01-02T15:04") + "&to=" + yesterday.UTC().Format("2006-01-02T15:04"),
		"measurements-none":  n.page(t, n.device(t, "new-1")) + "/measurements",
		"events-none":        n.page(t, n.device(t, "new-2")) + "/events?type=photo",
	} {
		if only.MatchString(name) {
			w.shoot(page, filepath.Join(dir, name))
		}
	}
}

// nameOf is a pattern as the name of a file.
func nameOf(pattern string) string {
	name := strings.NewReplacer("{$}", "first", "/", "-", "{", "", "}", "", ".", "").Replace(pattern)
	return strings.Replace(name, "devices-id", "device", 1)
}

// shoot takes the pictures of one page.
func (w *window) shoot(page, file string) {
	w.t.Helper()
	for kind, s := range map[string]size{"desktop": desktop, "phone": phone} {
		w.resize(s)
		w.visit(page)
		for _, scheme := range []string{"light", "dark"} {
			if w.colours(scheme); ask[bool](w, `!!document.querySelector("canvas")`) {
				w.visit(page) // a chart takes its colours when it is drawn
			}
			w.until("the page", `document.querySelector("h1")`)
			w.until("its map", mapDrawn)
			w.screenshot(file + "-" + kind + "-" + scheme + ".png")
		}
	}
}

// mapDrawn is true if the page has no map, or if that has its outlines and the markers of its view.
const mapDrawn = `!document.querySelector(".map-canvas") || document.querySelector("path.land, .map-canvas .close") && (document.querySelector(".map-pin") || !document.querySelector("#map-clusters tr"))`

// picture saves the window as it is, if SHOTS names a folder.
func (w *window) picture(name string) {
	w.t.Helper()
	if dir := os.Getenv("SHOTS"); dir != "" {
		w.screenshot(filepath.Join(dir, name+".png"))
	}
}

func (w *window) screenshot(file string) {
	w.t.Helper()
	b, err := chromedp.Run(w.ctx, chromedp.CaptureScreenshot())
	if err == nil {
		err = os.WriteFile(file, b, 0o644)
	}
	if err != nil {
		w.t.Fatalf("%s: %v", file, err)
	}
}
