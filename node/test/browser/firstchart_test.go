package browser

import (
	"os"
	"os/exec"
	"path/filepath"
	"strings"
	"testing"

	"dormouse/node/app/apptest"
	"dormouse/node/config"
)

// simulate runs the command that the first page shows, until the end of the test. The README must
// show the same one, for the default address.
func (w *window) simulate(n *node) {
	t := w.t
	t.Helper()
	_, arguments, _ := strings.Cut(ask[string](w, `document.getElementById("simulate").innerText`), "dormouse-bench ")
	_, defaultPort, _ := strings.Cut(config.Default().CoAP[0], ":")
	inReadme := "bin/dev/dormouse-bench " + strings.Replace(arguments, n.coap.String(), "127.0.0.1:"+defaultPort, 1)
	if readme, err := os.ReadFile("../../../README.md"); err != nil || !strings.Contains(string(readme), inReadme+"\n") {
		t.Errorf("the README does not show %q: %v", inReadme, err)
	}
	program := filepath.Join(t.TempDir(), "dormouse-bench")
	if out, err := exec.Command("go", "build", "-o", program, "dormouse/bench/cmd/dormouse-bench").CombinedOutput(); err != nil {
		t.Fatalf("%v: %s", err, out)
	}
	device := exec.CommandContext(t.Context(), program, strings.Fields(strings.ReplaceAll(arguments, "'", ""))...)
	if err := device.Start(); err != nil {
		t.Fatal(err)
	}
	t.Cleanup(func() { _ = device.Wait() }) // it was killed
}

// twoLines is true when the first chart is that of two thermometers, and both lines are drawn.
const twoLines = `document.querySelector("#charts h2").innerText === "Temperature" && document.querySelector("#charts canvas") &&
	document.querySelectorAll('#m0-chart path.line[d^="M"]').length === 2 && document.querySelector("#m0-now").innerText.match(/°C/g).length >= 2`

// From a node as make run starts it to a chart of two thermometers, without a file. The device has
// registered before, and would not call again for a day.
func TestFirstChart(t *testing.T) {
	t.Parallel()
	for name, clicks := range map[string][]string{
		"measurements": {"Open the device", "Measurements", "Record Temperature"},
		"objects":      {"Open the device", "Temperature /3303/0", "Record this"},
		"types":        {"Device types", "3303 Temperature", "Overview", "Record its values"},
	} {
		t.Run(name, func(t *testing.T) {
			n := start(t, acceptUnknown)
			w := open(t, n, desktop)
			w.signIn("admin", apptest.AdminPassword)
			w.see("Waiting for your first device")
			w.simulate(n)
			w.see("device-0")
			for _, click := range clicks {
				find := `[...document.querySelectorAll("main a, main button, .nav a")].find(e => e.checkVisibility() &&
					(e.getAttribute("aria-label") || e.innerText).replace(/\s+/g, " ").trim().endsWith(` + quoted(click) + `))`
				w.until(click, "!window.clicked && "+find)
				ask[bool](w, "window.clicked = true, "+find+".click(), true")
			}
			w.until("two lines", twoLines)
			w.see("Temperature 1")
			if height := ask[int](w, `document.querySelector("#m0-chart svg").clientHeight`); height < 200 {
				t.Errorf("the chart is %d px high", height)
			}
			if tables := ask[int](w, `document.querySelectorAll("#m0-table table").length`); tables != 2 {
				t.Errorf("the chart has %d tables", tables)
			}
			if dir := os.Getenv("SHOTS"); dir != "" && name == "measurements" {
				w.until("a few values", `document.querySelectorAll("#m0-table tbody tr").length >= 6`)
				w.shoot(ask[string](w, "location.pathname"), filepath.Join(dir, "first-chart"))
			}
		})
	}
}

// The page stops waiting for values once the device has refused them, and says why.
func TestRecordingThatTheDeviceRefuses(t *testing.T) {
	t.Parallel()
	n := start(t, acceptUnknown)
	d := n.device(t, "dry-1")
	register := d.Registration(d.Name)
	register.Payload = append(register.Payload, ",</3304/0>"...) // it answers 4.04 there
	if _, err := d.Exchange(register); err != nil {
		t.Fatal(err)
	}
	w := open(t, n, desktop)
	w.signIn("admin", apptest.AdminPassword)
	w.visit(n.page(t, d) + "/measurements")
	ask[bool](w, `document.querySelector('[aria-label="Record Humidity"]').click(), true`)
	w.see("4.04")
	w.lacks("Waiting for the first values")
}
