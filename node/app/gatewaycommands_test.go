package app_test

import (
	"errors"
	"io"
	"net/http"
	"regexp"
	"strings"
	"testing"
	"time"

	simulated "dormouse/bench/device"
	"dormouse/codec/platform"
	"dormouse/internal/testkit/suite"
	"dormouse/node/app"
	"dormouse/node/app/apptest"
	"dormouse/node/cli"
)

func TestCommandsFindEndDevices(t *testing.T) {
	suite.Integration(t)
	t.Parallel()
	n := start(t, settings(t.TempDir()), app.Options{})
	run := typed(t, n)
	says := func(status int, pattern string, words ...string) {
		t.Helper()
		if out, told := run(status, "", words...); !regexp.MustCompile("(?s)" + pattern).MatchString(out + told) {
			t.Errorf("dormouse %q:\n%s%swant %s", words, out, told, pattern)
		}
	}
	await := func(status int, endpoint string) {
		t.Helper()
		check(t, apptest.Eventually(func() error {
			_, err := n.api.Expect(status, http.MethodGet, platform.ExternalIDAddress(platform.Serial, endpoint), "")
			return err
		}))
	}
	for _, name := range []string{"a/b", "yard"} {
		fleet := simulated.FleetOptions{Address: n.CoAP()[0].String(), Name: name, Grace: time.Millisecond}
		fleet.EndDevices = 2
		done := make(chan error)
		go func() { done <- simulated.RunFleet(t.Context(), fleet, io.Discard) }()
		t.Cleanup(func() { <-done })
		await(http.StatusOK, name+"/urn:dev:"+name+":1")
	}

	says(cli.Done, `END DEVICE.*\nurn:dev:a/b:0 +\d+ +dev0 +available.*\nurn:dev:a/b:1 +\d+ +dev1 `, "devices", "show", "a/b")
	for _, name := range []string{"a/b/urn:dev:a/b:1", "urn:dev:a/b:1"} {
		says(cli.Done, "gateway: \"a/b\"\ndeviceId: \"urn:dev:a/b:1\"\nprefix: \"dev1\"\n$", "devices", "show", name)
		says(cli.Done, "room", "ask", name, "read /3303/0")
		says(cli.Done, "was saved", "profiles", "save", "sensor", name, "--replace")
		says(cli.Done, "is now revision", "devices", "keep", name, "sensor")
		says(cli.Done, "Profile sensor", "devices", "desired", name)
		says(cli.Done, "no longer has a desired state", "devices", "stop-keeping", name)
		says(cli.Done, "", "compare", "urn:dev:yard:0", name)
		says(cli.Failed, "Suspend its gateway", "devices", "suspend", name)
		says(cli.Failed, "test its gateway a/b", "test-device", name)
	}
	says(cli.Failed, "no device has", "devices", "show", "URN:DEV:YARD:0")

	says(cli.Done, "", "ask", "yard", "delete /25/1")
	check(t, apptest.Eventually(func() error {
		if out, _ := run(cli.Done, "", "devices", "show", "yard"); !strings.Contains(out, "(left)") {
			return errors.New(out)
		}
		return nil
	}))
	says(cli.Done, "prefix: none, it has left", "devices", "show", "urn:dev:yard:1")
	says(cli.Done, `urn:dev:yard:1 was deleted.\n$`, "devices", "remove", "urn:dev:yard:1")
	if _, told := run(cli.Failed, "", "devices", "remove", "yard"); !strings.Contains(told, "This concerns yard/urn:dev:yard:0. To go ahead") {
		t.Errorf("the deletion of a gateway without consent says %q", told)
	}
	says(cli.Done, "The same applies to its end device", "devices", "remove", "yard", "--confirm", "delete-devices")
	await(http.StatusNotFound, "yard/urn:dev:yard:0")

	_, err := n.api.Expect(http.StatusCreated, http.MethodPost, platform.TenantsPath, `{"id":"harbour","company":"Harbour works"}`)
	check(t, err)
	says(cli.Failed, "cannot be moved on its own. Move its gateway", "devices", "move", "urn:dev:a/b:0", "harbour")
	says(cli.Done, "The same applies to its 2 end devices", "devices", "move", "a/b", "harbour")
}
