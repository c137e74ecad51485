package updates

import (
	"errors"
	"strings"
	"testing"
	"time"

	"dormouse/actors/campaign"
	"dormouse/actors/endpoint"
	"dormouse/actors/history"
	"dormouse/bench/device"
	"dormouse/bench/device/fota"
	"dormouse/codec/series"
	"dormouse/codec/wire"
	"dormouse/internal/testkit/suite"
)

func TestCampaignWatchSeesAlarmsRise(t *testing.T) {
	change := func(w *campaignWorld, kind string, s series.Severity) {
		w.post(&endpoint.Record{Reply: w.must, Do: func(_ time.Time, r *history.Recorder, b *wire.Batch) error {
			_, err := r.Change(kind, func(a *series.Alarm) { a.Severity = s }, b)
			return err
		}})
	}
	for how, escalate := range map[string]func(*campaignWorld, string, series.Severity){"raised": (*campaignWorld).raise, "changed": change} {
		for _, state := range []string{unheard, watched} {
			play(t, how+" while "+state, device.Options{}, func(w *campaignWorld) {
				for _, kind := range []string{"early", "small", "valve"} {
					w.raise(kind, series.Warning)
				}
				c := w.rollOut(grantAll)
				c.becomes("running begun transferring")
				escalate(w, "early", series.Major)
				c.becomes(state)
				escalate(w, "small", series.Minor)
				c.is(state)
				escalate(w, "valve", series.Critical)
				c.becomes("failed begun told (alarm)")
				w.check(c.progress().Reason == "The severity of the alarm valve rose to CRITICAL after the change.", c.progress().Reason)
			})
		}
	}
}

func TestCampaignWatchesOnlyChosenAlarms(t *testing.T) {
	play(t, "all but heat", device.Options{}, func(w *campaignWorld) {
		w.raise("heatLow", series.Warning)
		w.raise("valve", series.Warning)
		c := w.start(campaign.Firmware)
		c.terms.WatchAlarms = "-heat*"
		c.joinUpdate("2.0").becomes(watched)
		w.raise("heatHigh", series.Critical)
		c.is(watched)
		w.post(&endpoint.Record{Reply: w.must, Do: func(_ time.Time, r *history.Recorder, b *wire.Batch) error { // the graver one must not hide the other
			_, heat := r.Change("heatLow", func(a *series.Alarm) { a.Severity = series.Critical }, b)
			_, valve := r.Change("valve", func(a *series.Alarm) { a.Severity = series.Major }, b)
			return errors.Join(heat, valve)
		}})
		c.becomes("failed begun told (alarm)")
		w.check(c.progress().Reason == "The severity of the alarm valve rose to MAJOR after the change.", c.progress().Reason)
	})
}

func TestCampaignFailsADeviceThatIgnoresExecute(t *testing.T) {
	suite.Integration(t)
	type terms struct{ silentAfter, failAfter, within time.Duration }
	for _, terms := range []terms{{30 * time.Minute, 24 * time.Hour, 65 * time.Minute}, {30 * time.Second, time.Minute, 3 * time.Minute}} {
		for how, answers := range map[string]bool{"answers": true, "never answers": false} {
			o := device.Options{Lifetime: 20, Firmware: fota.Options{Fault: fota.IgnoresExecute}}
			play(t, how+" within "+terms.within.String(), o, func(w *campaignWorld) {
				w.meddle = func(d *datagram) { d.lost = !answers && d.is(execute) }
				c := w.start(campaign.Firmware)
				c.terms.SilentAfter, c.terms.FailAfter = terms.silentAfter, terms.failAfter
				c.joinUpdate("2.0").becomes(unheard)
				took := c.becomes("failed begun told (not-installed)")
				w.check(took < terms.within, "it fails in time, not after "+took.String())
				w.check(!strings.Contains(c.story(), "silent"), "it is never silent:\n"+c.story())
				w.checkPermits(execute)
			})
		}
	}
	play(t, "and falls mute", device.Options{Lifetime: 60, Firmware: fota.Options{Fault: fota.IgnoresExecute}}, func(w *campaignWorld) {
		c := w.rollOut(grantAll)
		c.becomes(unheard)
		w.run(10 * time.Minute)
		w.darkUntil = w.now.Add(time.Hour)
		took := c.becomes("silent begun told unheard (silent)")
		w.check(took > 29*time.Minute && took <= 30*time.Minute, "its silence counts from its last message")
	})
}

// losePackage makes the device drop its package, and tells the server nothing.
func (w *world) losePackage() { w.device.Firmware().WriteURI("") }

