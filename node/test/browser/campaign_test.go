package browser

import (
	"context"
	"encoding/json"
	"fmt"
	"io"
	"net/http"
	"strings"
	"testing"
	"time"

	"dormouse/bench/device"
	"dormouse/bench/device/fota"
	"dormouse/codec/lwm2m"
	"dormouse/codec/platform"
	"dormouse/node/app/apptest"
	"dormouse/node/config"
	"dormouse/node/service/campaigns/rollout"
)

func noProbation(c *config.Config) { c.FirmwareProbation = 0 }

// releaseFleet runs meters of the hardware A and C, and uploads the package Meter 4.2.1. Hardware C
// finds it corrupt.
func (n *node) releaseFleet(t *testing.T, good, bad int) (packagePage string) {
	t.Helper()
	for model, count := range map[string]int{"A": good, "C": bad} {
		ctx, cancel := context.WithCancel(context.Background())
		ended := make(chan error)
		go func() {
			o := device.Options{Models: []string{model}, Firmware: fota.Options{Fail: map[string]int{"C": 5}[model]}}
			// A node reads only a few models of a crowd that registers, and the others when they speak again.
			// The revision comes with the model, for the canary would take an unknown one for further hardware.
			o.Send = device.Report{Paths: []lwm2m.Path{lwm2m.NewPath(3, 0, 1), lwm2m.NewPath(3, 0, 18)}, Every: 2 * time.Second}
			ended <- device.RunFleet(ctx, device.FleetOptions{Options: o, Address: n.coap.String(), N: count, Prefix: "flow-" + model, Seed: uint64(model[0])}, io.Discard)
		}()
		t.Cleanup(func() {
			cancel()
			if err := <-ended; err != nil {
				t.Errorf("the devices of hardware %s: %v", model, err)
			}
		})
	}
	// The canary mixes the models that are known. "requires" would also pass a device that is not read yet.
	if err := apptest.Eventually(func() error {
		var preview rollout.Preview
		a, err := n.Expect(http.StatusOK, http.MethodPost, rollout.Path+"/preview", `{"operationPrototype":{"c8y_Command":{"text":"read /3"}},"targets":{"filter":"flow hw:A,C"}}`)
		if err == nil {
			err = json.Unmarshal(a.Body, &preview)
		}
		if err == nil && preview.Fit < int64(good+bad) {
			err = fmt.Errorf("the hardware of %d devices is known", preview.Fit)
		}
		return err
	}); err != nil {
		t.Fatal(err)
	}
	file, err := n.UploadFile([]byte("version=4.2.1\n" + strings.Repeat("0123456789", 200)))
	if err != nil {
		t.Fatal(err)
	}
	id := n.store(t, http.MethodPost, platform.ObjectsPath, fields{"type": platform.PackageType, "name": "Meter"})
	n.store(t, http.MethodPost, platform.ObjectsPath+"/"+id+"/childAdditions", fields{"type": platform.VersionType, platform.FirmwareFragment: fields{"version": "4.2.1", "url": file}})
	return "/ui/firmware/packages/" + id
}

// campaignAt makes a campaign, starts it unless it is to stay a draft, and waits for its state. It
// returns its page.
func (n *node) campaignAt(t *testing.T, state rollout.State, plan string) string {
	t.Helper()
	var c rollout.Campaign
	a, err := n.Expect(http.StatusCreated, http.MethodPost, rollout.Path, plan)
	if err == nil {
		err = json.Unmarshal(a.Body, &c)
	}
	path := fmt.Sprint(rollout.Path, "/", c.ID)
	if err == nil && state != rollout.Draft {
		_, err = n.Expect(http.StatusOK, http.MethodPost, path+"/start", "")
	}
	if err == nil {
		err = apptest.Eventually(func() error {
			var now rollout.Campaign
			if n.readJSON(t, path, &now); now.State != state || state != rollout.Draft && (now.Selecting || now.Counts.Planned == now.Counts.Total) {
				return fmt.Errorf("%s is %s: %s", now.Name, now.State, now.Text)
			}
			return nil
		})
	}
	if err != nil {
		t.Fatal(err)
	}
	return fmt.Sprint("/ui/firmware/campaigns/", c.ID)
}

