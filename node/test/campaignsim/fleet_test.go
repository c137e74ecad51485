package campaignsim

import (
	"fmt"
	"os"
	"slices"
	"strconv"
	"testing"
	"time"

	"dormouse/bench/device"
	"dormouse/bench/device/fota"
	"dormouse/internal/testkit/suite"
	"dormouse/node/service/campaigns/rollout"
)

// seeded plays a test with CAMPAIGN_SEEDS seeds, from CAMPAIGN_SEED on. Both are 1 by default.
func seeded(t *testing.T, play func(w *world)) {
	t.Parallel()
	setting := func(name string, otherwise uint64) uint64 {
		if n, err := strconv.ParseUint(os.Getenv(name), 10, 32); err == nil {
			return n
		}
		return otherwise
	}
	first, seeds := setting("CAMPAIGN_SEED", 1), setting("CAMPAIGN_SEEDS", 1)
	for seed := first; seed < first+seeds; seed++ {
		t.Run(fmt.Sprint("seed ", seed), func(t *testing.T) { simulate(t, seed, play) })
	}
}

func sized[T any](short, long T) T {
	if testing.Short() {
		return short
	}
	return long
}

// slowest is the kind of sleeper that a test can afford.
func slowest() device.Options { return sized(hourly, daily) }

func isPaused(c rollout.Campaign) bool { return c.State == rollout.Paused }

func isEnded(c rollout.Campaign) bool { return c.State == rollout.Ended }

// The bad devices may come first by chance. So the test resumes, and leaves the share of such runs to
// the statistical test of node/service/campaigns/rollout.
func TestGoodReleaseReachesAllSleepers(t *testing.T) {
	suite.Integration(t)
	seeded(t, func(w *world) {
		n := sized(50, 300)
		bad, good := w.switchOn(n/50, with(slowest(), "A", fota.Options{Fail: 8})), w.switchOn(n/3, hourly)
		good = append(good, w.add(n-len(bad)-len(good), slowest())...)
		r := w.start(`"canary":{"devices":10,"gate":"auto"},"waves":[{"percent":30},{"percent":100}],"soak":"2h"`)
		for {
			c := r.until(10*day, "its end", func(c rollout.Campaign) bool {
				w.expect(c.Counts.Total == int64(n), "it has all devices: %+v", c.Counts)
				return isEnded(c) || isPaused(c)
			})
			if isEnded(c) {
				break
			}
			namesBadHardware := c.Pause.Shared != nil && c.Pause.Shared.Filter == "hw:A"
			w.expect((c.Counts.Failed >= 4 || namesBadHardware) && c.Counts.Silent == 0, "it pauses only by its rule: %s", c.Text)
			r.resume()
		}
		c := r.is(fmt.Sprintf("ENDED succeeded=%d failed=%d", len(good), len(bad)))
		w.expect(c.Outcome == rollout.Completed && w.running("2.0", good...) == len(good), "the good devices run it")
		w.wereTold(n, slices.Concat(good, bad)...)
		for i, wave := range c.Progress[1:] {
			w.expect(wave.Opened.Sub(c.Progress[i].Opened) >= 2*time.Hour, "wave %d has soaked: %+v", i, c.Progress)
		}
	})
}

func TestBadReleasePauses(t *testing.T) {
	suite.Integration(t)
	t.Parallel()
	for release, f := range map[string]fota.Options{"fails": {Fail: 8}, "mutes": {Fault: fota.Mute}} {
		for _, plan := range []struct {
			name, members string
			kind          device.Options
			devices, most int // that there are, and that may be told to install
		}{
			{"defaults", `"note":""`, slowest(), sized(12, 300), 3},
			{"canary of 50", `"canary":{"devices":50,"gate":"auto"},"limits":{"unheard":5},"silentAfter":"5m"`, hourly, sized(55, 200), 5},
			{"no canary", oneWave + `,"limits":{"unheard":20},"silentAfter":"10m"`, slowest(), sized(24, 300), 20},
			{"all at once", oneWave + `,"limits":{"unheard":7,"startsPerMinute":6000},"silentAfter":"1m"`, online, sized(12, 60), 7},
		} {
			t.Run(release+", "+plan.name, func(t *testing.T) {
				seeded(t, func(w *world) {
					meters := w.add(plan.devices, with(plan.kind, "A", f))
					r := w.start(plan.members)
					c := r.until(2*day, "a pause", isPaused)
					w.pass(spreadOf(0, plan.kind) + 2*time.Duration(c.SilentAfter)) // each has woken since
					told := w.told(meters...)
					w.expect(len(told) >= 3 && len(told) <= plan.most, "3 to %d were told to install: %d", plan.most, len(told))
					w.expect(told[len(told)-1].Sub(c.Pause.Time) <= 10*time.Second, "the pause at %s holds: %v", c.Pause.Time, told)
					n := r.get().Counts
					w.expect(n.Failed+n.Silent == int64(len(told)) && n.Succeeded == 0, "the %d count as bad: %+v", len(told), n)
					r.hasAlarms("MAJOR ACTIVE")
				})
			})
		}
	}
}

