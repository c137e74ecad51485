package app_test

import (
	"fmt"
	"io"
	"net/http"
	"os"
	"path/filepath"
	"regexp"
	"strings"
	"testing"
	"time"

	simulated "dormouse/bench/device"
	"dormouse/bench/device/fota"
	"dormouse/codec/ids"
	"dormouse/codec/platform"
	"dormouse/internal/testkit/suite"
	"dormouse/node/app"
	"dormouse/node/app/apptest"
	"dormouse/node/cli"
)

// updatable runs the simulated device NAME0 until the end of the test.
func updatable(t *testing.T, n node, name string, o fota.Options) (id ids.Object) {
	done := make(chan error)
	fleet := simulated.FleetOptions{Address: n.CoAP()[0].String(), Prefix: name, Grace: time.Millisecond}
	fleet.Firmware = o
	go func() { done <- simulated.RunFleet(t.Context(), fleet, io.Discard) }()
	t.Cleanup(func() { <-done })
	if err := apptest.Eventually(func() error {
		r, err := n.api.Expect(http.StatusOK, http.MethodGet, platform.ExternalIDAddress(platform.Serial, name+"0"), "")
		e, _ := apptest.DecodeExternalID(r.Body)
		id = e.Object
		return err
	}); err != nil {
		t.Fatal(err)
	}
	return id
}

func TestFirmwareCommand(t *testing.T) {
	suite.Integration(t)
	t.Parallel()
	c := settings(t.TempDir())
	c.FirmwareProbation = 0
	n := start(t, c, app.Options{})
	run := typed(t, n)
	says := func(status int, pattern, line string, more ...string) {
		t.Helper()
		out, told := run(status, "", append(strings.Fields("firmware "+line), more...)...)
		if !regexp.MustCompile("(?s)" + pattern).MatchString(out + told) {
			t.Errorf("dormouse firmware %s:\n%s%s\nwant %s", line, out, told, pattern)
		}
	}
	file := filepath.Join(t.TempDir(), "meter.bin")
	if err := os.WriteFile(file, []byte("version=2.0\n"+strings.Repeat("x", 19988)), 0o600); err != nil {
		t.Fatal(err)
	}
	says(cli.Done, "Added meter 2.0", "add meter 2.0", file)
	says(cli.Failed, "already has a version 2.0", "add meter 2.0", file)
	says(cli.Failed, "no such file", "add meter 2.1", file+"x")
	says(cli.Done, "Added", "add valve 1 --type valve", file)
	says(cli.Done, `meter +2.0 +- +20000 +0 +[0-9a-f]{64}\nvalve +1 +valve`, "list")

	devices := map[string]ids.Object{}
	for name, o := range map[string]fota.Options{
		"push": {}, "coap": {Pull: []string{"coap"}}, "http": {Pull: []string{"http"}},
		"full": {Fail: 2}, "stalls": {Fault: fota.Stalls}, "hangs": {Fault: fota.Hangs},
	} {
		devices[name] = updatable(t, n, name, o)
		says(cli.Done, `^\d+\n`, "update "+name+"0 meter 2.0")
	}
	for _, name := range []string{"push", "coap", "http"} {
		says(cli.Done, "Installed. The device runs 2.0.*delivery: +"+name+".*20000 of 20000", "status --wait 2m "+name+"0")
	}
	says(cli.Failed, `does not have enough storage for the package \(result 2\).*advice:`, "status full0 --wait 2m")
	says(cli.Done, "already runs 2.0", "update push0 meter 2.0 --wait 2m")
	says(cli.Done, "already runs 2.0.\n.*Installed", "history push0")
	says(cli.Failed, `no version "3" of the firmware "meter"`, "update push0 meter 3")
	says(cli.Failed, `is for devices of type "valve"`, "update push0 valve 1")
	says(cli.Failed, "no file with ID 7", "update push0 meter 3 /inventory/binaries/7")
	if m, err := n.api.Object(devices["push"]); !strings.HasPrefix(string(m.Fragments.Get(platform.FirmwareFragment)), `{"name":"meter","version":"2.0","url":"http`) {
		t.Errorf("c8y_Firmware of the device is %s, %v", m.Fragments.Get(platform.FirmwareFragment), err)
	}

	if err := apptest.Eventually(func() error {
		if out, _ := run(cli.Waits, "", "firmware", "status", "hangs0", "--wait", "1ms"); !strings.Contains(out, "Installing.") {
			return fmt.Errorf("it does not install: %s", out)
		}
		return nil
	}); err != nil {
		t.Fatal(err)
	}
	says(cli.Failed, "too late to cancel", "cancel hangs0")
	says(cli.Failed, "has no running or pending firmware update", "cancel push0")
	elsewhere := "/service/lwm2m-agent/shell/acme/" + devices["stalls"].String() + "/cancelFirmwareUpdate"
	if _, err := n.api.Expect(http.StatusNotFound, http.MethodPut, elsewhere, ""); err != nil {
		t.Error(err)
	}
	says(cli.Done, "Cancelled.", "cancel stalls0")
	says(cli.Done, `^\d+\n`, "update stalls0 meter 2.0")
	says(cli.Failed, "--confirm stop-updates", "remove meter 2.0")
	says(cli.Done, "Removed", "remove meter --force")
	says(cli.Failed, "(?i)cancelled", "status stalls0 --wait 2m")
	says(cli.Failed, "the firmware meter is not in the repository", "list meter")
}