// campaignVariants gives the town a campaign in each state.
func campaignVariants(t *testing.T, n *node) map[string]string {
	n.releaseFleet(t, 18, 6)
	for i := range 5 {
		n.absentDevice(t, fmt.Sprint("pump-", i))
	}
	const (
		fast  = `"limits":{"startsPerMinute":6000,"perCell":0}`
		read  = `"operationPrototype":{"c8y_Command":{"text":"read /3/0/9"}}`
		meter = `"firmware":{"name":"Meter","version":"4.2.1"}`
	)
	ended := n.campaignAt(t, rollout.Ended, `{"name":"Batteries",`+read+`,"targets":{"filter":"flow"},"requires":"hw:A","watch":"0s","soak":"0s","canary":{"gate":"auto"},"waves":[],`+fast+`}`)
	running := n.campaignAt(t, rollout.Running, `{"name":"Pumps report hourly","operationPrototype":{"c8y_Command":{"text":"write /1/0/1 3600"}},"targets":{"filter":"pump,flow"},"canary":{"devices":0},"waves":[{"filter":"pump,flow-C"}],"limits":{"startsPerMinute":2}}`)
	paused := n.campaignAt(t, rollout.Paused, `{"name":"Meter 4.2.1",`+meter+`,"targets":{"filter":"flow"},"canary":{"devices":10},`+fast+`}`)
	draft := n.campaignAt(t, rollout.Draft, `{"name":"Meter 4.2.1 at night",`+meter+`,"targets":{"filter":"flow"},"requires":"hw:A","window":{"from":"01:00","to":"04:00","zone":"Europe/Berlin"}}`)
	return map[string]string{
		"campaign-draft": draft, "campaign-running": running, "campaign-paused": paused, "campaign-ended": ended,
		"campaign-start": draft + "/start", "campaign-edit": draft + "/edit", "campaign-limits": paused + "/edit", "campaign-devices": paused + "/devices",
		"campaign-exclude": paused + "/exclude?q=hw:C", "campaign-stop": paused + "/stop", "campaign-next": running + "/next?wave=2", "campaign-remove": ended + "/remove",
	}
}

