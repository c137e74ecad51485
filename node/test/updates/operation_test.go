package updates

import (
	"errors"
	"strings"
	"testing"
	"time"

	"dormouse/actors/endpoint"
	"dormouse/actors/firmware"
	"dormouse/actors/operations"
	"dormouse/bench/device"
	"dormouse/bench/device/fota"
	"dormouse/codec/coap"
	"dormouse/codec/lwm2m"
	"dormouse/codec/wire"
)

func TestChoiceOfDelivery(t *testing.T) {
	const own, foreign = repository + "1", "https://builds.example/meter.bin"
	all := fota.Options{Pull: fota.Schemes}
	for name, c := range map[string]struct {
		o                      fota.Options
		url, settings, blocked string
		delivery               string
		attempts               int
	}{
		"http first":             {all, own, "", "", "http", 1},
		"its port is closed":     {all, own, "", "http", "coap", 2},
		"coaps needs a key":      {fota.Options{Pull: []string{"coaps"}}, own, "", "", "push", 1},
		"method is set":          {all, own, `"fwUpdateDeliveryMethod":"push"`, "", "push", 1},
		"protocol is set":        {all, own, `"fwUpdateSupportedDeviceProtocol":"HTTPS"`, "", "https", 1},
		"URL is set":             {all, own, `"fwUpdateURL":"` + foreign + `"`, "", "https", 1},
		"result 3":               {fota.Options{Pull: byCoAP, Fail: 3, Times: 1}, own, "", "", "push", 2},
		"result 7":               {fota.Options{Pull: fota.Schemes, Fail: 7}, own, "", "", "push", 2},
		"result 9":               {fota.Options{Pull: fota.Schemes, Fail: 9, Times: 1}, own, "", "", "coap", 2},
		"foreign URL":            {all, foreign, "", "", "https", 1},
		"foreign URL, only push": {fota.Options{}, foreign, "", "", "push", 1},
		"foreign URL, only coap": {fota.Options{Pull: byCoAP}, foreign, "", "", "coap", 2},
		"foreign URL, too long":  {all, foreign + strings.Repeat("x", 255), "", "", "http", 1},
	} {
		t.Run(name, func(t *testing.T) {
			w := with(t, c.o)
			w.set(c.settings)
			w.blocked, w.files[foreign] = c.blocked, imageOf("2.0", 2000)
			w.updateFrom(c.url, "2.0", w.files[foreign])
			w.ends(installed)
			w.expect(w.status().Delivery == c.delivery && w.status().Attempt == c.attempts, "it came by "+c.delivery)
		})
	}
}

func TestSettingsWithAnOlderPackage(t *testing.T) {
	for _, c := range []struct {
		settings, want   string
		toPackage, toURI int
	}{
		{``, installed, 0, 2},
		{`"fwUpdateResetMechanism":"PACKAGE"`, installed, 1, 1},
		{`"fwUpdateDeliveryMethod":"PUSH","fwUpdateBlockSize":1024`, installed, 3, 0},
		{`"fwUpdateDeliveryMethod":"PUSH","fwUpdateResetMechanism":"PACKAGE_URI"`, installed, 4, 1},
		{`"fwResetStateMachineOnStart":"false"`, "FAILED: The device holds a package from an earlier update (state 2). The server did not clear it", 0, 0},
		{`"disableFirmwareStateMachine":true`, "FAILED: Firmware updates are disabled", 0, 0},
		{`"fwUpdateBlockSize":500`, `FAILED: The device setting fwUpdateBlockSize has the invalid value "500". It must be one of 16, 32`, 0, 0},
	} {
		w := with(t, fota.Options{Pull: byCoAP})
		w.device.Firmware().WritePackage(w.now, []byte("older"))
		w.set(c.settings)
		w.update("2.0", 2048)
		w.ends(c.want)
		w.expect(w.count("PUT 5/0/0") == c.toPackage && w.count("PUT 5/0/1") == c.toURI, "the writes follow "+c.settings)
	}
	w := with(t, fota.Options{Fault: fota.IgnoresReset})
	w.device.Firmware().WritePackage(w.now, []byte("older"))
	w.update("2.0", 2048)
	w.ends("FAILED: The device holds a package from an earlier update (state 2), and every attempt to clear it failed.")
	w.expect(w.count("POST 5/0/10") == 1 && w.count("POST 3/0/4") == 1, "Cancel and one reboot were tried")
}

