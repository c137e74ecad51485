package browser

import (
	"fmt"
	"io"
	"net/http"
	"strings"
	"testing"
	"time"

	"dormouse/bench/device"
	"dormouse/codec/platform"
	"dormouse/node/app/apptest"
	"dormouse/node/config"
)

// Somebody updates two components together, and removes a package.
func TestSoftwareUpdate(t *testing.T) {
	t.Parallel()
	n := start(t, acceptUnknown, func(c *config.Config) { c.FirmwareProbation, c.ReadAfterRegister = 0, true })
	fleet := device.FleetOptions{Address: n.coap.String(), Prefix: "box", Grace: time.Millisecond}
	fleet.Software = device.Software{Components: []string{"application", "modem"}, Packages: true}
	done := make(chan error)
	go func() { done <- device.RunFleet(t.Context(), fleet, io.Discard) }()
	t.Cleanup(func() { <-done })
	var device platform.ExternalID
	err := apptest.Eventually(func() error {
		r, err := n.Expect(http.StatusOK, http.MethodGet, platform.ExternalIDAddress(platform.Serial, "box0"), "")
		device, _ = apptest.DecodeExternalID(r.Body)
		return err
	})
	for _, name := range fleet.Software.Components {
		var url string
		if err == nil {
			url, err = n.UploadFile([]byte("version=2.0\n"))
		}
		if err == nil {
			_, err = n.Expect(http.StatusCreated, http.MethodPost, platform.ObjectsPath, fmt.Sprintf(`{"type":"c8y_Software","name":%q,"version":"2.0","url":%q}`, name, url))
		}
	}
	if err != nil {
		t.Fatal(err)
	}

	w := open(t, n, desktop)
	w.signIn("admin", apptest.AdminPassword)
	w.visit("/ui/devices/" + device.Object.String() + "/firmware")
	w.see("/33629/1")
	w.press("Update the software")
	w.see("Choose a version of at least one")
	w.expected("422")
	ask[bool](w, `[...document.getElementsByName("software")].every(s => s.selectedIndex = 1)`)
	w.press("Update the software")
	w.see("Installed application 2.0, modem 2.0.")
	w.until("the new version in the table", `/modem\s+2\.0/.test(document.getElementById("installed").innerText)`)
	w.press("Remove")
	w.see("The device uninstalls evaluation.")
	w.picture("software")
	w.press("Uninstall it")
	w.see("Removed evaluation 1.0.0.")
	w.awaitGone("/9/0")
}

// Somebody uploads software, rolls it out with a campaign, and deletes it.
func TestSoftwareRepository(t *testing.T) {
	t.Parallel()
	n := start(t, acceptUnknown)
	n.puller(t, "meter-1", "http")
	w := open(t, n, desktop)
	w.signIn("admin", apptest.AdminPassword)
	w.visit("/ui/firmware/campaigns/new?kind=software")
	w.see("No software has been uploaded yet.")
	w.press("Upload software")
	w.see("No software packages yet")
	w.press("Add software")
	w.see("Must match the component or package name")
	w.fill("Name", "agent")
	w.fill("Version", "2.0")
	w.drop("file", "agent.bin", "version=2.0")
	w.picture("software-upload")
	w.press("Add")
	w.see("none under way")
	w.picture("software-package")
	packagePage := ask[string](w, "location.pathname")
	if log := reader(t, n).text(t, "/ui/people/audit"); !strings.Contains(log, "created the software package") || !strings.Contains(log, "2.0, from the file agent.bin") {
		t.Errorf("the upload is not one line of the audit log:\n%s", log)
	}

	w.press("Start a campaign…")
	w.see("Install it as")
	w.press("Preview")
	w.see("Save as draft")
	w.picture("software-campaign")
	w.press("Save as draft")
	w.see("Software agent 2.0")
	w.visit(ask[string](w, "location.pathname") + "/edit")
	w.until("the draft on its tab", `document.getElementsByName("software.version")[0].selectedOptions[0].text.includes("agent 2.0")`)

	w.visit("/ui/firmware")
	w.see("No firmware packages yet")
	w.press("Software")
	w.see("1 software package with 1 version")
	w.picture("software-list")
	w.visit(packagePage + "/delete")
	w.press("Delete the package")
	w.see("No software packages yet")
}
