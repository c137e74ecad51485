package campaignsim

import (
	"strings"
	"testing"
	"time"

	"dormouse/bench/device/fota"
	"dormouse/internal/testkit/suite"
	"dormouse/node/service/campaigns/rollout"
)

// startOnFailingHardware starts a campaign for 30 devices, of which the 8 with hardware C fail. When the
// canary has lost one of three, it opens the next wave that has devices.
func startOnFailingHardware(w *world, members ...string) (r simulatedRollout, bad []*meter) {
	w.add(11, with(online, "A", fota.Options{}))
	w.add(11, with(online, "B", fota.Options{}))
	bad = w.add(8, with(online, "C", fota.Options{Fail: 8}))
	r = w.start(append(members, noWatch, oneAMinute, `"soak":"0s","waves":[{"percent":0.01},{"percent":50}]`)...)
	c := r.becomes(time.Hour, "RUNNING planned=27 succeeded=2 failed=1")
	w.expect(c.WaitsForPerson && c.NextWave == 1 && c.WaveToOpen() == 2, "wave 1 is empty, so wave 2 would open: %+v", c)
	r.next(2)
	return r, bad
}

func isPausedOrOver(c rollout.Campaign) bool {
	return c.State == rollout.Paused || c.State == rollout.Ended
}

func TestDefaultPlanPausesOnFailingHardware(t *testing.T) {
	suite.Integration(t)
	scenario(t, func(w *world) {
		r, bad := startOnFailingHardware(w)
		c := r.until(time.Hour, "a pause", isPausedOrOver)
		w.expect(c.Stop.Early && c.Pause != nil && c.Pause.Shared != nil && c.Pause.Shared.Filter == "hw:C", "it names the hardware: %s", c.Text)
		w.wereTold(2, bad...)

		r.resume() // the evidence so far is set aside, so it takes two more failures
		c = r.until(time.Hour, "a second pause", isPausedOrOver)
		w.expect(strings.Contains(c.Text, "2 of 2 devices that failed or went silent match the filter hw:C"), "it pauses again: %s", c.Text)
		w.wereTold(4, bad...)

		r.exclude(rollout.Exclusion{Filter: c.Pause.Shared.Filter})
		r.resume()
		r.becomes(time.Hour, "ENDED succeeded=22 failed=4 skipped=4")
	})
}

func TestTheEarlyStopCanBeTurnedOff(t *testing.T) {
	suite.Integration(t)
	scenario(t, func(w *world) {
		r, _ := startOnFailingHardware(w, `"stop":{"early":false}`)
		c := r.until(time.Hour, "a pause or the end", isPausedOrOver)
		w.expect(!c.Stop.Early && c.Counts.Failed > 4, "only the rule for single waves applies: %+v", c)
	})
}
