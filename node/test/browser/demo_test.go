package browser

import (
	"bufio"
	"context"
	"errors"
	"io"
	"os"
	"os/exec"
	"path/filepath"
	"regexp"
	"strings"
	"testing"
	"time"

	"dormouse/bench/server/servertest"
)

// installPrograms installs both programs as `make install` does, and returns the prefix.
func installPrograms(t *testing.T) string {
	built, prefix := filepath.Dir(servertest.Build(t)), t.TempDir()
	if err := errors.Join(
		os.Rename(servertest.BuildBench(t), filepath.Join(built, "dormouse-bench")),
		os.WriteFile(filepath.Join(built, "THIRD-PARTY-LICENSES"), []byte("not needed here\n"), 0o600),
	); err != nil {
		t.Fatal(err)
	}
	install := exec.Command("../../../deploy/install.sh")
	install.Env = append(os.Environ(), "BIN="+built, "PREFIX="+prefix, "DESTDIR=")
	if output, err := install.CombinedOutput(); err != nil {
		t.Fatalf("%v: %s", err, output)
	}
	return prefix
}

// demoProcess is a running `dormouse-bench demo`.
type demoProcess struct {
	*exec.Cmd
	t       *testing.T
	lines   *bufio.Scanner
	printed map[string]string // the login and the links, by their labels
}

// startDemo runs the installed demo in an empty folder, which is also its TMPDIR.
func startDemo(t *testing.T, prefix string) *demoProcess {
	ctx, cancel := context.WithTimeout(context.Background(), 10*time.Minute)
	d := &demoProcess{Cmd: exec.CommandContext(ctx, prefix+"/bin/dormouse-bench", "demo"), t: t, printed: map[string]string{}}
	d.Dir, d.Stderr = t.TempDir(), t.Output()
	d.Env = []string{"TMPDIR=" + d.Dir, "TZ=Asia/Kathmandu"}
	t.Cleanup(func() {
		cancel()
		_ = d.Wait() // a test that passes has already waited
	})
	output, err := d.StdoutPipe()
	if err = errors.Join(err, d.Start()); err != nil {
		t.Fatal(err)
	}
	d.lines = bufio.NewScanner(io.TeeReader(output, t.Output()))
	return d
}

// await reads the demo's output up to a line that begins with a text.
func (d *demoProcess) await(text string) {
	d.t.Helper()
	for d.lines.Scan() {
		if label, value, found := strings.Cut(strings.TrimSpace(d.lines.Text()), "  "); found {
			d.printed[label] = strings.TrimSpace(value)
		}
		if strings.HasPrefix(d.lines.Text(), text) {
			return
		}
	}
	d.t.Fatalf("the demo has ended without printing %q", text)
}

// leave closes the page, which would otherwise report the loss of its connection when the demo stops.
func (w *window) leave() {
	w.base = "about:blank"
	w.visit("")
}

// tilesLoaded is true if the map has tiles, and the browser could decode all of them.
const tilesLoaded = `document.querySelector("img.leaflet-tile") && !document.querySelector("img.leaflet-tile:not(.leaflet-tile-loaded)")`

