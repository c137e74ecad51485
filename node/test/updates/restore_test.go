package updates

import (
	"bytes"
	"fmt"
	"testing"
	"time"

	"dormouse/actors/campaign"
	"dormouse/actors/endpoint"
	"dormouse/actors/firmware"
	"dormouse/bench/device"
	"dormouse/bench/device/fota"
	"dormouse/codec/coap"
	"dormouse/codec/lwm2m"
	"dormouse/codec/wire"
	"dormouse/internal/testkit/storetest"
	"dormouse/internal/testkit/suite"
)

// restore replaces the disk with a backup, and gives its job the events of a restore.
func (w *world) restore(backup *storetest.Store, events ...firmware.Event) {
	w.kill(10 * time.Minute)
	w.disk, w.env.State = backup, backup
	j := w.job()
	for _, ev := range events {
		j.Handle(w.now, nil, ev)
	}
	w.disk.Put(0, wire.ClassFirmware, wire.EndpointKey(w.id), j.Append(nil))
}

// TestRestoredUpdateRunsOnce makes a backup at each datagram before the installation, and lets the
// old cluster go on for a while.
func TestRestoredUpdateRunsOnce(t *testing.T) {
	suite.Integration(t)
	for _, c := range []struct {
		name, verdict string
		goOn          func(*world)
		installations int
	}{
		{"nothing", installed, func(*world) {}, 1},
		{"the update", "SUCCESSFUL", func(w *world) { w.ends(installed) }, 1},
		{"a later update", "FAILED: The server was restored", func(w *world) {
			w.ends(installed)
			w.update("3.0", 600)
			w.ends("SUCCESSFUL")
		}, 2},
	} {
		for _, pull := range [][]string{nil, byCoAP} {
			for at := 0; ; at++ {
				w := with(t, fota.Options{Pull: pull})
				w.label = fmt.Sprintf("pull %v, backup at datagram %d, then %s", pull, at, c.name)
				w.update("2.0", 1500)
				w.until("it goes on", func() bool { return len(w.sent) >= at })
				if !w.job().Cancellable() {
					break
				}
				backup, op := w.disk.Clone(), w.op
				c.goOn(w)
				w.restore(backup, firmware.Restored{}, firmware.MayHaveRun{Version: "1.0.0"})
				w.op = op
				w.ends(c.verdict)
				w.expect(w.count("POST 5/0/2") == c.installations, "each package is installed once")
			}
		}
	}
}

func TestRestoredUpdateThatFailedIsNotRepeated(t *testing.T) {
	w := with(t, fota.Options{Fail: 8})
	w.update("2.0", 600)
	backup := w.disk.Clone()
	w.ends("FAILED")
	w.run(time.Hour)
	w.restore(backup, firmware.Restored{}, firmware.MayHaveRun{Version: "1.0.0"})
	w.ends("FAILED: The server was restored")
	w.expect(w.count("POST 5/0/2") == 1, "the package is installed once")
}

// With --rerun-operations a list goes on. It leaves a device alone that has got its software since the backup.
func TestRerunListLeavesTheWantedVersionAlone(t *testing.T) {
	suite.Integration(t)
	for _, item := range []string{"evaluation 2.0", "app 2.0"} {
		for at, over := 0, false; !over; at += 3 {
			play(t, fmt.Sprint(item, ", backup at datagram ", at), withParts(fota.Options{}), func(w *campaignWorld) {
				before := len(w.sent)
				w.install(item)
				w.until("it goes on", func() bool { return len(w.sent) >= before+at })
				if over = w.job().Stage >= firmware.Install; over {
					return
				}
				backup := w.disk.Clone()
				w.ends("SUCCESSFUL")
				w.restore(backup, firmware.Restored{})
				w.ends("SUCCESSFUL")
				w.ranOnce(item)
			})
		}
	}
}

