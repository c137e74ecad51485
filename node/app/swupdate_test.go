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
	"dormouse/codec/platform"
	"dormouse/internal/testkit/suite"
	"dormouse/node/app"
	"dormouse/node/app/apptest"
	"dormouse/node/cli"
)

// softwareNode has the devices box0, box1 and so on. Their component "modem" fails each installation.
type softwareNode struct {
	node
	t   *testing.T
	run func(status int, in string, words ...string) (out, told string)
	ids []string
}

func startWithSoftware(t *testing.T, devices int) *softwareNode {
	c := settings(t.TempDir())
	c.FirmwareProbation, c.ReadAfterRegister = 0, true
	n := &softwareNode{node: start(t, c, app.Options{}), t: t}
	n.run = typed(t, n.node)
	fleet := simulated.FleetOptions{Address: n.CoAP()[0].String(), Prefix: "box", N: devices, Grace: time.Millisecond}
	fleet.Firmware = fota.Options{Pull: []string{"coap"}, Fail: 8}
	fleet.Software = simulated.Software{Components: []string{"app", "modem", "boot"}, Packages: true, Failing: []string{"modem"}}
	done := make(chan error)
	go func() { done <- simulated.RunFleet(t.Context(), fleet, io.Discard) }()
	t.Cleanup(func() { <-done })
	for i := range devices {
		if err := apptest.Eventually(func() error {
			r, err := n.api.Expect(http.StatusOK, http.MethodGet, platform.ExternalIDAddress(platform.Serial, fmt.Sprint("box", i)), "")
			if e, _ := apptest.DecodeExternalID(r.Body); err == nil {
				n.ids = append(n.ids, e.Object.String())
			}
			return err
		}); err != nil {
			t.Fatal(err)
		}
	}
	for _, name := range []string{"app", "modem", "boot", "agent"} {
		file := filepath.Join(t.TempDir(), name)
		if err := os.WriteFile(file, []byte("version=2.0\nname="+name+"\n"+strings.Repeat("x", 2000)), 0o600); err != nil {
			t.Fatal(err)
		}
		n.says(cli.Done, "Added", "software add "+name+" 2.0 "+file)
	}
	return n
}

func (n *softwareNode) says(status int, pattern, line string) {
	n.t.Helper()
	if out, told := n.run(status, "", strings.Fields(line)...); !regexp.MustCompile("(?s)" + pattern).MatchString(out + told) {
		n.t.Errorf("dormouse %s:\n%s%s\nwant %s", line, out, told, pattern)
	}
}

func (n *softwareNode) answers(status int, method, path, body, want string) {
	n.t.Helper()
	if r, err := n.api.Expect(status, method, path, body); err != nil || !strings.Contains(string(r.Body), want) {
		n.t.Fatalf("%s %s: %s, %v\nwant %s", path, body, r.Body, err, want)
	}
}

func TestSoftwareCommand(t *testing.T) {
	suite.Integration(t)
	t.Parallel()
	n := startWithSoftware(t, 1)
	order := func(status int, members, want string) {
		t.Helper()
		n.answers(status, http.MethodPost, platform.OperationsPath, `{"deviceId":"`+n.ids[0]+`",`+members+`}`, want)
	}
	n.says(cli.Done, `agent +2.0 .*modem +2.0 `, "software list")
	n.says(cli.Failed, "the firmware agent is not in the repository", "firmware list agent")
	n.says(cli.Failed, `no version "3" of the software "app"`, "software update box0 app 3")
	n.says(cli.Done, "Installed app 2.0, boot 2.0.", "software update box0 app 2.0 boot 2.0 --wait 2m")

	order(http.StatusUnprocessableEntity, `"c8y_DeviceProfile":{"configuration":[{"name":"a"}]}`, "does not support configuration files")
	order(http.StatusCreated, `"profileName":"Winter","c8y_DeviceProfile":{"software":[{"name":"agent","version":"2.0"}]}`, "/inventory/binaries/")
	n.says(cli.Done, "Installed agent 2.0.", "software status box0 --wait 2m")
	object := platform.ObjectsPath + "/" + n.ids[0]
	n.answers(http.StatusOK, http.MethodGet, object, "", `"c8y_Profile":{"profileName":"Winter","profileExecuted":true}`)
	n.answers(http.StatusOK, http.MethodGet, object, "", `"c8y_SoftwareUpdate"`)

	// What the device has needs no URL, though the repository does not know it.
	order(http.StatusCreated, `"c8y_SoftwareList":[{"name":"evaluation","version":"1.0.0","url":""}]`, "")
	n.says(cli.Done, "Removed agent. The device already runs evaluation 1.0.0.", "software status box0 --wait 2m")
	n.says(cli.Done, "Removed evaluation.", "software uninstall box0 evaluation --wait 2m")
	n.says(cli.Done, `INSTANCE\napp +2.0 +component +/33629/0\nmodem +1.0.0 `, "software show box0")
	n.says(cli.Done, "without evaluation.*no other package.*app 2.0, boot 2.0", "software history box0")
	n.says(cli.Done, "Removed", "software remove agent")
}

func TestCampaignForAComponentStopsAtItsCanary(t *testing.T) {
	suite.Integration(t)
	t.Parallel()
	n := startWithSoftware(t, 2)
	rollOut := func(name string) string {
		id, _ := n.run(cli.Done, `{"operationPrototype":{"c8y_SoftwareUpdate":[{"name":"`+name+`","version":"2.0"}]},
			"targets":{"filter":"box"},"canary":{"devices":1},"watch":"0s","soak":"0s"}`, "campaigns", "create", "-", "--start", "--yes")
		return strings.TrimSpace(id)
	}
	bad := rollOut("modem")
	n.says(4, `Software modem 2.0.*installation failed`, "campaigns show --wait "+bad+" 2m")

	good := rollOut("boot")
	n.says(5, "Software boot 2.0", "campaigns show --wait "+good+" 2m")
	n.run(cli.Done, "", "campaigns", "next", good)
	n.says(cli.Done, "2 of 2 devices succeeded", "campaigns show --wait "+good+" 2m")

	n.says(cli.Done, `failed +result-8 +modem 2.0: `, "campaigns devices "+bad+" failed")
	n.says(cli.Done, `box\d .*planned`, "campaigns devices "+bad+" planned")
	for i := range n.ids {
		n.says(cli.Done, `app +1.0.0 .*modem +1.0.0 .*boot +2.0 `, fmt.Sprint("software show box", i))
	}
}