// crowd is devices that all want to begin at once. Some pull, and the others take 10 s for a push.
func (w *world) crowd(n int) []*meter {
	push := device.Options{Cells: 2, Lifetime: 300, Queue: true, Firmware: fota.Options{EraseTime: 10 * time.Second, InstallTime: 40 * time.Second}}
	pull := device.Options{Cells: 2, Firmware: fota.Options{Pull: []string{"https"}, NoPush: true, InstallTime: 40 * time.Second}}
	return append(w.add(n/2, push), w.add(n/2, pull)...)
}

const tightLimits = `"limits":{"startsPerMinute":24,"running":5,"perCell":3,"unheard":10}`

func TestLimitsAreReachedAndKept(t *testing.T) {
	suite.Integration(t)
	t.Parallel()
	const loose = `"startsPerMinute":6000,"perCell":0,`
	for limit, peak := range map[string]func(peaks) int{
		`"startsPerMinute":2`: func(p peaks) int { return p.startsPerMinute },
		`"running":2`:         func(p peaks) int { return p.running },
		`"unheard":2`:         func(p peaks) int { return p.unheard },
		`"perCell":2`:         func(p peaks) int { return p.perCell },
	} {
		t.Run(limit, func(t *testing.T) {
			seeded(t, func(w *world) {
				meters := w.crowd(8)
				r := w.draft(oneWave, noWatch, `"limits":{`+loose+`"running":500}`)
				r.set(`"limits":{` + limit + `}`)
				r.must(w.campaigns().Start(w.Context(), ann, r.id))
				r.becomes(2*time.Hour, "ENDED succeeded=8")
				w.wereTold(8, meters...)
				w.expect(peak(w.seenPeaks()) == 2, "the limit is reached, and no more: %+v", w.seenPeaks())
			})
		})
	}
}

// A lost turn may put off a transfer whose permit is used. So starts may bunch, and are not judged here.
func TestFaultsRepeatNothing(t *testing.T) {
	suite.Integration(t)
	seeded(t, func(w *world) {
		n := sized(30, 100)
		meters := w.crowd(n)
		r := w.start(`"canary":{"devices":5,"gate":"auto"},"waves":[{"percent":50},{"percent":100}],"soak":"1m","watch":"5m"`, tightLimits)
		opened := map[int]time.Time{}
		for began := time.Now(); ; {
			var victim int
			var calm, outage time.Duration
			w.locked(func() {
				w.faults, victim = 0.02, w.random.IntN(2)
				calm, outage = time.Duration(w.random.IntN(180_000))*time.Millisecond, time.Duration(1+w.random.IntN(5000))*time.Millisecond
			})
			w.pass(calm)
			w.restart(victim, outage)
			c := r.get()
			for _, wave := range c.Progress {
				w.expect(opened[wave.Wave].IsZero() || opened[wave.Wave].Equal(wave.Opened), "wave %d opens once", wave.Wave)
				opened[wave.Wave] = wave.Opened
			}
			if c.State != rollout.Running || time.Since(began) > 12*time.Hour {
				break
			}
		}
		w.locked(func() { w.faults = 0 })
		r.is(fmt.Sprint("ENDED succeeded=", n))
		w.wereTold(n, meters...)
		w.expect(w.running("2.0", meters...) == n && len(r.operations()) == n, "each has one operation, and runs it")
		p := w.seenPeaks()
		w.expect(p.running <= 5 && p.perCell <= 3 && p.unheard <= 10, "no limit is exceeded: %+v", p)
	})
}
