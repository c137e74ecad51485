package conformance

import (
	"fmt"
	"net/http"
	"os"
	"path/filepath"
	"strings"
	"testing"
	"time"

	"dormouse/bench/device"
	"dormouse/codec/platform"
	"dormouse/node/app/apptest"
	"dormouse/node/cli"
)

func (c *client) messageLog() string { return platform.DevicesPath + "/" + c.id.String() + "/messages" }

func (c *client) record(on bool) {
	_, err := c.node.api.Expect(http.StatusOK, http.MethodPut, c.messageLog(), fmt.Sprintf(`{"recording":%t}`, on))
	check(c.t, err)
}

// logHas looks for a text in the message log.
func (c *client) logHas(text string) error {
	log, err := c.node.api.Expect(http.StatusOK, http.MethodGet, c.messageLog(), "")
	if err == nil && !strings.Contains(string(log.Body), text) {
		err = fmt.Errorf("no %s in %s", text, log.Body)
	}
	return err
}

// The command through a real node. Cases that judge time run in node/cli/devicecheck.
func TestTestDeviceCommand(t *testing.T) {
	t.Parallel()
	c := meet(t, common, device.Options{Fault: device.WritableReadOnly, Root: "/lwm2m"})
	c.record(false)
	environment := map[string]string{cli.APIVariable: "http://" + common.app.HTTP().String(), cli.PasswordVariable: apptest.AdminPassword}
	expect := func(args string, status int, parts ...string) {
		t.Helper()
		var out strings.Builder
		system := cli.System{In: strings.NewReader(""), Out: &out, Err: &out, Getenv: func(name string) string { return environment[name] }}
		got := cli.Run("test-device", strings.Fields(args), system)
		for _, part := range parts {
			if got != status || !strings.Contains(out.String(), part) {
				t.Errorf("%s: status %d, want %d and %q in\n%s", args, got, status, part, &out)
			}
		}
	}
	expect(c.name+" --case 104,221,235", cli.Done, "5 passed, 0 failed, 0 skipped")
	expect(c.name+" --write --case 102,256", cli.Failed, "4 passed, 1 failed", "FAIL   256",
		"expected  4.05 Method Not Allowed", "got       2.04 Changed", "Uri-Path: lwm2m")
	expect(c.name+" --case 652 --json", cli.Done, `"outcome":"passed"`, `"what":"Read"`)
	expect(c.name+" --case 241", cli.Usage, "case 241 requires --reboot")
	expect(c.name+" --case 7", cli.Usage, "there is no case 7")
	expect(c.name+" --tolerance 10ms", cli.Usage, "a whole number of seconds")
	expect("", cli.Usage, "no device was specified")
	expect("nobody", cli.Failed, "no device has")
	expect("--list", cli.Done, "--reboot        Rebooting the device")
	expect(c.name+" --case 770", cli.Usage, "case 770 requires --firmware")
	expect(c.name+" --firmware-version 2.0", cli.Usage, "requires --firmware or --firmware-uri")
	image := filepath.Join(t.TempDir(), "image.bin")
	expect(c.name+" --case 755 --firmware "+image, cli.Failed, "no such file")
	check(t, os.WriteFile(image, make([]byte, 3000), 0o600))
	expect(c.name+" --case 755 --firmware "+image, cli.Done, "2 passed, 0 failed, 0 skipped")
	expect(c.name+" --case 108", cli.Failed, "0 passed, 0 failed, 1 skipped", "no test case could be executed")
	expect("nobody --wait 300ms", cli.Waits, "the server has no such device after")
	expect(c.name+" --psk id", cli.Usage, "--psk requires --serve")
	expect(c.name+" --serve --psk=", cli.Usage, "--psk must not be empty")
	expect(c.name+" --serve --psk id", cli.Usage, "does not contain the key")
	expect(c.name+" --serve --psk id --ca ca.pem", cli.Usage, "cannot be combined with --ca")
	expect(c.name+" --serve --bootstrap", cli.Usage, "not a bootstrap server")
	expect(c.name+" --serve --user ann", cli.Usage, "a server of its own")
	expect(c.name+" --serve --wait 0s", cli.Usage, "greater than 0")
	expect(c.name+" --firmware "+image+" --junit "+image, cli.Usage, "is given twice")
	expect(c.name+" --junit "+filepath.Join(image, "report.xml"), cli.Failed, "cannot write the output file")
	c.switchOff()
	expect(c.name+" --timeout 100ms", cli.Waits, "does not respond within 100ms")
	check(t, c.logHas(`"recording":false`))
}

// startsDevice starts a device when the command first prints something.
type startsDevice struct {
	text  strings.Builder
	start func()
}

func (w *startsDevice) Write(b []byte) (int, error) {
	if w.text.Len() == 0 {
		w.start()
	}
	return w.text.Write(b)
}

func TestTestDeviceWaitsForTheRegistration(t *testing.T) {
	t.Parallel()
	c := manufactured(t, common, common.coap(), v11)
	environment := map[string]string{cli.APIVariable: "http://" + common.app.HTTP().String(), cli.PasswordVariable: apptest.AdminPassword}
	out := &startsDevice{start: func() {
		c.begin()
		c.pass(time.Second)
	}}
	system := cli.System{In: strings.NewReader(""), Out: out, Err: out, Getenv: func(name string) string { return environment[name] }}
	capture := filepath.Join(t.TempDir(), "capture.pcapng")
	status := cli.Run("test-device", []string{c.name, "--wait", "5m", "--case", "652", "--pcap", capture}, system)
	printed := out.text.String()
	if status != cli.Done || !strings.HasPrefix(printed, "Waiting up to 5m") || !strings.Contains(printed, "1 passed") {
		t.Errorf("status %d\n%s", status, printed)
	}
	packets, err := os.ReadFile(capture)
	check(t, err)
	if !strings.Contains(string(packets), "Operation ") {
		t.Errorf("the capture lacks the requests of the test: %q", packets)
	}
}

// Cases 302 and 303 of test-device look for these.
func TestRejectedNotificationIsLogged(t *testing.T) {
	t.Parallel()
	c := meet(t, common, v11)
	c.record(true)
	c.expect("2.05", "observe /3/0/0")
	c.run("cancelobservation -p /3/0/0")
	c.pass(15 * time.Second)
	eventually(t, func() error { return c.logHas(`"RST `) })
}