// restoreDevice replaces the disk with a backup that has no job, and adjusts the device as a restore does that
// has ended the given updates.
func (w *world) restoreDevice(backup *storetest.Store, endedUpdates ...string) {
	w.kill(time.Second)
	w.disk, w.env.State, w.sent = backup, backup, nil
	var c endpoint.Contact
	var b wire.Batch
	w.must(c.Parse(w.stored(wire.ClassContact, wire.EndpointKey(w.id))))
	w.must(endpoint.RestoreVersions(w.disk, 0, w.id, &c, endedUpdates, w.env.FormatLevel(), w.now, &b))
	c.MessageID += 1 << 14
	b.Put(wire.ClassContact, wire.EndpointKey(w.id), c.Append(nil))
	w.disk.Apply(0, &b)
}

func TestVersionsAreReadAgainAfterARestore(t *testing.T) {
	readBasics := func(w *campaignWorld) {
		w.env.Config.ReadAfterRegister, w.endpoint = true, nil
		w.device.PowerCut(w.now)
		w.run(time.Minute)
	}
	software := withParts(fota.Options{})
	software.Objects = []uint16{4, 5}
	for _, observed := range []string{"", "/3/0/9", "/9/0/7"} {
		play(t, "packages, observing "+observed, software, func(w *campaignWorld) {
			if readBasics(w); observed != "" {
				w.submit("observe " + observed + " pmax=600")
				w.run(time.Minute)
			}
			backup := w.disk.Clone()
			w.install("evaluation 2.0", "agent 1.0")
			w.ends("SUCCESSFUL")
			w.device.Firmware().Version = "2.0"
			w.restoreDevice(backup)
			w.has("evaluation 1.0.0, " + components)
			w.untilSent("GET 9")
			w.run(30 * time.Minute)
			w.has("evaluation 2.0, agent 1.0, " + components)
			w.check(w.count("GET 9") == 1 && w.count("GET 3/0") == 1 && w.count("GET 4/0") == 0, "only the versions are read, and only once")
		})
	}
	play(t, "the Reads are turned off", software, func(w *campaignWorld) {
		readBasics(w)
		w.env.Config.ReadAfterRegister = false
		w.restoreDevice(w.disk.Clone())
		w.run(3 * time.Hour)
		w.check(w.count("GET 9")+w.count("GET 3/0") == 0, "nothing is read")
	})
	play(t, "a firmware update", device.Options{}, func(w *campaignWorld) {
		readBasics(w)
		backup := w.disk.Clone()
		w.update("2.0", 600)
		w.ends(installed)
		w.restoreDevice(backup)
		w.device.PowerCut(w.now)
		w.run(time.Minute)
		last, err := endpoint.ParseLastValue(w.stored(wire.ClassValue, wire.ValueKey(w.id, lwm2m.NewPath(3, 0, 3))))
		w.check(err == nil && last.Value.Text() == "2.0", "a Register soon after the backup's Register reads the version")
	})
	play(t, "a device without packages", device.Options{}, func(w *campaignWorld) {
		readBasics(w)
		w.restoreDevice(w.disk.Clone())
		w.run(3 * time.Hour)
		w.check(w.count("GET 3/0") == 0, "its Updates cost no Read")
	})
}

// A restored campaign reaches a device again that an earlier run of the same campaign may have updated.
func TestRestoredCampaignDoesNotInstallTwice(t *testing.T) {
	const unverified = "failed begun (unverified)"
	for _, c := range []struct {
		name          string
		firmware      fota.Options
		sinceBackup   string // the version that was sent to the device after the backup
		atBackup      string
		hidesVersion  bool
		outcome       string
		installations int
	}{
		{name: "untouched", atBackup: "1.0.0", outcome: "succeeded begun told watched", installations: 1},
		{name: "updated", sinceBackup: "2.0", atBackup: "1.0.0", outcome: "succeeded begun already"},
		{name: "newer", sinceBackup: "3.0", atBackup: "1.0.0", outcome: unverified},
		{name: "unknown at the backup", sinceBackup: "3.0", outcome: unverified},
		{name: "failed", firmware: fota.Options{Fail: 8}, sinceBackup: "2.0", atBackup: "1.0.0", outcome: unverified},
		{name: "no version", sinceBackup: "2.0", hidesVersion: true, outcome: unverified},
	} {
		play(t, c.name, device.Options{Firmware: c.firmware}, func(w *campaignWorld) {
			if c.sinceBackup != "" {
				w.update(c.sinceBackup, 600)
				w.run(time.Hour)
			}
			w.sent = nil
			if c.hidesVersion {
				w.hideVersion(coap.Message{Code: coap.NotFound}, 100)
			}
			restored := w.start(campaign.Firmware)
			restored.terms.AfterRestore, restored.terms.FirmwareAtBackup = true, c.atBackup
			restored.joinUpdate("2.0").becomes(c.outcome)
			w.check(w.count("POST 5/0/2") == c.installations, "only an untouched device installs")
		})
	}
}