// TestDemo follows the links that the demo prints. It spends most of its time waiting for the silent meter,
// which counts as lost after one minute.
func TestDemo(t *testing.T) {
	t.Parallel()
	w := open(t, &node{}, desktop)
	prefix := installPrograms(t)
	d := startDemo(t, prefix)
	d.await("Press Ctrl-C")
	w.base = strings.TrimSuffix(d.printed["Open"], "/ui/")
	follow := func(label string, texts ...string) {
		t.Helper()
		w.visit(strings.TrimPrefix(d.printed[label], w.base))
		w.until("the label of simulated data", `document.querySelector(".tenant").innerText === "simulated"`)
		for _, text := range texts {
			w.see(text)
		}
		w.picture("demo-" + label)
	}
	dormouse := func(args ...string) string {
		t.Helper()
		c := exec.Command(prefix+"/bin/dormouse", args...)
		c.Env = []string{"DORMOUSE_API=" + w.base, "DORMOUSE_USER=" + d.printed["Name"], "DORMOUSE_PASSWORD=" + d.printed["Password"]}
		output, err := c.CombinedOutput()
		if err != nil {
			t.Errorf("dormouse %v: %v: %s", args, err, output)
		}
		return string(output)
	}
	// command runs dormouse, and checks how often its output has a text. Runs of spaces count as one.
	command := func(text string, times int, args ...string) {
		t.Helper()
		output := dormouse(args...)
		if strings.Count(strings.Join(strings.Fields(output), " "), text) != times {
			t.Errorf("dormouse %v: want %q %d times in:\n%s", args, text, times, output)
		}
	}

	w.signIn(d.printed["Name"], d.printed["Password"])
	follow("Guided tour", "A tour of the demo")
	follow("Map", "200 devices on the map", "Market Street 1", "Simulated streets")
	w.until("the streets", tilesLoaded)
	w.until("a placeholder that looks like a hint", `filter.placeholder.startsWith("Type") && getComputedStyle(filter, "::placeholder").fontStyle === "italic"`)
	follow("Districts", "Old Town", "70 devices", "Riverside", "Hillside", "Orchards")
	follow("Daily rhythm", "Average flow of 200 devices", "Simulated meter 076")
	follow("Consumption", "Water total of 200 devices")
	w.until("the leak in the first row", `document.body.innerText.match(/Simulated meter \d+/)[0].endsWith("076")`)
	follow("Leak", "Water total of Simulated meter 076")
	w.press("Device")
	w.see("Mill Lane 7")
	w.see("Connects over DTLS")
	follow("Weak batteries", "6 devices", "the level is 9 %")

	// On each of the last 56 days, all 200 meters are complete, and none is incomplete or missing.
	today := time.Now().UTC().Add(-2 * time.Hour)
	command("m3 - 200 200 0 0", 56, "consumption", "--by", "group", "--period", "day",
		"--since", today.AddDate(0, 0, -56).Format(time.DateOnly), "--until", today.Format(time.DateOnly))
	command(".yaml", 0, "diff", prefix+"/share/doc/dormouse/examples/demo")

	d.await("The demo is complete")
	follow("Silent meter", "Market Street 4", "Lost since")
	follow("Campaign", "paused automatically", "Resume without hardware SIM-C", "whose battery level is not below 20 %")
	follow("Open", "1 of 200 devices needs attention", "3 major alarms are open", "Asleep")
	for _, problem := range []string{"Show 1 device", "1 major alarm about silence", "Possible leak", "Weak battery", "Show 6 alarms"} {
		w.within("problems", problem)
	}
	w.until("one row each for the lost meter, the leak and the batteries", `document.querySelectorAll("#problems li").length === 3`)
	w.until("one mention of the campaign", `document.querySelectorAll("#news a, #figures .runs a").length === 1`)
	w.visit("/ui/alarms")
	w.see("Possible leak")
	w.lacks("c8y_")
	w.lacks("dormouse_")
	w.see("9 open alarms") // the leak, six batteries, the silent meter and the campaign

	// Both rules suit all meters. Depending on the moment, the value of a silent or restarted meter may be out of date.
	isExpected := regexp.MustCompile(`^ID |is older than|is dated before`).MatchString
	for _, rule := range []string{"battery", "leak"} {
		command(rule+" 200 ", 1, "rules", "list")
		for line := range strings.Lines(dormouse("rules", "blind", rule)) {
			if !isExpected(line) {
				t.Errorf("the rule %s cannot evaluate %s", rule, line)
			}
		}
	}

	// On a phone, the first alarm begins in the upper part of the screen, and the controls are one tap away.
	w.resize(phone)
	w.until("room for the alarms", `document.querySelector(".alarms").getBoundingClientRect().top < 0.4 * innerHeight`)
	w.press("Filter and actions")
	w.picture("demo-alarm-filter")
	w.fill("Type", "dormouse_Rule_leak")
	w.see("Filter and actions: Alarm rule “leak”")
	w.lacks("Weak battery")

	// The technician's start page has the leak, and the only weak battery of Riverside.
	technician := open(t, &node{}, desktop)
	technician.base = w.base
	technician.signIn("simulated/technician", d.printed["Password"])
	technician.within("problems", "Possible leak")
	technician.within("problems", "Weak battery: the level is 12 %")
	technician.lacks("6 alarms")
	technician.inspect("demo-technician")
	technician.leave()

	w.leave()
	if err := d.Process.Signal(os.Interrupt); err != nil {
		t.Fatal(err)
	}
	d.await("The demo has stopped")
	if err := d.Wait(); err != nil {
		t.Errorf("after Ctrl-C: %v", err)
	}
	if left, err := os.ReadDir(d.Dir); err != nil || len(left) > 0 {
		t.Errorf("left behind: %v, %v", left, err)
	}
}
