package updates

import (
	"bytes"
	"slices"
	"strings"
	"testing"
	"time"

	"dormouse/actors/campaign"
	"dormouse/actors/endpoint"
	"dormouse/actors/operations"
	"dormouse/actors/overload"
	"dormouse/bench/device"
	"dormouse/bench/device/fota"
	"dormouse/codec/series"
	"dormouse/internal/testkit/suite"
)

func TestCampaignUpdatesAndWatches(t *testing.T) {
	for name, o := range map[string]device.Options{"online": {}, "sleeper": sleeper, "pull": {Firmware: fota.Options{Pull: byCoAP}}} {
		play(t, name, o, func(w *campaignWorld) {
			c := w.rollOut(grantAll)
			c.becomes("running begun transferring")
			w.check(c.progress().Cell == "7" && c.progress().Permit == 1, "the slot names its permit and its cell")
			c.becomes(watched)
			took := c.becomes(passed)
			w.check(took >= time.Hour && took < 2*time.Hour, "the watch takes an hour")
			want := "running\nrunning begun transferring\nrunning begun\n" + unheard + "\n" + watched + "\n" + passed + "\n"
			if o.Queue {
				want = strings.Replace(want, "running", "asleep", 1)
			}
			w.check(c.story() == want, "it reports each change once:\n"+c.story())
			start, install := c.asked[0], c.asked[len(c.asked)-1]
			w.check(len(c.asked) == 2 && start.Start && start.Slot && start.Bytes == 20_000 && install.Install && install.Place, "it asks twice")
			w.check((start.Listens > 0) == o.Queue, "a sleeper says how long it listens")
			w.checkPermits(execute)
			w.ends(installed)
		})
	}
}

func TestCampaignCauses(t *testing.T) {
	const told = "failed begun told "
	for want, o := range map[string]fota.Options{
		"failed begun (result-2)":      {Fail: 2},
		"failed begun (result-5)":      {Fail: 5},
		"failed begun (not-delivered)": {Fault: fota.NeverFetches, Pull: byCoAP, NoPush: true},
		told + "(result-8)":            {Fail: 8},
		told + "(not-installed)":       {Fault: fota.RefusesExecute},
		told + "(old-version)":         {Fault: fota.BootsOld},
		told + "(rollback)":            {Fault: fota.RollsBack, FaultAfter: 40 * time.Minute},
		told + "(boot-loop)":           {Fault: fota.BootLoop},
		passed:                         {Fault: fota.InstallsAlone},
	} {
		play(t, want, device.Options{Firmware: o}, func(w *campaignWorld) {
			c := w.rollOut(grantAll)
			c.becomes(want)
			w.check(want == passed || strings.HasSuffix(c.progress().Reason, "."), "the reason is a sentence")
			w.checkPermits(execute)
		})
	}
	play(t, "already", device.Options{}, func(w *campaignWorld) {
		w.start(campaign.Firmware).joinUpdate("1.0.0").becomes("succeeded begun already")
	})
	play(t, "no object 5", device.Options{Objects: []uint16{4}}, func(w *campaignWorld) {
		w.rollOut(grantAll).becomes("skipped begun (unfit)")
	})
	play(t, "switched off", device.Options{}, func(w *campaignWorld) {
		w.set(`"disableFirmwareStateMachine":true`)
		w.rollOut(grantAll).is("skipped (unfit)")
	})
	play(t, "cancelled by a person", device.Options{}, func(w *campaignWorld) {
		c := w.rollOut(refuseInstall)
		w.untilState("READY")
		w.must(w.cancel())
		c.is("cancelled begun (withdrawn)")
	})
}

func TestCampaignRetriesNetworkFaults(t *testing.T) {
	const waits = "planned begun retrying (result-4)"
	broken := device.Options{Firmware: fota.Options{Pull: byCoAP, NoPush: true, Fail: 4}}
	play(t, "to the end", broken, func(w *campaignWorld) {
		c := w.rollOut(grantAll)
		for _, pause := range c.terms.RetryAfter {
			c.becomes(waits)
			w.check(c.becomes("running begun").Round(time.Second) == pause, "the next attempt comes after its pause")
		}
		c.becomes("failed begun (result-4)")
		w.check(c.progress().Attempt == 3 && c.progress().Operation != w.op, "there were three attempts")
	})
	play(t, "stopped", broken, func(w *campaignWorld) {
		c := w.rollOut(grantAll)
		c.becomes(waits)
		c.dismiss(stopped)
		c.is("cancelled begun (stopped)")
	})
}

