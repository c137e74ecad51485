package browser

import (
	"crypto/sha256"
	"fmt"
	"io"
	"net/http"
	"strings"
	"testing"

	"dormouse/codec/coap"
	"dormouse/codec/lwm2m"
	"dormouse/codec/platform"
	"dormouse/node/app/apptest"
	"dormouse/node/config"
)

// puller is a device whose downloads the test makes.
type puller struct {
	*apptest.Puller
	t   *testing.T
	tab string
}

func (n *node) puller(t *testing.T, name, scheme string) puller {
	t.Helper()
	d, err := apptest.NewPuller(n.coap, name, scheme)
	if err != nil {
		t.Fatal(err)
	}
	t.Cleanup(func() { d.Close() })
	return puller{d, t, "/ui/devices/" + d.ID.String() + "/firmware"}
}

func (d puller) check(_ any, err error) {
	if d.t.Helper(); err != nil {
		d.t.Fatal(err)
	}
}

// download fetches a range of the image.
func (d puller) download(bytes string) string {
	uri, err := d.URI()
	d.check(uri, err)
	a, err := http.DefaultClient.Do(&http.Request{URL: uri, Header: http.Header{"Range": {"bytes=" + bytes}}, Close: true})
	d.check(a, err)
	defer a.Body.Close()
	body, err := io.ReadAll(a.Body)
	d.check(body, err)
	return string(body)
}

// report notifies the node of a state and a result.
func (d puller) report(state, result int64) {
	d.check(nil, apptest.Eventually(func() error { return d.Notify(lwm2m.NewPath(5, 0, 5)) }))
	d.SetState(state, result)
	for _, resource := range []uint16{5, 3} {
		_ = d.Notify(lwm2m.NewPath(5, 0, resource)) // the update may have ended, and its observations with it
	}
}

func (w *window) startUpdate(version string) {
	ask[bool](w, `[...document.getElementById("version").options].find(o => o.text === `+quoted(version)+`).selected = true`)
	w.press("Start the update")
	w.see("Update to " + version)
}

// Somebody uploads firmware, starts an update, watches it wait and finish, and reads why another failed.
func TestFirmwareUpdate(t *testing.T) {
	t.Parallel()
	n := start(t, acceptUnknown, func(c *config.Config) { c.FirmwareProbation = 0 })
	good, full := n.puller(t, "meter-1", "http"), n.puller(t, "meter-2", "http")
	good.check(good.Exchange(good.New(coap.Confirmable, coap.DELETE, good.Location)))
	const name = `Meter <B>; "new"`
	image := strings.Repeat("0123456789", 20_000)

	w := open(t, n, desktop)
	w.signIn("admin", apptest.AdminPassword)
	w.press("Firmware")
	w.see("No firmware packages yet")
	w.press("Add firmware")
	w.see("Nothing is sent to devices until")
	w.fill("Name", name)
	w.fill("Version", " 2.0 ")
	w.drop("file", "meter.bin", "")
	w.press("Add")
	w.see("The file meter.bin is empty.")
	w.expected("422")
	w.drop("file", "meter.bin", image)
	w.press("Add")
	w.see(fmt.Sprintf("%x", sha256.Sum256([]byte(image))))
	w.see("200 kB")
	if log := reader(t, n).text(t, "/ui/people/audit"); strings.Count(log, "from the file meter.bin") != 1 || strings.Contains(log, "created the file") || !strings.Contains(log, "2.0, from the file meter.bin") {
		t.Errorf("the upload is not one line of the audit log:\n%s", log)
	}
	packagePage := ask[string](w, "location.pathname")

	w.visit(good.tab)
	w.startUpdate(name + " 2.0")
	w.see("The device is no longer registered")
	good.check(nil, good.Register())
	got := good.download("0-99999")
	w.see("100 kB of 200 kB")
	w.visit(packagePage + "/delete")
	w.see("Updates of single devices: 1.")
	w.visit(good.tab)
	if got += good.download("100000-"); got != image {
		t.Error("the device gets other bytes than were uploaded")
	}
	good.report(2, 0)
	w.see("Installing.")
	w.lacks("Cancel the update")
	good.check(nil, good.Reboot("2.0", 1))
	w.until("the last phase", `/Report\s*Done/.test(document.querySelector(".phases").innerText)`)
	w.see("The device runs 2.0")
	good.check(nil, good.Reboot("1.0", 0))
	w.see("The device runs 1.0")
	w.see("The device no longer runs version 2.0")
	w.lacks("runs 2.0")
	w.picture("firmware-fell-back")
	w.press("its operation")
	w.see("Update the firmware to " + name + " 2.0")
	w.lacks("fwupdate")
	w.picture("operation-of-an-update")
	good.check(nil, good.Reboot("2.0", 0))

	w.visit(full.tab)
	w.startUpdate(name + " 2.0")
	full.download("0-999")
	full.report(0, 2)
	w.see("not have enough storage for the package")
	full.check(full.Exchange(full.New(coap.Confirmable, coap.DELETE, full.Location)))
	w.startUpdate(name + " 2.0")
	w.within("updates", "not have enough storage for the package")
	w.press("Cancel the update")
	w.see("Cancelled")

	w.visit(packagePage)
	w.within("versions", "1 device")
	w.press("Add a version")
	w.see("Nothing is sent to devices until")
	w.fill("Version", "3.0")
	w.fill("URL", "http://"+n.address+"/meter.bin?signature=secret")
	w.press("Add")
	w.see("/meter.bin?…")
	w.press("Delete version 3.0")
	w.see("This deletes the version")
	w.press("Delete the version")
	w.see("200 kB")
	w.lacks("/meter.bin")
	w.press("Delete the package…")
	w.see("This cannot be undone")
	w.lacks("The package is in use")
	w.press("Delete the package")
	w.see("No firmware packages yet")
	var files struct{ ManagedObjects []any }
	if n.readJSON(t, platform.BinariesPath, &files); len(files.ManagedObjects) > 0 {
		t.Errorf("files are left: %v", files.ManagedObjects)
	}
}

// firmwareVariants gives the town a package, and a device with a failed and a running update.
func firmwareVariants(t *testing.T, n *node) (packagePage, tab string) {
	d := n.puller(t, "bench-meter", "http")
	id := n.store(t, http.MethodPost, platform.ObjectsPath, fields{"type": platform.PackageType, "name": "Aquaris W2", "description": "Application of the water meter"})
	urls := map[string]string{"2.1.1": "https://downloads.example.com/aquaris/w2/2.1.1/app_update.bin"}
	for i, version := range []string{"2.1.1", "2.1.2", "2.2.0"} {
		if i > 0 {
			file, err := n.UploadFile([]byte(strings.Repeat(version, 60_000+i*1700)))
			d.check(file, err)
			urls[version] = file
		}
		n.store(t, http.MethodPost, platform.ObjectsPath+"/"+id+"/childAdditions", fields{
			"type": platform.VersionType, platform.FirmwareFragment: fields{"version": version, "url": urls[version]},
		})
	}
	failed, err := n.Submit(d.ID, "fwupdate Aquaris W2;2.1.2;"+urls["2.1.2"], "")
	d.check(failed, err)
	d.download("0-999")
	d.report(0, 6)
	d.check(n.Ended(failed.ID))
	d.check(nil, d.Reboot("2.1.0", 0))
	d.check(n.Submit(d.ID, "fwupdate Aquaris W2;2.2.0;"+urls["2.2.0"], ""))
	d.download("0-196000")
	return "/ui/firmware/packages/" + id, d.tab
}
