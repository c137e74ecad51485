package campaignsim

import (
	"errors"
	"fmt"
	"slices"
	"strings"
	"sync"
	"testing"
	"time"

	"dormouse/actors/campaign"
	"dormouse/bench/device"
	"dormouse/bench/device/fota"
	"dormouse/internal/testkit/suite"
	"dormouse/node/api"
	"dormouse/node/service/campaigns/rollout"
)

// What a person does to a campaign, and what its plan says of waves and time.

const oneAMinute = `"limits":{"startsPerMinute":1}`

var failing = with(online, "B", fota.Options{Fail: 8})

func TestPauseHoldsWithinTenSeconds(t *testing.T) {
	suite.Integration(t)
	scenario(t, func(w *world) {
		meters := append(w.add(3, hourly), w.add(10, online)...)
		r := w.start(oneWave, noWatch, `"limits":{"startsPerMinute":12}`)
		w.pass(15 * time.Second)
		r.must(w.campaigns().Pause(w.Context(), ann, r.id, "The hotline rings."))
		paused := time.Now()
		r.pause() // it leaves the first as it is
		w.pass(time.Hour)
		told := w.told(meters...)
		w.expect(len(told) > 0 && len(told) < 10 && told[len(told)-1].Sub(paused) <= 10*time.Second, "the pause at %s holds: %v", paused, told)
		c := r.is(fmt.Sprintf("PAUSED open=%d succeeded=%d", 13-len(told), len(told)))
		w.expect(c.Text == "Paused by management/ann. The hotline rings.", "it says who and why: %s", c.Text)
		r.hasAlarms("WARNING ACTIVE")
		r.resume()
		r.hasAlarms("WARNING CLEARED")
		r.becomes(2*time.Hour, "ENDED succeeded=13")
		w.wereTold(13, meters...)
	})
}

func TestPauseEndsTheRepetitionsOfALostRequest(t *testing.T) {
	suite.Integration(t)
	for _, row := range []struct {
		name, change, end string
		told              int
	}{
		{"firmware", firmwareOf("2.0"), "ENDED succeeded=2", 2},
		{"command", commandOf("execute " + resetPath), "ENDED succeeded=1 failed=1", 1}, // nobody knows that it has not run
	} {
		t.Run(row.name, func(t *testing.T) {
			scenario(t, func(w *world) {
				meters := append(w.add(1, hourly), w.add(1, online)...)
				w.pass(5 * time.Minute) // the first one sleeps
				w.locked(func() { w.loseExecute = true })
				r := w.start(oneWave, noWatch, tolerant, row.change)
				w.pass(15 * time.Second)
				w.expect(slices.ContainsFunc(r.devices(rollout.DeviceFilter{}), func(d rollout.Device) bool { return d.Unheard }), "a request is out")
				r.pause()
				w.pass(10 * time.Second)
				w.locked(func() { w.loseExecute = false })
				w.pass(time.Hour)
				w.wereTold(0, meters...)
				r.resume()
				r.becomes(3*time.Hour, row.end)
				w.wereTold(row.told, meters...)
			})
		})
	}
}

func TestResumeSetsTheBadDevicesAside(t *testing.T) {
	scenario(t, func(w *world) {
		w.add(6, failing)
		r := w.start(oneWave, oneAMinute, `"stop":{"least":2,"percent":0}`)
		c := r.becomes(time.Hour, "PAUSED open=4 failed=2")
		text := r.hasAlarms("MAJOR ACTIVE")[0].Text
		w.expect(c.Pause.Kind == rollout.ByStopRule && strings.Contains(text, "the installation failed: 2 devices"), "the alarm names the cause: %s", text)
		r.resume()
		for _, d := range r.devices(rollout.DeviceFilter{Cause: "result-8"}) {
			w.expect(d.SetAside, "%+v is set aside", d)
		}
		text = r.becomes(time.Hour, "PAUSED open=2 failed=4").Pause.Reason
		w.expect(strings.Contains(text, "2 of the 2 devices") && strings.Contains(text, "include devices that the stop rule now ignores"), "it says why its numbers differ: %s", text)
		r.hasAlarms("MAJOR ACTIVE, MAJOR CLEARED")
		r.stop()
		r.becomes(5*time.Second, "ENDED failed=4 cancelled=2")
		r.hasAlarms("MAJOR CLEARED, MAJOR CLEARED")
	})
}

