package app_test

import (
	"os"
	"strings"
	"testing"

	"dormouse/internal/testkit/suite"
	"dormouse/node/app"
	"dormouse/node/app/apptest"
	"dormouse/node/cli"
)

// typed runs commands against a node as a person would type them.
func typed(t *testing.T, n node) func(status int, in string, words ...string) (out, told string) {
	getenv := func(name string) string {
		return map[string]string{cli.APIVariable: n.api.Base, cli.PasswordVariable: apptest.AdminPassword}[name]
	}
	return func(status int, in string, words ...string) (out, told string) {
		t.Helper()
		var o, e strings.Builder
		got := cli.Run(words[0], words[1:], cli.System{In: strings.NewReader(in), Out: &o, Err: &e, Getenv: getenv})
		if got != status {
			t.Fatalf("dormouse %q: %d, want %d\n%s%s", words, got, status, o.String(), e.String())
		}
		return o.String(), e.String()
	}
}

func TestAsk(t *testing.T) {
	suite.Integration(t)
	t.Parallel()
	n := start(t, settings(t.TempDir()), app.Options{})
	n.device(t, "scripted")
	n.device(t, "sleeper", "Q", "at=1")
	run := typed(t, n)
	says := func(status int, in, out, told string, words ...string) {
		t.Helper()
		if o, e := run(status, in, words...); o != out || !strings.Contains(e, told) || told == "" && e != "" {
			t.Errorf("dormouse %q:\n%s%s\nwant\n%s%s", words, o, e, out, told)
		}
	}
	says(cli.Done, "read /3/0/0\r\nread /3303/0\r\n", "/3/0/0 Manufacturer: Apodemus\n/3303/0/5700 Sensor Value: 21.5 °C\n/3303/0/5701 Sensor Units: Cel\n", "", "ask", "scripted", "-")
	says(cli.Done, "", "/3303/0/5700 Sensor Value: 21.5 °C\n", "", "ask", "scripted", "read", "/3303/0/5700") // as it said before
	says(cli.Done, "", "write /3/0/14 \"+01:00\": done (2.04)\n/3/0/14 UTC Offset: +01:00\n", "", "ask", "scripted", `write /3/0/14 "+01:00"`, "read /3/0/14")
	says(cli.Failed, "", "/3/0/0 Manufacturer: Apodemus\n", "read /5/0/0: 4.04 Not Found", "ask", "scripted", "read /3/0/0", "read /5/0/0")
	says(cli.Failed, "", "", "line 1, column 6: expected a path", "ask", "scripted", "read 3/0")
	says(cli.Failed, "", "", "no device has the endpoint name or ID nobody", "ask", "nobody", "read /3")
	says(cli.Usage, "", "", "no device command was specified", "ask", "scripted")
	if out, _ := run(cli.Done, "", "ask", "scripted", "read /3/0/0", "--json"); !strings.Contains(out, `"status":"SUCCESSFUL"`) {
		t.Error(out)
	}

	// A device that sleeps is not waited for; its operation is, or is taken back.
	_, told := run(cli.Waits, "", "ask", "sleeper", "read /3/0/0")
	if !strings.HasPrefix(told, "sleeper is asleep, and is expected to check in at about ") {
		t.Error(told)
	}
	says(cli.Waits, "", "", "sleeper did not respond before the timeout", "ask", "sleeper", "read /3/0/1", "--timeout", "1ms")
	id, _ := run(cli.Done, "", "ask", "sleeper", "--no-wait", "read /3/0/2")
	if out, _ := run(cli.Done, "", "operations", "list", "sleeper", "--status", "pending"); strings.Count(out, "\n") != 4 || strings.Index(out, "/3/0/2") > strings.Index(out, "/3/0/0") {
		t.Errorf("the newest first:\n%s", out)
	}
	says(cli.Usage, "", "", "is not a valid operation ID", "operations", "cancel", strings.TrimSpace(id), "x") // and cancels none
	says(cli.Done, "", "", "1 cancelled.", "operations", "cancel", strings.TrimSpace(id))
	if out, told := run(cli.Done, "", "operations", "show", strings.TrimSpace(id)); !strings.Contains(out, "status:     failed") || told != "cancelled\n" {
		t.Error(out, told)
	}
	says(cli.Failed, "", "", "has already finished with the status failed", "operations", "cancel", strings.TrimSpace(id))
	says(cli.Done, "", "", "2 cancelled.", "operations", "cancel", "--device", "sleeper")
	says(cli.Usage, "", "", "is not a valid operation ID", "operations", "show", "x")
}