func TestCampaignAndMuteDevices(t *testing.T) {
	suite.Integration(t)
	const silent, failed = "silent begun told unheard (silent)", "failed begun told unheard (silent)"
	mute := device.Options{Firmware: fota.Options{Fault: fota.Mute, MuteFor: 60 * time.Hour, Deregister: true}}
	for _, failAfter := range []time.Duration{2 * time.Hour, 48 * time.Hour} { // the job gives up after 24 h
		play(t, failAfter.String(), mute, func(w *campaignWorld) {
			c := w.start(campaign.Firmware)
			c.terms.FailAfter = failAfter
			c.joinUpdate("2.0").becomes(unheard)
			w.check(c.becomes(silent).Round(10*time.Second) == 30*time.Minute, "it is silent 30 min after its last message")
			w.check(c.dismiss(stopped), "it still takes part")
			w.check(c.becomes(failed).Round(time.Second) == failAfter-30*time.Minute, "it fails by the terms")
			c.becomes(passed)
		})
	}
	play(t, "a newer campaign waits for its return", mute, func(w *campaignWorld) {
		older := w.rollOut(grantAll)
		older.becomes(failed)
		w.run(time.Hour)
		newer := w.start(campaign.Firmware).joinUpdate("3.0")
		older.becomes(watched)
		newer.becomes(unheard)
		older.is("succeeded begun told")
	})
	play(t, "a single update replaces its job", mute, func(w *campaignWorld) {
		c := w.rollOut(grantAll)
		c.becomes(failed)
		w.run(time.Hour)
		w.update("3.0", 2000)
		c.is(failed)
		c.becomes("skipped begun told (taken)")
	})
	later := fota.Options{Fault: fota.MuteLater, MuteFor: 40 * time.Hour}
	for name, o := range map[string]device.Options{"sleeper": {Queue: true, Firmware: later}, "online": {Lifetime: 86400, Firmware: later}} {
		play(t, "watched "+name, o, func(w *campaignWorld) {
			c := w.rollOut(grantAll)
			c.becomes(watched)
			took := c.becomes("silent begun told (silent)")
			w.check(took > time.Hour && took < 91*time.Minute, "it has missed its check-in, or the Read")
			w.check(c.becomes("failed begun told (silent)").Round(time.Second) == 24*time.Hour, "it fails a day later")
			c.becomes(passed)
		})
	}
}

func TestCampaignWatchSeesAlarms(t *testing.T) {
	play(t, "new and grave", device.Options{}, func(w *campaignWorld) {
		w.raise("old", series.Critical)
		c := w.rollOut(grantAll)
		c.becomes(watched)
		w.raise("old", series.Critical)
		w.raise("small", series.Minor)
		w.raise(endpoint.UnavailabilityAlarm, series.Major)
		c.is(watched)
		w.raise("valve", series.Major)
		c.is("failed begun told (alarm)")
	})
	for lag, want := range map[time.Duration]string{5 * time.Second: "failed begun told (alarm)", 12 * time.Second: passed} {
		play(t, "after the last check-in of a sleeper by "+lag.String(), sleeper, func(w *campaignWorld) {
			c := w.rollOut(grantAll)
			c.becomes(watched)
			w.run(c.terms.Watch)
			reads := w.count("GET 3/0/3")
			w.until("the last Read", func() bool { return w.count("GET 3/0/3") > reads })
			w.run(lag)
			w.raise("valve", series.Major)
			c.is(want)
		})
	}
	play(t, "a short watch ends the probation", device.Options{}, func(w *campaignWorld) {
		c := w.start(campaign.Firmware)
		c.terms.Watch = 5 * time.Second
		c.joinUpdate("2.0").becomes(watched)
		w.check(c.becomes(passed) < 7*time.Second && w.job() == nil, "the job has ended with the watch")
	})
}

