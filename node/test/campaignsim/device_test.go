package campaignsim

import (
	"slices"
	"strings"
	"testing"
	"time"

	"dormouse/actors/campaign"
	"dormouse/bench/device"
	"dormouse/bench/device/fota"
	"dormouse/codec/platform"
	"dormouse/codec/series"
	"dormouse/internal/testkit/suite"
	"dormouse/node/api"
	"dormouse/node/service/campaigns/rollout"
)

// What happens to the devices of a campaign.

func TestDynamicTargets(t *testing.T) {
	scenario(t, func(w *world) {
		meters := w.add(4, online)
		r := w.start(noWatch, `"targets":{"filter":"fw:<2.0 type:c8y_lwm2m","dynamic":true},"canary":{"devices":1},"waves":[{"percent":100}],"soak":"0s"`)
		r.becomes(time.Minute, "RUNNING planned=3 succeeded=1")
		leaver := meters[slices.IndexFunc(meters, func(m *meter) bool { return len(w.told(m)) == 0 })]
		w.setType(leaver, "spare")
		w.add(2, online)
		w.expect(r.becomes(11*time.Minute, "RUNNING planned=4 succeeded=1 removed=1").Progress[0].Counts.Total == 1, "nobody joins the canary")
		r.next(1)
		r.becomes(time.Minute, "RUNNING succeeded=5 removed=1")

		w.setType(leaver, "c8y_lwm2m") // nobody joins twice
		w.add(1, online)
		w.pass(30 * time.Minute)
		r.is("RUNNING succeeded=6 removed=1")
		r.hasCauses("left=1")
		w.wereTold(0, leaver)
	})
}

func (w *world) setType(m *meter, name string) {
	change, err := platform.ParseObjectChange([]byte(`{"type":"` + name + `"}`))
	w.ok(err)
	_, err = w.api().fleet.UpdateObject(w.Context(), m.id.Object(), change)
	w.ok(err)
}

func TestTheWatch(t *testing.T) {
	scenario(t, func(w *world) {
		w.switchOn(1, with(hourly, "A", fota.Options{Fault: fota.RollsBack, FaultAfter: 30 * time.Minute}))
		w.add(1, with(online, "A", fota.Options{Fault: fota.RollsBack, FaultAfter: 30 * time.Minute}))
		w.add(1, with(online, "A", fota.Options{Fault: fota.MuteLater, FaultAfter: 30 * time.Minute}))
		well := w.add(2, online)
		r := w.start(oneWave, tolerant, `"failAfter":"3h"`)
		r.becomes(time.Minute, "RUNNING succeeded=5 watched=5")
		for i, severity := range []series.Severity{series.Major, series.Minor} {
			a := platform.Alarm{Source: well[i].id.Object(), Type: "overheated", Text: "hot", Severity: severity, Status: series.Active, Time: time.Now()}
			_, err := w.api().telemetry.CreateAlarm(w.Context(), a)
			w.ok(err)
		}
		w.pass(2 * time.Hour)
		r.is("RUNNING silent=1 succeeded=1 failed=3")
		r.hasCauses("rollback=2 alarm=1 silent=1")
		r.becomes(3*time.Hour, "ENDED succeeded=1 failed=4")
	})
}

func TestSilentDeviceReturnsAfterTheEnd(t *testing.T) {
	scenario(t, func(w *world) {
		w.add(1, with(online, "A", fota.Options{Fault: fota.Mute, MuteFor: 4 * time.Hour}))
		w.add(1, online)
		r := w.start(oneWave, noWatch, `"failAfter":"2h"`)
		w.pass(time.Hour)
		r.is("RUNNING silent=1 succeeded=1")
		r.becomes(2*time.Hour, "ENDED succeeded=1 failed=1")
		w.pass(3 * time.Hour)
		list, err := w.campaigns().List(w.Context(), nil, all)
		w.expect(summary(r.must(list.Items[0], err)) == "ENDED succeeded=2", "the list is corrected: %+v", list.Items[0].Counts)
		r.hasCauses("")
	})
}