// Somebody creates a campaign, watches its canary fail, reads why, goes on without that hardware, and
// sees it finish. The page is never loaded again to learn of a change.
func TestCampaignWalk(t *testing.T) {
	t.Parallel()
	n := start(t, acceptUnknown, noProbation)
	w := open(t, n, desktop)
	w.colours("light") // also ends the transitions, in which axe-core would judge mixed colours
	w.signIn("admin", apptest.AdminPassword)
	w.press("Firmware")
	w.press("Campaigns")
	w.see("No campaigns yet")
	w.visit(n.releaseFleet(t, 14, 6))
	w.press("Start a campaign…")
	w.see("Any new major or critical alarm marks the device as failed")
	w.fill("Name", "Meter <4.2.1>")
	w.unfolded().lacks("Alarm types")
	w.fill("Alarms that fail a monitored device", "(typed)")
	w.fill("Alarm types", "-too_hot -dormouse_Rule_door")
	w.press("Preview")
	w.see("except too_hot and Alarm rule “door”.")
	w.unfolded().picture("campaign-watch")
	for label, text := range map[string]string{
		"Devices in the canary": "8", "Waves, one per line": "100 %", "Monitoring period": "0s", "Soak time of a wave": "0s", "Starts per minute": "6000", "Transfers in one radio cell": "0",
	} {
		w.unfolded().fill(label, text)
	}
	w.press("Preview again")
	w.see("Devices are not monitored")
	w.see("20 of 20 devices would get the change")
	w.see("95 % of the devices should be done by about ")
	w.inspectInPlace("campaign-preview")
	w.press("Start")

	w.see("Meter <4.2.1> paused automatically: the canary is failing on hardware C")
	w.until("the state in the title", `document.title.startsWith("Paused: Meter <4.2.1>")`)
	w.see("All 4 have hardware C.")
	page := ask[string](w, "location.pathname")
	w.visit("/ui/")
	w.see("paused automatically: the canary is failing on hardware C")
	w.visit("/ui/alarms")
	w.press("Open the campaign")
	w.press("Failed 4")
	w.see("flow-C")
	w.lacks("flow-A")
	file := reader(t, n).text(t, ask[string](w, `document.querySelector("[download]").getAttribute("href")`))
	if got := strings.Count(file, "flow-C"); got != 4 || strings.Contains(file, "flow-A") {
		t.Errorf("the file has %d devices of hardware C:\n%s", got, file)
	}

	w.visit(page)
	w.press("Resume without hardware C")
	w.see("is waiting for you to open wave 1")
	w.see("the canary has passed: 4 of 8 devices updated, 4 failed.")
	w.picture("campaign-waiting")
	w.press("Open wave 1")
	w.see("Meter <4.2.1> is done: 14 of 20 devices updated, 4 failed, 2 taken out")
	w.press("Try the failed ones again")
	w.see("is a draft")
	w.press("Remove…")
	w.press("Remove the campaign")
	w.see("No campaign is under way")

	w.visit("/ui/bulk/1")
	w.see("Meter <4.2.1> is done")
	w.visit("/ui/people/audit?topic=operations")
	w.see("admin opened wave 1 of the campaign Meter <4.2.1>")
	w.see("admin excluded devices from the campaign Meter <4.2.1>: hw:C")
	w.fill("Find a device", "meter camp")
	w.press("Meter <4.2.1>, campaign 1")
	w.see("The plan")
}

// unfolded opens all folds of a form.
func (w *window) unfolded() *window {
	w.until("a fold", `document.querySelector(".fold")`)
	ask[bool](w, `document.querySelectorAll(".fold").forEach(f => f.open = true), true`)
	return w
}

// A running campaign is paused, changed and stopped.
func TestCampaignControls(t *testing.T) {
	t.Parallel()
	n := start(t)
	for i := range 6 {
		n.absentDevice(t, fmt.Sprint("pump-", i))
	}
	n.searchable(t, "pump")
	w := open(t, n, desktop)
	w.signIn("admin", apptest.AdminPassword)
	w.visit("/ui/devices?q=pump")
	w.press("Start a campaign")
	w.see("There is no firmware package yet")
	w.press("Command")
	w.fill("Commands, one per line", "read /3/0/9")
	w.press("Preview")
	w.see("6 of 6 devices would get the change")
	w.press("Save as draft")
	w.press("Edit")
	w.fill("Commands, one per line", "read /3/0/10")
	w.press("Save")
	w.see("The campaign will send command “read /3/0/10”")
	w.see("the devices that match “pump”")
	w.press("Preview and start…")
	w.press("Start")
	w.press("Pause")
	w.see("Command was paused by admin")
	w.press("Change limits")
	w.fill("Starts per minute", "many")
	w.press("Save")
	w.see("“many” is not a whole number")
	w.expected("422")
	w.fill("Starts per minute", "7")
	w.press("Save")
	w.see("7 starts per minute")
	w.press("Exclude devices")
	w.fill("Filter", "pump-5")
	w.press("Exclude them")
	w.see("takes 1 of 6 remaining devices out of the campaign for good: pump-5")
	w.expected("409")
	w.press("Exclude them")
	w.see("Taken out 1")
	w.press("Resume")
	w.until("the end of the pause", `!document.title.startsWith("Paused")`)
	w.press("Stop permanently…")
	w.see("Devices that were already told to install will finish")
	w.press("Stop permanently")
	w.see("Command was stopped: 0 of 6 devices succeeded, 6 taken out")
}