func TestCampaignHolds(t *testing.T) {
	play(t, "before the start", device.Options{}, func(w *campaignWorld) {
		c := w.rollOut(paused)
		read := w.submit("read /3/0/0")
		w.run(10 * time.Minute)
		why, err := endpoint.CampaignHold(w.disk, w.env.Shards, w.id, w.op)
		w.check(err == nil && why == refusal.Why && w.operation(w.op).Status == operations.Pending, "it is pending, and says why")
		w.check(w.operation(read).Status == operations.Successful && w.count("GET 5/0") == 0, "only the younger operation has gone out")
		w.check(len(c.asked) == 10, "it asks when it was told to")
		c.answer = grantAll
		w.check(c.becomes(unheard) < 70*time.Second, "a device that says nothing goes on by a timer")
	})
	play(t, "without an answer", device.Options{}, func(w *campaignWorld) {
		c := w.rollOut(func(campaign.PermitRequest) *campaign.Permit { return nil })
		w.run(2 * time.Minute)
		w.check(len(c.asked) == 4 && c.asked[1].Asked.Sub(c.asked[0].Asked) < 10*time.Second, "it asks again, ever more seldom")
		w.post(&endpoint.PermitAnswered{PermitAsk: c.asked[3], Permit: *granted})
		c.is("running") // the permit is too old
	})
	play(t, "in READY", sleeper, func(w *campaignWorld) {
		c := w.rollOut(refuseInstall)
		c.becomes("asleep begun")
		asked, reads := len(c.asked), w.count("GET 5/0")
		w.run(30 * time.Minute)
		w.check(len(c.asked) == asked, "a sleeper does not ask")
		w.run(5 * time.Hour)
		w.check(w.count(execute) == 0 && w.count("GET 5/0") == reads && w.status().State == "READY", "it is left alone")
		c.answer, w.latency = grantAll, 3*time.Second // a permit ends while it is read
		c.becomes(unheard)
		w.check(w.count("GET 5/0") > reads, "it reads before Execute")
		c.becomes(passed)
		w.checkPermits(execute)
	})
	play(t, "a push that has lost its slot", device.Options{}, func(w *campaignWorld) {
		c := w.rollOut(grantAll)
		w.untilPercent(30)
		c.answer, w.darkUntil = paused, w.now.Add(5*time.Minute)
		c.becomes("asleep begun")
		blocks := w.count("PUT 5/0/0")
		w.run(2 * time.Hour)
		read := w.submit("read /3/0/0")
		w.run(time.Minute)
		last := c.asked[len(c.asked)-1]
		w.check(w.count("PUT 5/0/0") == blocks && last.Slot && !last.Start, "it waits for a slot")
		w.check(w.operation(read).Status == operations.Successful, "other operations go on")
		c.answer = grantAll
		c.becomes(passed)
	})
}

// TestCampaignRepeatsOnlyWithAPermit loses the first datagrams that tell to install.
func TestCampaignRepeatsOnlyWithAPermit(t *testing.T) {
	for request, join := range map[string]func(*campaignWorld) *testCampaign{
		execute:     func(w *campaignWorld) *testCampaign { return w.rollOut(grantAll) },
		"PUT 1/0/2": func(w *campaignWorld) *testCampaign { return w.start(campaign.Command).join("write /1/0/2 5") },
	} {
		lose := func(w *campaignWorld, n int) {
			w.meddle = func(d *datagram) { d.lost = d.is(request) && w.count(request) <= n }
		}
		name := request[:3]
		play(t, name+" renewed", device.Options{}, func(w *campaignWorld) {
			lose(w, 4)
			c := join(w)
			w.check(c.becomes(watched) < 2*time.Minute && w.count(request) == 5, "the last retransmission arrives")
			last := c.asked[len(c.asked)-1]
			w.check(last.Install && !last.Place && !last.Slot, "a renewal needs no place")
			w.checkPermits(request)
		})
		for _, end := range []string{"resumed", "stopped"} {
			play(t, name+" "+end, sleeper, func(w *campaignWorld) {
				lose(w, 1000)
				c := join(w)
				w.until("it is told", func() bool { return w.count(request) > 0 })
				c.answer = paused
				w.run(10 * time.Second)
				sent := w.count(request)
				w.meddle = nil
				w.kill(time.Second)
				w.run(3 * time.Hour)
				w.check(w.count(request) == sent, "pause holds")
				if c.answer = grantAll; end == "resumed" {
					c.becomes(passed)
				} else {
					c.dismiss(stopped)
					if request == execute { // its state shows that it has not installed
						c.becomes("cancelled begun told (stopped)")
					} else {
						c.becomes("failed begun told (unverified)")
					}
					w.run(3 * time.Hour)
					w.check(w.count(request) == sent && w.operation(w.op).Status == operations.Failed, "it is never told again")
				}
				w.checkPermits(request)
			})
		}
	}
}