// TestAskGroup: one that sleeps keeps nobody from the answers of the others.
func TestAskGroup(t *testing.T) {
	suite.Integration(t)
	t.Parallel()
	n := start(t, settings(t.TempDir()), app.Options{})
	run := typed(t, n)
	file := t.TempDir() + "/devices.csv"
	check(t, os.WriteFile(file, []byte("endpoint id,securityMode,NAME,PATH\na,NO_SEC,Meter,Site/Hall\nb,NO_SEC,Meter,Site\nc,NO_SEC,,Other/Hall\n"), 0o600))
	run(cli.Done, "", "devices", "import", file)
	n.device(t, "a")
	n.device(t, "c")
	out, told := run(cli.Waits, "", "ask", "--group", "Site", "read /3/0/0")
	if out != "a: /3/0/0 Manufacturer: Apodemus\n" || !strings.HasPrefix(told, "b has never connected (operation ") {
		t.Errorf("%s%s", out, told)
	}
	if out, _ := run(cli.Done, "", "ask", "--group", "Other/Hall", "read /3/0/0"); out != "c: /3/0/0 Manufacturer: Apodemus\n" {
		t.Error(out)
	}
	if _, told := run(cli.Failed, "", "ask", "--group", "Hall", "read /3/0/0"); !strings.Contains(told, "2 groups are named Hall") {
		t.Error(told)
	}
	if _, told := run(cli.Failed, "", "ask", "Meter", "read /3/0/0"); !strings.Contains(told, "the display name of a, b, so specify") {
		t.Error(told)
	}
	if _, told := run(cli.Failed, "", "ask", "--group", "Site", "read 3"); strings.Count(told, "\n") != 1 {
		t.Errorf("a command that nobody understands is refused once: %s", told)
	}
}

// TestDevicesThatCameByThemselves are listed, shown and removed as others are.
func TestDevicesThatCameByThemselves(t *testing.T) {
	suite.Integration(t)
	t.Parallel()
	n := start(t, settings(t.TempDir()), app.Options{})
	run := typed(t, n)
	n.device(t, "wanderer")
	run(cli.Done, "", "devices", "add", "announced", "name=Meter 1")
	run(cli.Done, "", "devices", "add", "boot", "securityMode=PSK_GENERATED")
	out, _ := run(cli.Done, "", "devices", "list")
	for i, want := range [][]string{{"ENDPOINT", "ID", "SECURITY", "STATE", "NAME", "LAST CONTACT"}, {"announced", "", "NO_SEC", "active", `"Meter 1"`, "never"},
		{"boot", "", "PSK_GENERATED", "active", "-", "never"}, {"wanderer", "", "NO_SEC", "active", "-", "20"}} {
		line := strings.Split(out, "\n")[i]
		for _, cell := range want {
			if _, rest, found := strings.Cut(line, cell); found {
				line = rest
			} else {
				t.Errorf("%q is not in its place in\n%s", cell, out)
			}
		}
	}
	if out, _ := run(cli.Done, "", "devices", "list", "der", "--state", "active", "--silent", "1h"); strings.Contains(out, "wanderer") {
		t.Errorf("it was heard just now:\n%s", out)
	}
	if out, _ := run(cli.Done, "", "devices", "show", "wanderer"); !strings.Contains(out, `endpointId: "wanderer"`) || !strings.Contains(out, "\n  registered: true\n") {
		t.Error(out)
	}
	run(cli.Done, "", "devices", "remove", "wanderer")
	if out, _ := run(cli.Done, "", "devices", "list"); strings.Contains(out, "wanderer") {
		t.Error(out)
	}
	run(cli.Failed, "", "devices", "remove", "wanderer")
}
