package updates

import (
	"strings"
	"testing"
	"time"

	"dormouse/actors/endpoint"
	"dormouse/bench/device/fota"
	"dormouse/codec/platform"
)

func (w *world) shows(want string) {
	w.t.Helper()
	fragments, _ := platform.ParseFragments([]byte(w.fragments()))
	if got := string(fragments.Get(platform.FirmwareFragment)); got != want {
		w.fatalf("c8y_Firmware is %s, want %s", got, want)
	}
}

const runsMeter = `{"name":"meter","version":"2.0","url":"` + repository + `2.0"}`

func TestLateRollback(t *testing.T) {
	w := with(t, fota.Options{})
	w.update("2.0", 600)
	w.ends(installed)
	w.submit("read /5/0\nread /3/0")
	w.run(time.Minute)
	w.shows(runsMeter)
	w.device.Firmware().Version = "1.0.0"
	w.device.PowerCut(w.now)
	w.run(time.Minute)
	w.submit("read /3/0/3")
	w.run(time.Minute)
	w.shows(`{"name":"meter","version":"1.0.0"}`)
	w.update("2.0", 600)
	w.ends(installed)
	w.shows(runsMeter)
}

func TestShownVersionIsThatOfTheDevice(t *testing.T) {
	w := with(t, fota.Options{})
	w.updateFrom(repository+"1", "1.5", imageOf("v1.5+7", 600))
	w.ends("SUCCESSFUL")
	w.shows(`{"name":"meter","version":"v1.5+7","url":"` + repository + `1"}`)
}

// updateModem sends an image that leaves /3/0/3 at 2.0.
func (w *world) updateModem(version, resource string) {
	u := platform.FirmwareUpdate{Name: "modem", Version: version, URL: repository + "9", VersionResource: resource}
	w.image, w.checked = imageOf("2.0", 700), len(w.device.Firmware().Executed)
	w.files[u.URL] = w.image
	w.post(&endpoint.Submit{Text: u.Command(), Extra: `{"c8y_Firmware":` + string(u.JSON()) + "}", Reply: func(op endpoint.OperationView, err error) {
		w.op = op.ID
		w.must(err)
	}})
}

// The device has not installed the package, although it says so. Only the package's name differs from the last update.
func TestRenamedPackageMustShowItsVersion(t *testing.T) {
	w := with(t, fota.Options{})
	w.update("2.0", 600)
	w.ends(installed)
	w.updateModem("3.0", "")
	w.ends("FAILED: The device reports success, but still runs 2.0.")
	w.shows(runsMeter)
}

func TestModemAfterApplication(t *testing.T) {
	for dialect, want := range map[fota.Dialect]string{
		"":          "SUCCESSFUL: Installed, according to the device. Version 1.3.5 could not be verified, because /3/0/3 contains 2.0, the version of meter.",
		fota.Zephyr: "FAILED: The device reports no result, and /3/0/3 contains the version of meter.",
	} {
		w := with(t, fota.Options{Dialect: dialect})
		w.update("2.0", 600)
		w.ends(installed)
		w.updateModem("1.3.5", "")
		w.ends(want)
		w.shows(runsMeter)
	}
}

// The time zone stands for a resource with the version of the modem: the test can write it.
func TestPackageNamesItsVersionResource(t *testing.T) {
	w := with(t, fota.Options{})
	w.update("2.0", 600)
	w.ends(installed)
	w.submit("write /3/0/15 1.0")
	w.updateModem("1.3.5", "/3/0/15")
	w.ends("FAILED: The device reports success, but still runs 1.0.")
	w.updateModem("1.3.5", "/3/0/15")
	w.untilState("INSTALL")
	w.submit("write /3/0/15 1.3.5")
	w.ends("SUCCESSFUL: Installed. The device reports 1.3.5 in /3/0/15.")
	w.updateModem("1.3.5", "/3/0/15")
	w.ends("SUCCESSFUL: The device already runs 1.3.5.")
	w.shows(runsMeter)
}