func TestRestoredCampaignChecksBeforeItsRetry(t *testing.T) {
	play(t, "retry", device.Options{Firmware: fota.Options{Pull: byCoAP, NoPush: true, Fail: 4}}, func(w *campaignWorld) {
		c := w.rollOut(grantAll)
		c.becomes("planned begun retrying (result-4)")
		w.kill(time.Second)
		var b wire.Batch
		w.must(endpoint.RestoreCampaigns(w.disk, 0, w.id, &b))
		w.disk.Apply(0, &b)
		w.device.Firmware().Version = "3.0"
		c.becomes("failed begun (unverified)")
	})
}

// The update is still queued in the backup, and the restore ends it.
func TestPackageThatVanishedSinceTheBackupRaisesAnAlarm(t *testing.T) {
	for name, c := range map[string]struct{ wasQueued, hasRun bool }{
		"the update has run":       {true, true},
		"the update has not run":   {true, false},
		"no update is in question": {false, true},
	} {
		play(t, name, withParts(fota.Options{}), func(w *campaignWorld) {
			w.env.Config.ReadAfterRegister, w.endpoint = true, nil
			w.device.PowerCut(w.now)
			w.run(time.Minute)
			backup := w.disk.Clone()
			w.respondTo(coap.BadRequest, "PUT 9/0/2", "PUT 9/0/3")
			w.install("evaluation 2.0")
			var ended []string
			if c.wasQueued {
				ended = append(ended, w.operation(w.op).Text)
			}
			if c.hasRun {
				w.ends("FAILED")
			} else {
				w.must(w.cancel())
			}
			w.restoreDevice(backup, ended...)
			w.untilSent("GET 9")
			w.run(time.Minute)
			if !c.hasRun {
				w.install("-evaluation")
				w.ends("SUCCESSFUL")
			}
			w.has(components)
			w.check(w.hasAlarms() == (c.wasQueued && c.hasRun), "only an update that has run since the backup raises the alarm")
		})
	}
}

// An empty response shows neither that the package is there nor that it is gone.
func TestDoubtAboutAPackageOutlastsAnEmptyResponse(t *testing.T) {
	play(t, "empty", withParts(fota.Options{}), func(w *campaignWorld) {
		w.env.Config.ReadAfterRegister, w.endpoint = true, nil
		w.device.PowerCut(w.now)
		w.run(time.Minute)
		backup := w.disk.Clone()
		w.respondTo(coap.BadRequest, "PUT 9/0/2", "PUT 9/0/3")
		w.install("evaluation 2.0")
		update := w.operation(w.op).Text
		w.ends("FAILED")
		w.restoreDevice(backup, update)
		w.meddle = func(d *datagram) {
			if !d.down && d.Code == coap.Content && bytes.Contains(d.Payload, []byte("/9/")) {
				d.Payload = []byte{0x80} // an empty SenML pack in CBOR
			}
		}
		w.untilSent("GET 9")
		w.run(time.Minute)
		w.has("evaluation 1.0.0, " + components)
		w.meddle = nil
		w.device.PowerCut(w.now)
		w.run(time.Minute)
		w.has(components)
		w.check(w.hasAlarms(), "the Read after the next Register raises the alarm")
	})
}