// TestCampaignWalk pauses, loses datagrams and kills the node at random.
func TestCampaignWalk(t *testing.T) {
	for seed := range uint64(24) {
		o := device.Options{Queue: seed&1 == 1}
		if seed&2 != 0 {
			o.Firmware.Pull = byCoAP
		}
		w := newCampaignWorld(t, o, seed)
		c := w.rollOut(refuseIf(func(campaign.PermitRequest) bool { return w.random.IntN(2) == 0 }))
		w.loss = 0.2
		for range 30 {
			w.run(time.Duration(w.random.IntN(60_000)) * time.Millisecond)
			w.kill(time.Duration(w.random.IntN(3000)) * time.Millisecond)
		}
		w.loss = 0
		c.becomes(passed)
		w.check(len(w.device.Firmware().Executed) == 1, "it is updated once")
		w.check(!slices.ContainsFunc(c.reports(), func(p campaign.Progress) bool { return p.Has(campaign.Unheard) && !p.Has(campaign.Told) }), "who is unheard was told")
		w.checkPermits(execute)
		w.checkCampaigns()
	}
}

// Few devices of a shard are read at a time after they have registered. One in a campaign does not wait for that.
func TestCampaignReadsTheDeviceBeforeItsPermit(t *testing.T) {
	w := newCampaignWorld(t, device.Options{}, 1)
	w.env.Config.ReadAfterRegister, w.env.Backlog = true, func() int { return overload.PostponeReads }
	w.device.PowerCut(w.now)
	w.run(10 * time.Minute)
	w.check(w.count("GET 3/0") == 0, "a busy node puts the reading off")
	w.rollOut(func(campaign.PermitRequest) *campaign.Permit {
		w.check(w.count("GET 3/0") > 0, "the device is read before the campaign is asked")
		return granted
	}).becomes(watched)
}

func TestCampaignWantsTheInstalledVersion(t *testing.T) {
	play(t, "a third version", device.Options{}, func(w *campaignWorld) {
		c := w.rollOut(grantAll)
		c.becomes(watched)
		w.run(20 * time.Minute)
		w.meddle = func(d *datagram) { d.Payload = bytes.ReplaceAll(d.Payload, []byte("2.0"), []byte("0.9")) }
		c.becomes("failed begun told (rollback)")
	})
	for shown, want := range map[string]string{"0.9": "failed begun told (rollback)", "v2.0-prod": passed} {
		play(t, "comes back with "+shown, device.Options{}, func(w *campaignWorld) {
			c := w.start(campaign.Firmware)
			w.files[repository+"2.0"] = imageOf(shown, 2000)
			c.join("fwupdate meter;2.0;" + repository + "2.0").becomes(want)
		})
	}
	play(t, "a boot loop after the probation", device.Options{}, func(w *campaignWorld) {
		c := w.rollOut(grantAll)
		c.becomes(watched)
		for w.run(20 * time.Minute); c.progress().Flags&campaign.Watched != 0; w.run(2 * time.Minute) {
			w.device.PowerCut(w.now)
		}
		c.is("failed begun told (boot-loop)")
	})
	for setting, want := range map[string]string{"": "failed begun told (old-version)", `"fwUpdateVerifyVersion":false`: passed} {
		play(t, "unchanged "+setting, device.Options{}, func(w *campaignWorld) {
			w.set(setting)
			c := w.start(campaign.Firmware)
			w.files[repository+"2.0"] = imageOf("1.0.0", 2000)
			c.join("fwupdate meter;2.0;" + repository + "2.0").becomes(want)
		})
	}
}