func TestDeletedAndMovedDevices(t *testing.T) {
	scenario(t, func(w *world) {
		installing := w.add(4, with(online, "A", fota.Options{InstallTime: 10 * time.Minute}))
		planned := w.add(3, online)
		r := w.start(noWatch, `"canary":{"devices":0},"waves":[{"filter":"hw:A"},{"percent":100}],"soak":"0s","limits":{"unheard":2}`)
		w.pass(time.Minute)
		r.is("RUNNING planned=3 open=4")
		told := slices.DeleteFunc(slices.Clone(installing), func(m *meter) bool { return len(w.told(m)) == 0 })
		for _, pair := range [][]*meter{told, planned} {
			w.cut(true, pair[0])
			w.ok(w.api().fleet.DeleteObject(w.Context(), pair[0].id.Object(), api.Cascade{}))
			w.ok(w.api().fleet.MoveDevice(w.Context(), pair[1].id.Object(), "other"))
		}
		r.becomes(time.Second, "RUNNING planned=1 open=2 removed=4")
		w.pass(time.Minute)
		w.wereTold(4, installing...) // the places are free
		r.becomes(time.Hour, "ENDED succeeded=3 removed=4")
		r.hasCauses("deleted=2 moved=2")
		w.wereTold(0, planned[:2]...)
	})
}

func TestNewerCampaignAndSingleUpdateTakeDevices(t *testing.T) {
	scenario(t, func(w *world) {
		begun := w.add(1, with(online, "A", fota.Options{InstallTime: 10 * time.Minute}))
		waiting, planned := w.switchOn(2, with(hourly, "A", fota.Options{})), w.add(3, hourly)
		w.pass(5 * time.Minute) // all sleep
		older := w.start(noWatch, `"canary":{"devices":0},"waves":[{"filter":"hw:A"},{"percent":100}]`)
		w.pass(time.Minute)
		older.is("RUNNING planned=3 open=3")

		taken, single := []*meter{begun[0], waiting[0], planned[0]}, []*meter{waiting[1], planned[1]}
		newer := w.start(oneWave, noWatch, firmwareOf("3.0"), targetsOf(taken))
		for _, m := range single {
			n := platform.NewOperation{Device: m.id.Object(), Text: "fwupdate meter;4.0;" + repository + "4.0"}
			_, err := w.api().fleet.CreateOperation(w.Context(), n, noKey)
			w.ok(err)
		}
		newer.becomes(2*time.Hour, "ENDED succeeded=3")
		older.next(2)
		older.becomes(2*time.Hour, "ENDED succeeded=2 skipped=4")
		older.hasCauses("taken=4")
		w.pass(time.Hour)
		w.expect(w.running("3.0", taken...) == 3 && w.running("4.0", single...) == 2 && w.running("2.0", planned[2]) == 1, "each runs the newest")
		w.wereTold(5, slices.Concat(waiting, planned)...)
	})
}

func TestPerCellHoldsOverTwoCampaigns(t *testing.T) {
	scenario(t, func(w *world) {
		o := with(online, "A", fota.Options{EraseTime: 10 * time.Second})
		o.Cells = 1
		meters := w.add(12, o)
		const limit = `"limits":{"perCell":3}`
		first, second := w.start(oneWave, noWatch, limit, targetsOf(meters[:6])), w.start(oneWave, noWatch, limit, targetsOf(meters[6:]))
		w.pass(20 * time.Second)
		w.restart(w.decider(), time.Second)
		first.becomes(time.Hour, "ENDED succeeded=6")
		second.becomes(time.Hour, "ENDED succeeded=6")
		w.expect(w.seenPeaks().perCell == 3, "the limit is reached, and no more: %+v", w.seenPeaks())
	})
}

func TestCommands(t *testing.T) {
	scenario(t, func(w *world) {
		meters := append(w.add(3, hourly), w.add(3, online)...)
		r := w.start(commandOf("execute "+resetPath+"\nread /3/0/9"), `"canary":{"devices":3,"gate":"auto"},"waves":[{"percent":100}],"soak":"0s","watch":"10m"`)
		r.becomes(time.Minute, "RUNNING planned=3 succeeded=3 watched=3")
		r.becomes(3*time.Hour, "ENDED succeeded=6")
		w.wereTold(6, meters...)

		r = w.start(commandOf("execute /3/0/0"))
		r.becomes(time.Hour, "PAUSED planned=3 failed=3")
		r.hasCauses("4.05=3")
	})
}