func TestNoExecuteAfterLateCancel(t *testing.T) {
	for _, o := range []fota.Options{{Fail: 11}, {Fault: fota.IgnoresExecute}, {}} {
		w := with(t, o)
		w.update("2.0", 600)
		w.untilState("INSTALL")
		if o.Fail == 0 && o.Fault == "" {
			w.darkUntil = w.now.Add(2 * time.Minute) // Execute does not arrive
		}
		w.expect(strings.Contains(w.cancel().Error(), "too late"), "the cancellation is refused")
		w.run(2 * time.Minute)
		sent := w.count("POST 5/0/2")
		w.ends("FAILED: Cancelled. The device has downloaded the package, but has not installed it.")
		w.expect(w.count("POST 5/0/2") == sent && w.device.Firmware().Version == "1.0.0", "it is not told again")
	}
}

func TestOtherPackageOfTheSameVersion(t *testing.T) {
	w := with(t, fota.Options{})
	w.update("2.0", 600)
	w.ends(installed)
	w.updateModem("2.0", "")
	w.ends("SUCCESSFUL: Installed, according to the device. Version 2.0 could not be verified")
	w.shows(runsMeter)
}

func TestRollbackSoonAfterAnUpdate(t *testing.T) {
	w := with(t, fota.Options{})
	w.env.Config.ReadAfterRegister = true
	w.update("2.0", 600)
	w.ends(installed)
	for _, version := range []string{"2.0", "2.0", "1.0.0"} { // it crashes twice, and falls back
		w.device.Firmware().Version = version
		w.device.PowerCut(w.now)
		w.run(time.Minute)
	}
	w.shows(`{"name":"meter","version":"1.0.0"}`)
}

func TestOnlyThePackagesVersionIsASuccess(t *testing.T) {
	for _, c := range []struct{ before, version, after string }{
		{"1.0", "2.0", "0.9"}, {"1.0", "2.0", "1.2.0"}, {"1.0", "2.0", "1.0"}, {"1.0", "2.0", "12.0"},
		{"1.0", "2.0", "2.0-rc1"}, {"1.0", "2.0", "recovery"}, {"2.0", "1.0", "2.0"},
		{"2.0.0-rc1", "2.0.0", "2.0.0-rc1"}, {"1.0.0+5", "1.0.0+6", "1.0.0+5"}, {"a1b2c3d", "e4f5a6b", "a1b2c3d"},
		{"meter-1.0", "2.0", "meter-1.0"}, {"meter-1.0", "2.0", "meter-0.9"}, {"2.0-hotfix", "2.0", "2.0-hotfix"},
	} {
		update := func(dialect fota.Dialect, setting string) *world {
			w := with(t, fota.Options{Dialect: dialect})
			w.device.Firmware().Version = c.before
			w.device.PowerCut(w.now)
			w.run(time.Minute)
			w.set(setting)
			w.updateFrom(repository+"1", c.version, imageOf(c.after, 600))
			return w
		}
		withResult := "After the installation, the device reports version "
		withoutResult := withResult
		if c.after == c.before {
			withResult = "The device reports success, but still runs "
			withoutResult = "After the installation, the device still runs the old firmware "
		}
		rest := c.after + ". The package has version " + c.version + ". If the device did install it, " +
			"correct the package's version or its versionResource, or set fwUpdateVerifyVersion to false."
		update("", "").ends("FAILED: " + withResult + rest)
		update(fota.Zephyr, "").ends("FAILED: " + withoutResult + rest)
		update("", `"fwUpdateVerifyVersion":false`).ends("SUCCESSFUL")
	}
}

func TestOtherImageDuringTheVerificationPeriod(t *testing.T) {
	w := with(t, fota.Options{})
	w.update("2.0", 600)
	w.untilState("PROBATION")
	w.device.Firmware().Version = "recovery"
	w.device.PowerCut(w.now)
	w.ends("FAILED: The device installed 2.0, but then rolled back to recovery.")
}