func TestKindsOfDevices(t *testing.T) {
	for _, o := range []device.Options{
		{Root: "/lwm2m"}, {Version: lwm2m.V1_0}, {Version: lwm2m.V1_2}, {BlockSize: 64},
		{Formats: []lwm2m.Format{lwm2m.FormatSenMLJSON}, Firmware: fota.Options{Pull: byCoAP}},
	} {
		for _, size := range []int{20, 512, 513, 16 << 10, 16<<10 + 1} {
			w := newWorld(t, productOf(t, o), 1)
			w.update("2.0", size)
			w.ends(installed)
		}
	}
	w := newWorld(t, productOf(t, device.Options{Objects: []uint16{4}}), 1)
	w.update("2.0", 2000)
	w.ends("FAILED: The device has no firmware object")
}

func TestAnswersToBlocks(t *testing.T) {
	for code, want := range map[coap.Code]string{
		coap.Changed:                 installed, // with Block1, as Contiki answers
		coap.MethodNotAllowed:        "FAILED: The device rejected the package with 4.05.",
		coap.RequestEntityTooLarge:   "FAILED: The package is too large for the device (4.13).",
		coap.RequestEntityIncomplete: "FAILED: The device lost the beginning of the package (4.08). The server gave up after 4 attempts.",
		coap.ServiceUnavailable:      "FAILED: The device responded to a block of the package with 5.03. The server gave up after 4 attempts.",
		coap.Empty:                   "FAILED: The device does not respond to blocks of 512 bytes.",
	} {
		w := with(t, fota.Options{})
		w.meddle = func(d *datagram) {
			if d.Code == coap.Continue {
				d.Code, d.lost = code, code == coap.Empty
			}
		}
		w.update("2.0", 2000)
		w.ends(want)
	}
	w := newWorld(t, productOf(t, device.Options{BlockSize: 128}), 1)
	w.meddle = func(d *datagram) {
		if d.Code == coap.Continue {
			d.Code, w.meddle = coap.RequestEntityTooLarge, nil
		}
	}
	w.update("2.0", 2000)
	w.ends(installed)
	w.expect(w.status().LastFailure == "The device asked for blocks of 128 bytes.", "4.13 with a size makes the blocks smaller")
}

func TestWaits(t *testing.T) {
	w := with(t, fota.Options{Fail: 11, Times: 1})
	w.imageError = errors.New("the shard has no leader")
	w.update("2.0", 2000)
	w.run(time.Minute)
	w.expect(strings.HasSuffix(w.status().Waiting, "will try again: the shard has no leader."), "it waits for the image")
	w.imageError = nil
	w.set(`"fwUpdateMinBattery":100`)
	w.run(time.Hour)
	w.expect(strings.HasPrefix(w.status().Waiting, "The battery level is"), "it waits for the battery")
	w.set(`"fwUpdateMinBattery":null`)
	w.run(30 * time.Minute)
	w.expect(w.status().Waiting == "The device deferred the installation (result 11)." && w.status().Cancellable, "it waits for the device")
	w.ends(installed)

	w.imageError = &firmware.ImageError{Reason: "The file is gone."}
	w.update("3.0", 2000)
	w.ends("FAILED: The file is gone.")
}

func TestLongSleepDoesNotStarve(t *testing.T) {
	w := newWorld(t, productOf(t, device.Options{Queue: true, Lifetime: 3 * 86400}), 1)
	w.run(time.Hour)
	w.update("2.0", 20000)
	w.run(time.Hour)
	w.expect(w.operation(w.op).Status == operations.Pending && w.status().Size == 20000, "it is pending, and has its image")
	w.untilPercent(50)
	w.darkUntil = w.now.Add(time.Hour)
	w.run(60 * time.Hour)
	w.post(endpoint.Sweep{})
	w.expect(w.operation(w.op).Status == operations.Executing, "it stays EXECUTING")
	w.ends(installed)
	w.expect(w.status().Attempt == 1, "it went on where it stood")
}