// Only the device of the first wave has a location, so it alone succeeds.
func TestFailedCommandKeepsItsPlaceUntilTheDeviceIsHeard(t *testing.T) {
	suite.Integration(t)
	t.Parallel()
	listener, sleeper := device.Options{Lifetime: 300}, device.Options{Lifetime: 300, Queue: true}
	const reset, locate = "execute " + resetPath, "read /6/0/0"
	for name, c := range map[string]struct {
		text string
		kind device.Options
		dies bool
	}{
		"refused, then killed": {locate + "\n" + reset, listener, true},
		"killed, then refused": {reset + "\n" + locate, listener, true},
		"sleepers are killed":  {reset + "\n" + locate, sleeper, true},
		"only refused":         {reset + "\n" + locate, listener, false},
		"sleepers only refuse": {reset + "\n" + locate, sleeper, false},
	} {
		t.Run(name, func(t *testing.T) {
			scenario(t, func(w *world) {
				w.add(1, device.Options{Models: []string{"A"}, Objects: []uint16{6}})
				meters := w.add(8, with(c.kind, "B", fota.Options{}))
				w.locked(func() {
					for _, m := range meters {
						m.dies = c.dies
					}
				})
				r := w.start(commandOf(c.text), tolerant, `"canary":{"devices":0},"waves":[{"filter":"hw:A","gate":"auto"},{"percent":100}]`,
					`"soak":"0s","watch":"1m","silentAfter":"2m","limits":{"unheard":2}`)
				if !c.dies {
					r.becomes(time.Hour, "PAUSED succeeded=1 failed=8") // for all of a wave have failed
					r.hasCauses("4.04=8")
					return
				}
				r.until(time.Hour, "a pause", isPaused)
				w.pass(5 * time.Minute)
				w.wereTold(2, meters...)
				r.hasCauses("silent=2")
				w.cut(false, meters...)
				w.pass(10 * time.Minute)
				r.hasCauses("4.04=2")
			})
		})
	}
}

func TestDevicesThatNeedNothingOrDoNotFit(t *testing.T) {
	scenario(t, func(w *world) {
		meters := w.add(4, with(online, "A", fota.Options{}))
		w.add(2, failing)
		w.start(oneWave, noWatch, targetsOf(meters[:2])).becomes(time.Hour, "ENDED succeeded=2")
		w.pass(time.Hour)
		r := w.start(noWatch, `"requires":"hw:A","canary":{"gate":"auto"},"soak":"0s"`)
		c := r.becomes(time.Hour, "ENDED succeeded=4 skipped=2 already=2")
		w.expect(c.Progress[0].Counts.Total == 2 && c.Progress[0].Counts.Already == 0, "the canary needs the change: %+v", c.Progress[0])
		w.wereTold(4, meters...)
	})
}

func TestFullQuotaLeavesDevicesPlanned(t *testing.T) {
	scenario(t, func(w *world) {
		w.add(3, online)
		w.quotaFull.Store(true)
		r := w.start(oneWave, noWatch)
		w.pass(5 * time.Minute)
		text := r.is("RUNNING planned=3").Text
		w.expect(strings.Contains(text, "quota"), "it says why: %s", text)
		w.quotaFull.Store(false)
		r.becomes(time.Minute, "ENDED succeeded=3")
	})
}