func TestUnclearResponsesAfterARestoreRaiseNoAlarm(t *testing.T) {
	notFound := func(w *campaignWorld, d *datagram) {
		switch {
		case d.is("GET 9"):
			w.respond(d, coap.InternalServerError)
		case d.is("GET 9/1"):
			w.respond(d, coap.NotFound)
		}
	}
	nameless := func(_ *campaignWorld, d *datagram) {
		if !d.down && d.Code == coap.Content { // the name is a CBOR text string
			d.Payload = bytes.ReplaceAll(d.Payload, []byte("\x65agent"), []byte("\x60"))
		}
	}
	for name, c := range map[string]struct {
		trouble                   func(*campaignWorld, *datagram)
		registers, lasts, hasGone bool
		alarm                     bool
	}{
		"a single 4.04":                      {trouble: notFound},
		"a single 4.04 for a lost package":   {trouble: notFound, hasGone: true, alarm: true},
		"4.04 against the list of a backup":  {trouble: notFound, lasts: true, alarm: true},
		"4.04 against a new object list":     {trouble: notFound, lasts: true, registers: true},
		"no name once":                       {trouble: nameless},
		"no name in any of the repeat Reads": {trouble: nameless, lasts: true},
	} {
		play(t, name, withParts(fota.Options{}), func(w *campaignWorld) {
			w.env.Config.ReadAfterRegister, w.endpoint = true, nil
			w.install("agent 1.0")
			w.ends("SUCCESSFUL")
			w.device.PowerCut(w.now)
			w.run(time.Minute)
			backup := w.disk.Clone()
			if c.hasGone {
				w.install("-agent")
				w.ends("SUCCESSFUL")
			}
			w.restoreDevice(backup, w.line("agent 2.0"))
			w.meddle = func(d *datagram) { c.trouble(w, d) }
			if c.registers {
				w.device.PowerCut(w.now)
			}
			w.untilSent("GET 9")
			w.run(3 * time.Second)
			w.has("evaluation 1.0.0, agent 1.0, " + components)
			w.check(!w.hasAlarms(), "one unclear response raises no alarm")
			if !c.lasts {
				w.meddle = nil
			}
			w.run(6 * time.Hour)
			w.check(w.hasAlarms() == c.alarm, "only a package that is known to be gone raises the alarm")
			w.check(w.count("GET 9") >= 2 && w.count("GET 9") <= 3, "the Read is repeated at most twice")
		})
	}
}

func TestAnAlarmAfterARestoreWaitsForTheReadOfOtherInstances(t *testing.T) {
	for name, c := range map[string]struct{ hasMoved, rejects bool }{
		"the package has moved":       {hasMoved: true},
		"the package is gone":         {},
		"the device rejects the Read": {rejects: true},
	} {
		play(t, name, withParts(fota.Options{}), func(w *campaignWorld) {
			w.env.Config.ReadAfterRegister, w.endpoint = true, nil
			w.install("agent 1.0")
			w.ends("SUCCESSFUL")
			w.device.PowerCut(w.now)
			w.run(time.Minute)
			backup := w.disk.Clone()
			steps := []string{"-agent"}
			if c.hasMoved {
				steps = []string{"-agent", "-evaluation", "agent 2.0"}
			}
			for _, step := range steps {
				w.install(step)
				w.ends("SUCCESSFUL")
			}
			w.restoreDevice(backup, w.line("agent 2.0"))
			w.meddle = func(d *datagram) {
				if !d.down && bytes.Contains(d.Payload, []byte("</9/1>")) {
					d.Payload = bytes.ReplaceAll(d.Payload, []byte(",</9/1>"), nil)
				}
				if c.rejects && d.is("GET 9") {
					w.respond(d, coap.Unauthorized)
				}
			}
			w.device.PowerCut(w.now)
			w.untilSent("GET 9")
			w.check(c.rejects || !w.hasAlarms(), "the object list alone raises no alarm")
			w.run(time.Minute)
			w.check(w.hasAlarms() != c.hasMoved, "only a package that is in no instance raises the alarm")
		})
	}
}
