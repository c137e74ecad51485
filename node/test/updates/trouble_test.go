package updates

import (
	"net/netip"
	"strings"
	"testing"
	"time"

	"dormouse/actors/operations"
	"dormouse/bench/device"
	"dormouse/bench/device/fota"
	"dormouse/codec/coap"
)

// These are troubles that people have had with other servers.

// loseOnce loses the first datagram that matches.
func (w *world) loseOnce(matches func(*datagram) bool) {
	w.meddle = func(d *datagram) {
		if matches(d) {
			d.lost, w.meddle = true, nil
		}
	}
}

func TestAnswerToLastBlockIsLost(t *testing.T) {
	w := with(t, fota.Options{Dialect: fota.Zephyr})
	w.loseOnce(func(d *datagram) bool { return !d.down && d.Code == coap.Changed })
	w.update("2.0", 10*512)
	w.ends(installed)
	w.expect(w.count("PUT 5/0/0") == 11, "only the last block was repeated")
}

func TestBrokenPushThenAnotherImage(t *testing.T) {
	for _, c := range []struct {
		dialect        fota.Dialect
		settings, want string
	}{
		{"", "", installed},
		{"", `"fwResetStateMachineOnStart":false`, installed}, // the older package is ours
		{fota.Anjay, "", installed},
		{fota.Zephyr, "", installed},
		{fota.OldZephyr, "", installed},
		{fota.OldZephyr, `"fwUpdateAllowReboot":false`, "FAILED: The device responded to an intermediate block as if it were the last block."},
	} {
		w := with(t, fota.Options{Dialect: c.dialect})
		w.set(c.settings)
		w.update("1.5", 20000)
		w.untilPercent(40)
		w.must(w.cancel())
		w.update("2.0", 20000)
		w.ends(c.want)
	}
}

func TestDeviceErasesFlashAtFirstBlock(t *testing.T) {
	for _, erase := range []time.Duration{60 * time.Second, 90 * time.Second} {
		w := newWorld(t, productOf(t, device.Options{Queue: true, Firmware: fota.Options{Dialect: fota.Zephyr, EraseTime: erase}}), 1)
		w.update("2.0", 4*512)
		w.ends(installed)
		w.expect(w.count("PUT 5/0/0") == 4, "each block was sent once")
	}
}

func TestSlowPushHasNoTimeLimit(t *testing.T) {
	w := newWorld(t, productOf(t, device.Options{Lifetime: 300, Firmware: fota.Options{Dialect: fota.Anjay}}), 1)
	w.latency = 500 * time.Millisecond
	began := w.now
	w.update("2.0", 500_000)
	w.untilPercent(38)
	s := w.status()
	w.expect(s.Text == "Sending: 38 %, about 10 min left." && s.Phase == "download" && s.Waiting == "", "the status tells the progress")
	w.expect(s.BytesPerSecond > 500 && s.BytesPerSecond <= 512, "the rate is a block a second")
	w.untilState("INSTALL")
	w.expect(w.now.Sub(began).Round(time.Minute) == 16*time.Minute, "it took 16 minutes")
	w.expect(w.now.Sub(s.EstimatedEnd).Abs() < 10*time.Second, "the estimate was right")
	w.expect(w.count("PUT 5/0/0") == 977 && w.device.Counters().Registrations == 1, "nothing timed out, nor did the registration")
	w.ends(installed)
}

func TestNewAddressInMidUpdate(t *testing.T) {
	w := newWorld(t, productOf(t, device.Options{Lifetime: 600}), 1)
	w.update("2.0", 20000)
	w.untilPercent(50)
	w.address = netip.MustParseAddrPort("198.51.100.7:5000")
	w.run(time.Minute)
	w.expect(strings.HasPrefix(w.status().Waiting, "The device has not accepted a block since"), "the status says why it waits")
	w.ends(installed)
	w.expect(w.status().Attempt == 1, "it went on where it stood")
}

func TestResultDoesNotFitState(t *testing.T) {
	for _, c := range []struct {
		o      fota.Options
		within time.Duration
		want   string
	}{
		{fota.Options{Fault: fota.Misfit}, 5 * time.Minute, "The device accepted the whole package, but remains in state 0 with result 1. The server gave up"},
		{fota.Options{Fault: fota.Misfit, Pull: byCoAP}, 5 * time.Minute, "The device aborted the download (state 0, result 1). The server gave up"},
		{fota.Options{Fault: fota.Stalls}, 70 * time.Minute, "The device accepted the whole package, but remains in state 1 with result 0. The server gave up"},
		{fota.Options{Fault: fota.Stalls, Pull: byCoAP}, 70 * time.Minute, "The download stalled at 100 % (state 1, result 0). The server gave up"},
		{fota.Options{Fault: fota.Hangs}, 25 * time.Hour, "The device did not finish the installation within 24 h (state 3)."},
	} {
		w := with(t, c.o)
		began := w.now
		w.update("2.0", 2000)
		w.ends("FAILED: " + c.want)
		w.expect(w.now.Sub(began) < c.within, "it ends within "+c.within.String())
	}
}

func TestDeviceThatOnlyPulls(t *testing.T) {
	w := with(t, fota.Options{Pull: byCoAP, NoPush: true, Fail: 8, Times: 1})
	w.update("2.0", 2000)
	w.ends("FAILED: The device reports that the installation failed")
	w.expect(w.count("PUT 5/0/1") == 1, "there is no reset in state 0")
	w.update("2.0", 2000)
	w.ends(installed)
	w.expect(w.count("PUT 5/0/1") == 3 && w.count("PUT 5/0/0") == 0, "state 2 is reset by the URI")
}