func TestRollout(t *testing.T) {
	suite.Integration(t)
	t.Parallel()
	c := settings(t.TempDir())
	c.FirmwareProbation = 0
	n := start(t, c, app.Options{})
	run := typed(t, n)
	says := func(status int, want, line string) {
		t.Helper()
		if out, told := run(status, "", strings.Fields(line)...); !strings.Contains(out+told, want) {
			t.Errorf("dormouse %s:\n%s%s\nwant %s", line, out, told, want)
		}
	}
	file := filepath.Join(t.TempDir(), "meter.bin")
	if err := os.WriteFile(file, []byte("version=2.0\n"+strings.Repeat("x", 2000)), 0o600); err != nil {
		t.Fatal(err)
	}
	says(cli.Done, "Added", "firmware add meter 2.0 "+file)
	says(cli.Done, "Added", "firmware add modem 1 --version-resource /3/0/15 "+file)
	says(cli.Done, "Added", "firmware add spy 1 --version-resource /0/0/5 "+file)
	updatable(t, n, "stalls", fota.Options{Fault: fota.Stalls})
	updatable(t, n, "full", fota.Options{Fail: 2, Times: 1})

	says(cli.Failed, "holds a secret", "firmware update stalls0 spy 1")
	says(cli.Done, "", "bulk firmware modem 1 --device stalls0")
	if err := apptest.Eventually(func() error {
		r, err := n.api.Expect(http.StatusOK, http.MethodGet, platform.OperationsPath+"?bulkOperationId=1", "")
		if body := string(r.Body); err == nil && (!strings.Contains(body, "is verifying the package") || !strings.Contains(body, `"versionResource":"/3/0/15"`)) {
			err = fmt.Errorf("it does not download: %s", body)
		}
		return err
	}); err != nil {
		t.Fatal(err)
	}
	says(cli.Done, "", "bulk cancel 1")
	says(cli.Failed, "Cancelled", "firmware status stalls0 --wait 1m")

	says(cli.Failed, "does not have enough storage", "bulk firmware meter 2.0 --device full0 --wait 1m")
	says(cli.Done, "", "bulk firmware meter 2.0 --device full0 --start 2099-01-01T00:00Z")
	says(cli.Failed, "--confirm stop-updates", "firmware remove meter")
	says(cli.Done, "Removed", "firmware remove meter --force")
	planned := must[apptest.Reply](t)(n.api.Expect(http.StatusOK, http.MethodGet, platform.BulkOperationAddress(3), ""))
	if !strings.Contains(string(planned.Body), `"generalStatus":"CANCELED"`) {
		t.Errorf("the deletion has not stopped the planned update: %s", planned.Body)
	}
	says(cli.Failed, "--confirm install-deleted-package", "bulk retry 2")
	says(cli.Done, "", "bulk retry 2 --wait 2m --confirm install-deleted-package")
	says(cli.Done, "Installed. The device runs 2.0.", "firmware status full0")
}
