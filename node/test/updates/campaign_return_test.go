package updates

import (
	"strings"
	"testing"
	"time"

	"dormouse/actors/campaign"
	"dormouse/bench/device"
	"dormouse/bench/device/fota"
	"dormouse/codec/coap"
	"dormouse/internal/testkit/suite"
)

// registerEvery has the device send a Register at each wake-up, as Anjay does without DTLS.
func (w *world) registerEvery(gap time.Duration, times int) {
	for range times {
		w.run(gap)
		w.device.PowerCut(w.now)
	}
}

func TestRegistersOfASleeper(t *testing.T) {
	suite.Integration(t)
	const loops = "failed begun told (boot-loop)"
	for name, c := range map[string]struct {
		lifetime      int64
		before, after time.Duration // between Registers; before is 0 for a new device
		want          string
	}{
		"by its lifetime":        {200, 0, 95 * time.Second, watched},
		"by a short lifetime":    {30, 0, 12 * time.Second, watched},
		"by its rhythm":          {86400, 2 * time.Minute, 2 * time.Minute, watched},
		"a fast loop":            {200, 95 * time.Second, 20 * time.Second, loops},
		"a loop with a rhythm":   {86400, time.Hour, 2 * time.Minute, loops},
		"a loop of a new device": {86400, 0, 2 * time.Minute, loops},
	} {
		for _, inProbation := range []bool{true, false} {
			play(t, name, device.Options{Queue: true, Lifetime: c.lifetime}, func(w *campaignWorld) {
				if !inProbation {
					w.env.Config.FirmwareProbation = 0
				}
				if c.before > 0 {
					w.registerEvery(c.before, 6)
				}
				r := w.rollOut(grantAll)
				r.becomes(watched)
				w.registerEvery(c.after, 8)
				r.is(c.want)
				if c.want == watched {
					w.ends(installed)
				} else if inProbation {
					w.ends("FAILED: The device installed the package, but keeps restarting")
				}
			})
		}
	}
	play(t, "after a command", sleeper, func(w *campaignWorld) {
		c := w.start(campaign.Command).join("write /1/0/3 60")
		c.becomes(watched)
		w.registerEvery(time.Minute, 8)
		c.is(watched)
	})
}

func TestCampaignKnowsADeviceThatIsStuck(t *testing.T) {
	suite.Integration(t)
	const stuck = "failed begun told unheard (stuck)"
	hangs := device.Options{Lifetime: 30, Firmware: fota.Options{Fault: fota.Hangs}}
	play(t, "in state 3", hangs, func(w *campaignWorld) {
		c := w.rollOut(grantAll)
		c.becomes(unheard)
		w.check(c.becomes(stuck).Round(time.Minute) == 30*time.Minute, "it has as long as a silent device")
		w.check(!strings.Contains(c.story(), "silent"), "it is never silent:\n"+c.story())
		c.dismiss(stopped)
		w.device.Firmware().State, w.device.Firmware().Result = 2, 8
		c.becomes("failed begun told (result-8)")
	})
	play(t, "and finishes", hangs, func(w *campaignWorld) {
		c := w.rollOut(grantAll)
		c.becomes(stuck)
		w.device.PowerCut(w.now)
		c.becomes(passed)
	})
	play(t, "and falls mute", hangs, func(w *campaignWorld) {
		c := w.rollOut(grantAll)
		c.becomes(unheard)
		w.run(time.Minute)
		w.darkUntil = w.now.Add(time.Hour)
		c.becomes("silent begun told unheard (silent)")
	})
	play(t, "and refuses reads", hangs, func(w *campaignWorld) {
		c := w.rollOut(grantAll)
		c.becomes(unheard)
		w.meddle = func(d *datagram) {
			if !d.down && d.Code == coap.Content {
				d.Code = coap.InternalServerError
			}
		}
		c.becomes(stuck)
	})
}

func TestFailureWithANewVersion(t *testing.T) {
	const failed = "The device reports that the installation failed (result 8). However, the device's version has changed from 1.0.0 to 2.0."
	for when, want := range map[string]string{unheard: failed, watched: "The device first reported success, but later reported a failure. " + failed} {
		play(t, when, device.Options{}, func(w *campaignWorld) {
			c := w.rollOut(grantAll)
			c.becomes(when)
			w.until("it boots", func() bool { return w.device.Firmware().Version == "2.0" })
			w.device.Firmware().Result = 8
			c.becomes("failed begun told (result-8)")
			w.check(c.progress().Reason == want, c.progress().Reason)
		})
	}
}

func TestSecretImageIsNotPushed(t *testing.T) {
	w := with(t, fota.Options{Pull: fota.Schemes, Fail: 9})
	w.set(`"fwUpdateSupportedDeviceProtocol":"HTTPS","fwUpdateDeliveryMethod":"PULL"`)
	w.update("2.0", 2000)
	w.ends("FAILED: The device does not support the download protocol")
	w.expect(w.count("PUT 5/0/0") == 0 && w.status().Attempt == 1, "no other delivery is tried")
}

func TestAdviceNamesTheCertificate(t *testing.T) {
	w := with(t, fota.Options{Pull: []string{"https"}, NoPush: true, Fail: 4})
	w.update("2.0", 2000)
	w.ends("FAILED: The connection was lost")
	w.expect(strings.Contains(w.status().Advice, "certificate"), "the advice names it")
}