func TestVersionsAreComparedWhole(t *testing.T) {
	w := with(t, fota.Options{})
	for _, version := range []string{"1.1.1", "1.1.10"} {
		w.update(version, 600)
		w.ends("SUCCESSFUL: Installed. The device runs " + version + ".")
	}
	w.update("1.1.10", 600)
	w.ends("SUCCESSFUL: The device already runs 1.1.10.")
	w.op = w.submit("fwupdate -f meter;1.1.10;" + repository + "1.1.10")
	w.ends("SUCCESSFUL: Installed 1.1.10 again.")
	w.updateFrom(repository+"0.6", "0.6", imageOf("0.6.1", 600))
	w.ends("FAILED: After the installation, the device reports version 0.6.1. The package has version 0.6.")
	w.run(48 * time.Hour)
	w.expect(w.count("POST 5/0/2") == 4, "nothing is sent again by itself")
}

func TestVersionDoesNotChange(t *testing.T) {
	w := with(t, fota.Options{Fault: fota.KeepsVersion, Times: 1})
	w.update("spring", 600) // this version cannot be compared with the device's
	w.ends("FAILED: The device reports success, but still runs 1.0.0. The package has version spring.")
	w.update("2.0", 600)
	w.ends(installed)
	w.updateFrom(repository+"3.0", "3.0", imageOf("2.0", 600))
	w.ends("FAILED: The device reports success, but still runs 2.0.")
}

func TestPowerCutInMidDownload(t *testing.T) {
	for _, pull := range [][]string{nil, byCoAP} {
		w := with(t, fota.Options{Dialect: fota.Zephyr, Pull: pull})
		w.update("2.0", 100_000)
		w.untilPercent(40)
		w.device.PowerCut(w.now)
		w.ends(installed)
		s := w.status()
		w.expect(s.Attempt == 2 && s.LastFailure == "The device restarted and lost the download.", "the new beginning is counted")
	}
}

func TestVerdictAfterReboot(t *testing.T) {
	for _, deregister := range []bool{false, true} {
		w := with(t, fota.Options{Deregister: deregister, InstallTime: 3 * time.Minute})
		w.update("2.0", 2000)
		w.untilState("INSTALL")
		w.run(2 * time.Minute)
		w.expect(w.operation(w.op).Status == operations.Executing, "the operation outlasts the registration")
		w.ends(installed)
		w.expect(w.count("POST 5/0/2") == 1 && len(w.status().Phases) == 5, "one Execute, and all phases")
	}
}

// The device installs between the Read of its version and that of /5/0, and its Register is lost.
func TestVersionReadBeforeTheReboot(t *testing.T) {
	w := with(t, fota.Options{Dialect: fota.Zephyr, Fault: fota.Hangs})
	w.update("2.0", 2000)
	w.run(10 * time.Minute)
	w.meddle = func(d *datagram) {
		if d.is("GET 5/0") {
			w.meddle = nil
			w.device.Firmware().Reboot(w.now)
			w.device.Tick(w.now)
		}
	}
	w.ends(installed)
}

func TestResultIsReadWithoutNotifications(t *testing.T) {
	w := with(t, fota.Options{Pull: byCoAP, Fail: 5})
	w.meddle = func(d *datagram) { d.lost = d.Type == coap.NonConfirmable }
	w.update("2.0", 2000)
	w.ends("FAILED: The package arrived damaged, or its signature is not accepted (result 5). This happened twice.")
	w.expect(w.status().Result == 5 && strings.Contains(w.status().Advice, "SHA-256"), "the status says what to do")
}

func TestDeviceIsNotBackFromInstallation(t *testing.T) {
	w := with(t, fota.Options{InstallTime: 72 * time.Hour})
	w.update("2.0", 2000)
	w.run(29 * time.Minute)
	w.expect(!w.status().Late && w.status().Waiting != "", "silence is normal at first")
	w.run(2 * time.Minute)
	w.expect(w.status().Late, "it is late after 30 minutes")
	w.run(23 * time.Hour)
	w.expect(w.operation(w.op).Status == operations.Executing, "it stays open for a day")
	w.run(time.Hour)
	w.expect(w.operation(w.op).Status == operations.Failed, "it fails after a day")
	w.ends("FAILED: The device has been silent since the installation began at 2027-03-01 12:00 UTC.")
	w.run(48 * time.Hour)
	w.ends(installed)
	w.expectTruth()
}

func TestProbation(t *testing.T) {
	w := with(t, fota.Options{Fault: fota.RollsBack, Times: 1})
	w.update("2.0", 2000)
	w.ends("FAILED: The device installed 2.0, but then rolled back to 1.0.0.")
	w.expectTruth()
	w.update("2.0", 2000)
	w.untilState("PROBATION")
	w.submit("execute /1/0/8")
	w.run(time.Second)
	w.expect(w.status().State == "DONE", "an Update ends the probation")

	w = with(t, fota.Options{Fault: fota.BootLoop})
	w.update("2.0", 2000)
	w.ends("FAILED: The device installed the package, but keeps restarting")
}

func TestSleeperNeverFetches(t *testing.T) {
	w := newWorld(t, productOf(t, device.Options{Queue: true, Firmware: fota.Options{Dialect: fota.Zephyr, Pull: byCoAP, Fault: fota.NeverFetches}}), 1)
	began := w.now
	w.update("2.0", 2000)
	w.untilState("PUSH")
	w.expect(w.now.Sub(began).Truncate(time.Minute) == 5*time.Minute, "it pushes after 5 minutes")
	w.ends(installed)
}