func TestCampaignSendsALostPackageAgain(t *testing.T) {
	suite.Integration(t)
	for name, o := range map[string]device.Options{"push": {}, "sleeper": sleeper, "pull": {Firmware: fota.Options{Pull: byCoAP}}} {
		play(t, name+" while it waits", o, func(w *campaignWorld) {
			c := w.rollOut(refuseInstall)
			w.untilState("READY")
			w.run(10 * time.Minute)
			w.losePackage()
			c.answer = grantAll
			c.becomes(passed)
			w.check(w.count(execute) == 1, "it is told once")
			w.ends(installed)
		})
		play(t, name+" just before Execute", o, func(w *campaignWorld) {
			w.meddle = func(d *datagram) {
				if d.is(execute) && w.count(execute) == 1 {
					w.losePackage()
				}
			}
			w.rollOut(grantAll).becomes(passed)
			w.check(len(w.device.Firmware().Executed) == 1, "it installs once")
			w.checkPermits(execute)
		})
	}
	play(t, "each time", device.Options{}, func(w *campaignWorld) {
		w.meddle = func(d *datagram) {
			if d.is(execute) {
				w.losePackage()
			}
		}
		c := w.rollOut(grantAll)
		c.becomes("failed begun told (not-installed)")
		w.check(c.progress().Reason == "The device lost the package before it was installed. The server gave up after 4 attempts.", c.progress().Reason)
	})
	play(t, "not before the window opens", device.Options{}, func(w *campaignWorld) {
		c := w.rollOut(refuseInstall)
		w.untilState("READY")
		blocks := w.count("PUT 5/0/0")
		for range 6 {
			w.losePackage()
			w.device.PowerCut(w.now)
			w.run(time.Hour)
		}
		w.check(w.count("PUT 5/0/0") == blocks, "it gets no package that it would lose again")
		c.answer = grantAll
		c.becomes(passed)
	})
}

// Over HTTP the node has served all bytes long before a slow device has them.
func TestPullKeepsItsSlotUntilTheDeviceHasThePackage(t *testing.T) {
	play(t, "slow", device.Options{Firmware: fota.Options{Pull: []string{"http"}, NoPush: true}}, func(w *campaignWorld) {
		w.latency = time.Second
		c := w.rollOut(refuseInstall)
		w.untilPercent(1)
		w.post(&endpoint.DownloadProgress{Token: w.job().Token, Bytes: int64(len(w.image)), Reply: w.must})
		c.is("running begun transferring")
		w.check(c.progress().Cell == "7", "it counts in its cell")
		c.becomes("running begun")
		w.check(w.status().State == "READY", "the slot ends when the device shows state 2")
	})
}

func TestTransferCountsInTheCellThatItMovesTo(t *testing.T) {
	for name, o := range map[string]fota.Options{"push": {}, "pull": {Pull: []string{"coap"}, NoPush: true}} {
		play(t, name, device.Options{Firmware: o}, func(w *campaignWorld) {
			w.latency = time.Second
			c := w.rollOut(refuseInstall)
			w.untilPercent(10)
			w.check(c.progress().Cell == "7", "it counts in the cell of its permit")
			asked := len(c.asked)
			w.set(`"c8y_Mobile":{"mcc":262,"mnc":1,"cellId":8}`)
			w.check(c.progress().Cell == "262-01-8", "it counts in its new cell: "+c.progress().Cell)
			w.untilPercent(80)
			w.check(len(c.asked) == asked, "it goes on without another permit")
			c.becomes("running begun")
			w.check(c.progress().Cell == "", "it leaves no cell taken")
		})
	}
}

// The device erases its flash for longer than it counts as awake.
func TestSleeperKeepsItsSlotWhileABlockIsUnderWay(t *testing.T) {
	w := newCampaignWorld(t, device.Options{Queue: true, Awake: time.Hour, Firmware: fota.Options{EraseTime: 100 * time.Second}}, 1)
	c := w.rollOut(refuseInstall)
	c.becomes("running begun transferring")
	w.run(97 * time.Second)
	w.check(w.count("PUT 5/0/0") == 1, "the first block has no answer yet")
	c.is("running begun transferring")
	w.untilState("READY")
	w.check(c.story() == "asleep\nrunning begun transferring\nrunning begun\n", "it has held one slot:\n"+c.story())
}

func TestWaitingForAPermitIsCheap(t *testing.T) {
	for name, want := range map[string]struct {
		device  device.Options
		wait    time.Duration
		commits int // of a question, beyond those of a device outside campaigns
	}{"sleeper": {sleeper, 2 * time.Minute, 1}, "online": {device.Options{}, 30 * time.Second, 2}} {
		play(t, name, want.device, func(w *campaignWorld) {
			const span = 6 * time.Hour
			w.run(span)
			idle := w.commits
			c := w.rollOut(func(campaign.PermitRequest) *campaign.Permit {
				return &campaign.Permit{Wait: want.wait, Why: refusal.Why}
			})
			w.run(time.Hour)
			w.commits, c.asked = 0, nil
			w.run(span)
			each := float64(w.commits-idle) / float64(len(c.asked))
			w.t.Logf("%.2f commits for each of %d questions, %d reports", each, len(c.asked), len(c.reports()))
			w.check(each < float64(want.commits)+1 && len(c.reports()) == 1, "it writes little, and reports nothing")
		})
	}
	play(t, "a question is lost after a refusal", device.Options{}, func(w *campaignWorld) {
		c := w.rollOut(paused)
		w.run(time.Second)
		c.answer = func(campaign.PermitRequest) *campaign.Permit { c.answer = grantAll; return nil }
		took := c.becomes("running begun transferring")
		w.check(len(c.asked) == 3 && took < 3*refusal.Wait+time.Second, "it asks again after twice its last wait")
	})
}