func TestGoingOnWithoutTheHardwareThatFails(t *testing.T) {
	scenario(t, func(w *world) {
		good, bad := w.add(8, with(online, "A", fota.Options{})), w.add(7, with(online, "B", fota.Options{Fail: 8, InstallTime: time.Minute}))
		r := w.start(noWatch, `"canary":{"devices":6},"waves":[{"percent":100}],"soak":"0s","stop":{"least":3,"percent":0}`)
		shared := r.becomes(time.Hour, "PAUSED planned=9 succeeded=3 failed=3").Causes[0].Shared
		w.expect(shared != nil && shared.Filter == "hw:B", "they share the model: %+v", shared)
		r.exclude(rollout.Exclusion{Filter: shared.Filter})
		r.is("PAUSED planned=5 succeeded=3 failed=3 skipped=4")
		r.resume()
		w.expect(r.get().WaitsForPerson, "the gate waits")
		r.next(1)
		r.becomes(time.Hour, "ENDED succeeded=8 failed=3 skipped=4")
		r.hasCauses("result-8=3 excluded=4")
		w.wereTold(8, good...)
		w.wereTold(3, bad...)
	})
}

func TestExcludeByID(t *testing.T) {
	scenario(t, func(w *world) {
		first, later := w.add(3, with(hourly, "A", fota.Options{})), w.add(3, online)
		r := w.start(noWatch, `"canary":{"devices":0},"waves":[{"filter":"hw:A"},{"percent":100}]`, targetsOf(slices.Concat(first, later[:2])))
		r.becomes(5*time.Second, "RUNNING planned=2 open=3")
		_, err := w.campaigns().Exclude(w.Context(), ann, r.id, rollout.Exclusion{Devices: idsOf(later)})
		w.expect(errors.Is(err, api.ErrUnprocessable), "a stranger is refused: %v", err)
		out := []*meter{first[2], later[0]}
		r.exclude(rollout.Exclusion{Devices: idsOf(out)})
		r.becomes(time.Second, "RUNNING planned=1 open=2 skipped=2")
		r.next(2)
		r.becomes(2*time.Hour, "ENDED succeeded=3 skipped=2")
		w.wereTold(0, out...)
	})
}

func TestStopAndEndCancelThoseThatWereNotTold(t *testing.T) {
	for outcome, stop := range map[rollout.Outcome]func(simulatedRollout){
		rollout.Stopped: simulatedRollout.stop,
		rollout.OutOfTime: func(r simulatedRollout) {
			r.set(fmt.Sprintf(`"end":%q`, time.Now().Add(2*time.Second).Format(time.RFC3339)))
		},
	} {
		t.Run(string(outcome), func(t *testing.T) {
			scenario(t, func(w *world) {
				meters := w.add(6, with(online, "A", fota.Options{InstallTime: 5 * time.Minute}))
				r := w.start(noWatch, `"canary":{"devices":4},"limits":{"unheard":2}`)
				w.pass(time.Minute)
				w.wereTold(2, meters...)
				stop(r)
				r.becomes(5*time.Second, "STOPPING open=2 cancelled=4")
				c := r.becomes(time.Hour, "ENDED succeeded=2 cancelled=4")
				w.pass(time.Hour)
				w.wereTold(2, meters...)
				w.expect(c.Outcome == outcome, "the outcome is %s: %s", outcome, c.Outcome)
				for _, op := range r.operations() {
					w.expect(op.Status == "SUCCESSFUL" || op.Status == "FAILED", "%+v has ended", op)
				}
			})
		})
	}
}

func TestGates(t *testing.T) {
	suite.Integration(t)
	scenario(t, func(w *world) {
		a, b, c := w.add(4, with(online, "A", fota.Options{})), w.add(4, with(online, "B", fota.Options{})), w.add(4, with(online, "C", fota.Options{}))
		r := w.start(`"canary":{"devices":3},"waves":[{"filter":"hw:A"},{"filter":"hw:B","gate":"manual"},{"percent":100}],"watch":"20m","soak":"1h"`)
		r.becomes(time.Minute, "RUNNING planned=9 succeeded=3 watched=3")
		w.pass(30 * time.Minute)
		v := r.is("RUNNING planned=9 succeeded=3")
		w.expect(!v.WaitsForPerson && strings.Contains(v.Text, "soak time lasts") && !v.Progress[0].SoakUntil.IsZero(), "the canary soaks: %s", v.Text)
		w.pass(2 * time.Hour)
		w.expect(r.is("RUNNING planned=9 succeeded=3").WaitsForPerson, "its gate waits for a person")

		_, err := w.campaigns().Next(w.Context(), ann, r.id, 2)
		w.expect(errors.Is(err, api.ErrConflict), "only the next wave opens: %v", err)
		r.next(1)
		w.pass(3 * time.Hour)
		v = r.is("RUNNING planned=3 succeeded=9")
		soaked := v.Progress[2].Opened.Sub(v.Progress[1].Opened)
		w.expect(v.WaitsForPerson && v.NextWave == 3 && soaked >= time.Hour && soaked < time.Hour+time.Second, "wave 2 opened by itself: %+v", v.Progress)
		w.wereTold(8, slices.Concat(a, b)...)
		w.wereTold(1, c...)
		r.next(3)
		r.becomes(time.Hour, "ENDED succeeded=12")
	})
}