func TestDeviceListsOverSeveralPages(t *testing.T) {
	scenario(t, func(w *world) {
		sleepers := w.add(9, with(hourly, "C", fota.Options{}))
		w.add(7, with(online, "A", fota.Options{}))
		w.add(6, failing)
		w.add(4, with(online, "B", fota.Options{Fail: 5}))
		w.add(5, with(online, "D", fota.Options{}))
		w.add(3, with(online, "E", fota.Options{}))
		w.cut(true, sleepers...)
		r := w.start(tolerant, `"requires":"-hw:E","canary":{"devices":0},"waves":[{"filter":"hw:A,B"},{"filter":"hw:C"},{"percent":100}]`)
		w.pass(2 * time.Minute)
		r.next(2)
		w.pass(time.Second)
		r.is("RUNNING planned=5 open=9 succeeded=7 failed=10 skipped=3 watched=7")
		everyone := r.devices(rollout.DeviceFilter{})
		for _, row := range []struct {
			filter rollout.DeviceFilter
			want   int
		}{
			{rollout.DeviceFilter{}, 34},
			{rollout.DeviceFilter{Wave: new(0)}, 0},
			{rollout.DeviceFilter{Wave: new(1)}, 17},
			{rollout.DeviceFilter{Wave: new(3)}, 8},
			{rollout.DeviceFilter{Cause: "result-5"}, 4},
			{rollout.DeviceFilter{Cause: "unfit", Wave: new(3)}, 3},
			{rollout.DeviceFilter{States: states("asleep")}, 9},
			{rollout.DeviceFilter{States: states("running")}, 0},
			{rollout.DeviceFilter{States: states("planned", "succeeded")}, 12},
			{rollout.DeviceFilter{States: states("failed"), Wave: new(1), Cause: "result-8"}, 6},
		} {
			seen := map[string]bool{}
			for page := (api.Page{Size: 3}); ; {
				list, err := w.campaigns().Devices(w.Context(), r.id, row.filter, page)
				w.ok(err)
				for _, d := range list.Items {
					w.expect(!seen[d.ID] && d.Name != "" && slices.Contains(everyone, d), "%+v is listed once", d)
					seen[d.ID] = true
				}
				if page.Cursor = list.Cursor; page.Cursor == "" {
					break
				}
				w.expect(len(list.Items) == 3, "only the last page is short")
			}
			w.expect(len(seen) == row.want, "%+v finds %d, but %d", row.filter, row.want, len(seen))
		}
	})
}

func states(names ...string) (list []campaign.State) {
	for _, name := range names {
		list = append(list, campaign.State(slices.Index(campaign.StateNames[:], name)))
	}
	return list
}

func TestTheListOfDevicesShowsALateVerdict(t *testing.T) {
	scenario(t, func(w *world) {
		m := w.add(1, with(online, "B", fota.Options{Fault: fota.Hangs}))[0]
		r := w.start(oneWave, `"silentAfter":"1m"`)
		r.until(time.Hour, "failed", func(c rollout.Campaign) bool { return c.Counts.Failed == 1 })
		r.hasCauses("stuck=1")
		if r.get().State != rollout.Ended {
			r.stop()
		}
		w.locked(func() { m.Firmware().State, m.Firmware().Result = 2, 8 })
		w.pass(5 * time.Minute)
		w.expect(len(r.devices(rollout.DeviceFilter{Cause: "result-8"})) == 1, "the list has the verdict")
		r.hasCauses("result-8=1")
	})
}

func TestDeletingDeadDevicesOpensNoGate(t *testing.T) {
	scenario(t, func(w *world) {
		w.add(1, with(online, "A", fota.Options{}))
		dead, rest := w.add(2, with(online, "A", fota.Options{InstallTime: 10 * time.Minute})), w.add(1, with(online, "B", fota.Options{}))
		r := w.start(noWatch, `"canary":{"devices":0},"waves":[{"filter":"hw:A"},{"percent":100}],"soak":"0s"`)
		w.pass(time.Minute)
		w.cut(true, dead...)
		r.becomes(time.Hour, "RUNNING planned=1 silent=2 succeeded=1")
		for _, id := range idsOf(dead) {
			w.ok(w.api().fleet.DeleteObject(w.Context(), id, api.Cascade{}))
		}
		w.pass(time.Hour)
		w.expect(r.is("RUNNING planned=1 succeeded=1 removed=2").WaitsForPerson, "it waits for a person")
		w.wereTold(0, rest...)
	})
}

// One device is suspended after it has answered the Read that follows its command, and one before.
func TestSuspendedDevicesDoNotStayWatched(t *testing.T) {
	scenario(t, func(w *world) {
		meters := w.add(2, online)
		suspend := func(m *meter) { w.ok(w.api().fleet.Suspend(w.Context(), m.id.Object(), true)) }
		r := w.start(oneWave, commandOf("execute "+resetPath), `"limits":{"startsPerMinute":6000}`)
		r.until(time.Minute, "both have answered", func(c rollout.Campaign) bool { return c.Counts.Succeeded == 2 })
		suspend(meters[0])
		w.pass(time.Minute)
		suspend(meters[1])
		w.pass(2 * time.Hour)
		c := r.get().Counts
		w.expect(c.Silent == 1 && c.Succeeded == 1 && c.Watched == 0, "one is silent, and none is watched: %+v", c)
	})
}