func TestCancel(t *testing.T) {
	for _, pull := range [][]string{nil, byCoAP} {
		w := with(t, fota.Options{Pull: pull})
		w.update("2.0", 100_000)
		w.untilPercent(20)
		w.darkUntil = w.now.Add(2 * time.Minute)
		token := w.job().Token
		w.must(w.cancel())
		w.ends("FAILED: Cancelled.")
		_, found, _ := firmware.FindDownload(w.disk, w.env.Shards, token)
		w.expect(!found && w.operation(w.op).Failure == "cancelled", "the token has ended")
		w.run(time.Hour)
		w.expect(w.job() == nil && w.device.Firmware().State == 0 && w.count("POST 5/0/2") == 0, "the package is cleared")
	}
}

func TestDeleteOperation(t *testing.T) {
	for state, version := range map[string]string{"PUSH": "1.0.0", "INSTALL": "2.0"} {
		w := with(t, fota.Options{})
		w.update("2.0", 20000)
		w.untilPercent(20)
		if w.untilState(state); state == "INSTALL" {
			w.expect(errors.Is(w.cancel(), endpoint.ErrStatus), "it is too late to cancel")
		}
		w.post(&endpoint.DropOperation{ID: w.op, Reply: w.must})
		w.run(time.Hour)
		o := w.device.Firmware()
		if w.job() != nil || w.disk.Count(wire.ClassOperation) > 0 || o.State != 0 || o.Version != version {
			w.fatalf("deleted in %s: the device has state %d and version %s", state, o.State, o.Version)
		}
	}
}

// The restore of a backup ends operations without asking their endpoint.
func TestJobWithoutOperation(t *testing.T) {
	w := with(t, fota.Options{})
	w.update("1.5", 20000)
	w.untilPercent(20)
	w.kill(time.Second)
	w.disk.DeleteClass(wire.ClassActive)
	w.run(time.Minute)
	w.update("2.0", 600)
	w.ends(installed)
	w.expect(w.count("POST 5/0/2") == 1, "only the new package is installed")
}

func TestDeleteDevice(t *testing.T) {
	w := with(t, fota.Options{})
	w.update("2.0", 20000)
	w.untilPercent(20)
	w.post(&endpoint.Remove{Reply: func(_ []string, err error) { w.must(err) }})
	if w.run(2 * time.Hour); w.job() != nil || w.count("POST 5/0/2") > 0 {
		w.fatalf("the job outlives its device")
	}
}

func TestOtherOperations(t *testing.T) {
	for want, pull := range map[operations.Status][]string{operations.Pending: nil, operations.Successful: byCoAP} {
		w := with(t, fota.Options{Pull: pull})
		w.update("2.0", 100_000)
		w.untilPercent(10)
		w.files[repository+"3.0"] = imageOf("3.0", 600)
		write := w.submit("writeb /5/0/0 abcd")
		next := w.submit("read /3/0/3\nfwupdate meter;3.0;" + repository + "3.0\nread /3/0/3")
		read := w.submit("read /3/0/0")
		w.untilPercent(70)
		w.expect(w.operation(read).Status == want, "a read waits for a push, and not for a pull")
		w.untilState("PROBATION")
		w.expect(w.operation(write).Status == operations.Pending, "a write to object 5 waits for the verdict")
		w.ends(installed)
		w.run(time.Hour)
		op := w.operation(next)
		w.expect(op.Status == operations.Successful && strings.HasSuffix(op.Output, ": 3.0"), "the next update follows, between its lines")
	}
}

func TestUpdateAfterEachRegister(t *testing.T) {
	w := with(t, fota.Options{})
	w.files[repository+"1"] = imageOf("2.0", 600)
	w.env.After = func(string) string { return "read /3/0/0\nfwupdate meter;2.0;" + repository + "1" }
	for range 2 {
		w.device.PowerCut(w.now)
		w.run(time.Hour)
	}
	if w.count("POST 5/0/2") != 1 || w.disk.Count(wire.ClassOperation) != 2 || w.disk.Count(wire.ClassActive) != 0 {
		w.fatalf("want two operations that have ended, and one installation")
	}
}

func TestEventsAtLogLevelFirmware(t *testing.T) {
	for level, want := range map[string]int{"LIFECYCLE": 0, "FIRMWARE": 6} {
		w := with(t, fota.Options{})
		w.set(`"logLevel":"` + level + `"`)
		w.update("2.0", 600)
		w.ends(installed)
		w.expect(w.disk.Count(wire.ClassReport) == want, "each stage is an event at level FIRMWARE only")
	}
}