func TestPeopleAndTheGateOpenOneWave(t *testing.T) {
	scenario(t, func(w *world) {
		w.add(4, with(online, "A", fota.Options{}))
		w.add(4, with(online, "B", fota.Options{}))
		r := w.start(noWatch, `"canary":{"devices":2,"gate":"auto"},"waves":[{"filter":"hw:A"},{"percent":100}],"soak":"1h"`)
		opened := r.becomes(time.Minute, "RUNNING planned=6 succeeded=2").Progress[0].Opened
		var people sync.WaitGroup
		var answers [3]error
		for i := range answers {
			people.Go(func() {
				<-time.After(time.Until(opened.Add(time.Hour)))
				_, answers[i] = w.campaigns().Next(w.Context(), ann, r.id, 1)
			})
		}
		people.Wait()
		refused := slices.DeleteFunc(answers[:], func(err error) bool { return !errors.Is(err, api.ErrConflict) })
		w.pass(10 * time.Minute)
		w.expect(r.is("RUNNING planned=3 succeeded=5").NextWave == 2 && len(refused) >= 2, "one opens it: %v", refused)
	})
}

func TestScheduledStart(t *testing.T) {
	scenario(t, func(w *world) {
		meters := w.add(2, online)
		start := time.Now().Add(time.Hour).Truncate(time.Second)
		r := w.start(oneWave, noWatch, fmt.Sprintf(`"start":%q`, start.Format(time.RFC3339)))
		meters = append(meters, w.add(1, online)...) // the devices are looked up at the start
		r.is("SCHEDULED")
		w.pass(2 * time.Hour)
		c, told := r.is("ENDED succeeded=3"), w.told(meters...)
		w.expect(c.Started.Equal(start) && told[0].After(start) && told[2].Sub(start) < time.Minute, "it starts at %s: %s, %v", start, c.Started, told)
	})
}

func TestWindowIsInTheZoneOfTheDevice(t *testing.T) {
	suite.Integration(t)
	scenario(t, func(w *world) {
		opensAt := map[string]int{"Asia/Tokyo": 14, "+07:00": 16} // in UTC
		meters := map[string][]*meter{}
		for zone := range opensAt {
			sleeper, listener := hourly, online
			sleeper.Zone, listener.Zone = zone, zone
			meters[zone] = append(w.switchOn(1, sleeper), w.add(1, listener)...)
			w.pass(time.Minute)
		}
		r := w.start(oneWave, noWatch, `"window":{"from":"23:00","to":"01:00","zone":"Europe/Berlin"}`)
		w.pass(90 * time.Minute)
		for _, d := range r.devices(rollout.DeviceFilter{}) {
			w.expect(d.State == "asleep" || strings.Contains(d.Waiting, "maintenance window to open"), "%+v says why it waits", d)
		}
		r.becomes(7*time.Hour, "ENDED succeeded=4")
		for zone, hour := range opensAt {
			for _, at := range w.told(meters[zone]...) {
				w.expect(at.UTC().Hour() == hour || at.UTC().Hour() == hour+1, "a device in %s installs in its night: %s", zone, at.UTC())
			}
		}
	})
}

func TestRetries(t *testing.T) {
	scenario(t, func(w *world) {
		pull := fota.Options{Pull: []string{"https"}, NoPush: true, Fail: 4}
		once, thrice := pull, pull
		const tries = 4 // of each operation
		once.Times, thrice.Times = tries, 3*tries
		w.add(1, online)
		w.add(1, with(online, "A", once))
		stubborn := w.add(1, with(online, "A", thrice))
		r := w.start(oneWave, noWatch, `"retryAfter":["1h","3h"]`)
		r.becomes(time.Hour, "RUNNING planned=2 succeeded=1")
		r.hasCauses("result-4=2")
		_, err := w.campaigns().Retry(w.Context(), ann, r.id, noKey)
		w.expect(errors.Is(err, api.ErrConflict), "none has failed yet: %v", err)
		w.pass(3 * time.Hour)
		r.is("RUNNING planned=1 succeeded=2")
		r.becomes(3*time.Hour, "ENDED succeeded=2 failed=1")
		failed := r.devices(rollout.DeviceFilter{States: []campaign.State{campaign.Failed}})
		w.expect(failed[0].Attempt == 3 && len(r.operations()) == 6, "each attempt has an operation: %+v", failed)

		again := simulatedRollout{w, r.must(w.campaigns().Retry(w.Context(), ann, r.id, noKey)).ID}
		w.expect(errors.Is(w.campaigns().Remove(w.Context(), r.id), api.ErrConflict), "the draft needs its parent")
		again.must(w.campaigns().Start(w.Context(), ann, again.id))
		again.becomes(time.Hour, "ENDED succeeded=1")
		w.expect(w.running("2.0", stubborn...) == 1, "the fourth attempt succeeds")

		twice := simulatedRollout{w, r.must(w.campaigns().Retry(w.Context(), ann, r.id, noKey)).ID}
		twice.must(w.campaigns().Start(w.Context(), ann, twice.id))
		twice.becomes(time.Hour, "ENDED skipped=1")
		w.ok(w.campaigns().Remove(w.Context(), again.id))

		w.start(oneWave, noWatch).becomes(time.Hour, "ENDED succeeded=3 already=3")
		late := simulatedRollout{w, r.must(w.campaigns().Retry(w.Context(), ann, r.id, noKey)).ID}
		late.must(w.campaigns().Start(w.Context(), ann, late.id))
		late.becomes(time.Hour, "ENDED skipped=1")
	})
}

// Each retry is of the first campaign or of an earlier retry. Two of them start at the same time.
func TestRetriesOfOneOriginChangeADeviceOnce(t *testing.T) {
	scenario(t, func(w *world) {
		meters := w.add(1, with(online, "A", fota.Options{Fail: 8, Times: 2}))
		retry := func(of simulatedRollout) simulatedRollout {
			return simulatedRollout{w, of.must(w.campaigns().Retry(w.Context(), ann, of.id, noKey)).ID}
		}
		start := func(r simulatedRollout) simulatedRollout {
			r.must(w.campaigns().Start(w.Context(), ann, r.id))
			return r
		}
		first := w.start(oneWave, noWatch, tolerant)
		hasFailed := func(c rollout.Campaign) bool { return c.Counts.Failed == 1 }
		first.until(time.Hour, "it has failed", hasFailed)
		second := start(retry(first))
		second.until(time.Hour, "it has failed again", hasFailed)

		later := fmt.Sprintf(`"start":%q`, time.Now().Add(time.Hour).Format(time.RFC3339))
		third, fourth := retry(second), retry(first)
		for _, r := range []simulatedRollout{third, fourth} {
			r.set(later)
			start(r)
		}
		w.pass(2 * time.Hour)
		third.is("ENDED succeeded=1")
		fourth.is("ENDED skipped=1")
		start(retry(first)).becomes(time.Hour, "ENDED skipped=1")
		w.expect(w.running("2.0", meters...) == 1, "the third attempt succeeds")
	})
}

func TestRetrySkipsASilentDeviceThatHasTheCommand(t *testing.T) {
	scenario(t, func(w *world) {
		meters := w.add(1, device.Options{Lifetime: 300})
		w.locked(func() { meters[0].dies = true })
		first := w.start(commandOf("execute "+resetPath), oneWave, tolerant, `"watch":"1m","silentAfter":"1m","failAfter":"2m"`)
		first.until(time.Hour, "it has failed", func(c rollout.Campaign) bool { return c.Counts.Failed == 1 })
		second := simulatedRollout{w, first.must(w.campaigns().Retry(w.Context(), ann, first.id, noKey)).ID}
		second.must(w.campaigns().Start(w.Context(), ann, second.id))
		second.becomes(time.Minute, "ENDED skipped=1")
		w.cut(false, meters...)
		first.until(time.Hour, "it is back", func(c rollout.Campaign) bool { return c.Counts.Succeeded == 1 })
		w.wereTold(1, meters...)
	})
}
