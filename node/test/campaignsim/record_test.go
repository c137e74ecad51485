package campaignsim

import (
	"encoding/json"
	"errors"
	"fmt"
	"slices"
	"strings"
	"testing"
	"time"

	"dormouse/bench/device/fota"
	"dormouse/codec/lwm2m"
	"dormouse/codec/platform"
	"dormouse/codec/wire"
	"dormouse/internal/testkit/suite"
	"dormouse/internal/util/msgcode"
	"dormouse/node/api"
	"dormouse/node/service/campaigns"
	"dormouse/node/service/campaigns/rollout"
)

// A campaign as a bulk operation, its records and its cost.

func TestCampaignIsABulkOperation(t *testing.T) {
	scenario(t, func(w *world) {
		w.add(2, online)
		w.add(1, failing)
		w.add(3, with(online, "C", fota.Options{}))
		jobs := w.api().jobs
		listed := func() []platform.BulkOperation {
			list, err := jobs.List(w.Context(), api.BulkFilter{}, all)
			w.ok(err)
			return list.Items
		}
		r := w.draft(noWatch, `"canary":{"devices":0},"waves":[{"filter":"-hw:C"},{"percent":100}]`)
		is := func(want string) {
			w.Helper()
			b, err := jobs.Get(w.Context(), r.id)
			w.ok(err)
			got := fmt.Sprint(b.Status, " ", b.GeneralStatus, " ", b.Progress)
			w.expect(got == want && b.Details.Campaign, "%s is %s", got, want)
		}
		w.expect(len(listed()) == 0, "a draft is not listed")
		r.must(w.campaigns().Start(w.Context(), ann, r.id))
		r.becomes(time.Minute, "RUNNING planned=3 succeeded=2 failed=1")
		is("IN_PROGRESS EXECUTING_WITH_ERROR {3 0 2 1 6}")
		w.expect(len(listed()) == 1 && len(r.operations()) == 3, "it is listed, with three operations")

		devices, err := jobs.Devices(w.Context(), r.id, []string{"failed"}, all)
		w.expect(err == nil && len(devices.Items) == 1 && devices.Items[0].Failure != "", "the failed device is listed: %+v, %v", devices, err)
		_, err = jobs.Update(w.Context(), r.id, platform.BulkRequest{Ramp: new(1.0)}, ann.Actor())
		w.expect(errors.Is(err, api.ErrConflict), "it is changed as a campaign: %v", err)
		w.ok(jobs.Cancel(w.Context(), r.id))
		r.becomes(2*time.Second, "ENDED succeeded=2 failed=1 cancelled=3")
		is("COMPLETED CANCELED {0 0 2 1 3}")
	})
}

func TestFinishedBulkOperationsPushNoCampaignOut(t *testing.T) {
	scenario(t, func(w *world) {
		w.add(1, online)
		r := w.start(oneWave, noWatch)
		r.becomes(time.Minute, "ENDED succeeded=1")
		request, err := platform.ParseBulkRequest([]byte(`{"filter":"nobody","operationPrototype":{"c8y_Restart":{}}}`))
		w.ok(err)
		first, err := w.api().jobs.Create(w.Context(), request, ann.Actor(), noKey)
		w.ok(err)
		w.pass(time.Second)
		record, _, _ := w.disk.Get(homeShard(), wire.ClassBulk, wire.BulkKey(wire.BulkJob, "", first.ID), nil)
		for i := range int64(200) { // copies cost less than requests
			w.disk.Put(homeShard(), wire.ClassBulk, wire.BulkKey(wire.BulkJob, "", first.ID+1+i), record)
		}
		w.pass(15 * time.Second)
		_, err = w.api().jobs.Get(w.Context(), first.ID)
		w.expect(errors.Is(err, api.ErrNotFound), "the oldest bulk operation is gone: %v", err)
		r.is("ENDED succeeded=1")
	})
}

func TestRemoveLeavesOnlyTheID(t *testing.T) {
	scenario(t, func(w *world) {
		w.add(3, online)
		w.add(1, with(online, "A", fota.Options{Fault: fota.Mute, MuteFor: 2 * time.Hour}))
		r, draft := w.start(oneWave), w.draft()
		w.pass(time.Hour - time.Minute)
		err := w.campaigns().Remove(w.Context(), r.id)
		w.expect(errors.Is(err, api.ErrConflict), "one that runs stays: %v", err)
		r.stop()
		r.becomes(5*time.Second, "ENDED silent=1 succeeded=3 watched=3")
		for _, id := range []int64{r.id, draft.id} {
			w.ok(w.campaigns().Remove(w.Context(), id))
			_, err = w.campaigns().Get(w.Context(), id)
			_, plain := w.api().jobs.Get(w.Context(), id)
			w.expect(errors.Is(err, api.ErrNotFound) && errors.Is(plain, api.ErrNotFound), "it is gone: %v, %v", err, plain)
		}
		w.pass(2 * time.Hour) // the watches would end, and the silent device returns
		records := w.disk.Records(wire.ClassBulk)
		w.expect(len(records) == 1 && records[0].Key == string(wire.BulkKey(wire.BulkJob, "", draft.id)), "the newest ID is left: %q", records)
		w.expect(!strings.Contains(records[0].Value, repository), "it has no plan: %s", records[0].Value)
		for _, record := range w.disk.Records(wire.ClassCampaigns) {
			w.expect(len(record.Key) > len(wire.EndpointKey(0)), "a device keeps only which campaign was its newest: %q", record)
		}
		w.expect(w.draft().id == draft.id+1, "no ID is used twice")
	})
}

// restoreRecordOf restarts the node that runs a campaign, and changes the campaign's record as a restore does.
func (w *world) restoreRecordOf(r simulatedRollout) {
	w.nodes[w.decider()].Load().stop()
	key := wire.BulkKey(wire.BulkJob, "", r.id)
	record, _, _ := w.disk.Get(homeShard(), wire.ClassBulk, key, nil)
	record, err := campaigns.StopRestored(key, record, time.Now(), "restored", func(json.RawMessage) bool { return false })
	w.ok(err)
	w.disk.Put(homeShard(), wire.ClassBulk, key, record)
	w.restart(w.decider(), time.Second)
	w.pass(10 * time.Minute)
}

// restoreAfterTheFirstDevice restores the record of a campaign for three devices as a backup would, and checks
// that the campaign stays paused.
func (w *world) restoreAfterTheFirstDevice(r simulatedRollout) rollout.Campaign {
	w.pass(30 * time.Second)
	r.is("RUNNING open=2 succeeded=1")
	w.restoreRecordOf(r)
	paused := r.is("PAUSED open=2 succeeded=1")
	w.expect(paused.Pause.Kind == rollout.ByRestore, "the restore has paused it")
	r.hasAlarms("MAJOR ACTIVE")
	return paused
}

func TestRestoreComesUpPaused(t *testing.T) {
	scenario(t, func(w *world) {
		meters := w.add(3, online)
		r := w.start(oneWave, noWatch, oneAMinute)
		paused := w.restoreAfterTheFirstDevice(r)
		w.expect(strings.Contains(paused.Pause.Reason, "signs of an update"), "the pause explains the checks")
		r.must(w.campaigns().Resume(w.Context(), ann, r.id))
		r.becomes(time.Hour, "ENDED succeeded=3")
		w.wereTold(3, meters...)
	})
}

func TestRestoredFirmwareCampaignChecksItsDevices(t *testing.T) {
	scenario(t, func(w *world) { w.resumeWithANewerDevice(false, "ENDED succeeded=2 failed=1") })
}

func TestRerunOfARestoredFirmwareCampaignChecksNothing(t *testing.T) {
	scenario(t, func(w *world) { w.resumeWithANewerDevice(true, "ENDED succeeded=3") })
}

// resumeWithANewerDevice restores a campaign before its last wave opens, and resumes it. Meanwhile, one device of
// that wave has got a newer version.
func (w *world) resumeWithANewerDevice(rerun bool, want string) {
	meters := w.add(3, online)
	r := w.start(noWatch, tolerant, `"canary":{"devices":1},"waves":[{"percent":100}],"soak":"0s"`)
	r.becomes(time.Minute, "RUNNING planned=2 succeeded=1")
	newer := meters[slices.IndexFunc(meters, func(m *meter) bool { return len(w.told(m)) == 0 })]
	w.locked(func() {
		newer.Firmware().Version = "3.0"
		newer.Tree().Set(lwm2m.NewPath(3, 0, 3), lwm2m.String("3.0"))
	})
	w.restoreRecordOf(r)
	resume := w.campaigns().Resume
	if rerun {
		resume = w.campaigns().Rerun
	}
	r.must(resume(w.Context(), ann, r.id))
	w.pass(time.Minute)
	r.next(1)
	r.becomes(time.Hour, want)
	w.expect((len(w.told(newer)) == 1) == rerun, "the device with the newer version is downgraded only by a rerun")
}

func TestRestoredCommandNeedsARerun(t *testing.T) {
	scenario(t, func(w *world) {
		w.add(3, online)
		r := w.start(oneWave, noWatch, oneAMinute, commandOf("execute "+resetPath))
		paused := w.restoreAfterTheFirstDevice(r)
		w.expect(paused.MayRepeat(), "the pause warns of a repeat")
		_, err := w.campaigns().Resume(w.Context(), ann, r.id)
		w.expect(errors.Is(err, api.ErrConflict), "an ordinary resume is rejected: %v", err)
		w.pass(10 * time.Minute)
		r.is("PAUSED open=2 succeeded=1")
		r.must(w.campaigns().Rerun(w.Context(), ann, r.id))
		r.becomes(time.Hour, "ENDED succeeded=3")
	})
}

func TestATypedReasonIsNotTakenForTheGuardOfARestore(t *testing.T) {
	scenario(t, func(w *world) {
		w.add(3, online)
		r := w.start(oneWave, noWatch, oneAMinute, commandOf("execute "+resetPath))
		r.must(w.campaigns().Pause(w.Context(), ann, r.id, msgcode.MayRepeat.Text()))
		r.must(w.campaigns().Resume(w.Context(), ann, r.id))
		r.becomes(time.Hour, "ENDED succeeded=3")
	})
}

func TestSecretsStayBlanked(t *testing.T) {
	scenario(t, func(w *world) {
		const secret = "hunter2hunter2"
		w.add(2, online)
		r := w.draft(oneWave, commandOf("write /12/0/18 "+secret))
		shown, _ := json.Marshal(r.get())
		r.must(w.campaigns().Update(w.Context(), ann, r.id, shown))
		r.must(w.campaigns().Start(w.Context(), ann, r.id))
		c := r.becomes(time.Minute, "PAUSED failed=2")
		list, _ := w.campaigns().List(w.Context(), nil, all)
		plain, _ := w.api().jobs.Get(w.Context(), r.id)
		devices, _ := w.api().jobs.Devices(w.Context(), r.id, nil, all)
		again := r.must(w.campaigns().Retry(w.Context(), ann, r.id, noKey))
		everything, _ := json.Marshal([]any{c, list, plain, devices, again, r.devices(rollout.DeviceFilter{}), r.hasAlarms("MAJOR ACTIVE"), r.operations()})
		w.expect(!strings.Contains(string(everything)+string(shown), secret), "nothing shows it: %s", everything)
		for _, job := range w.disk.Records(wire.ClassBulk) {
			if wire.BulkKind(job.Key[0]) == wire.BulkJob {
				w.expect(!strings.Contains(job.Value, secret) && strings.Contains(job.Value, `"sealed":`), "it is stored encrypted: %s", job.Value)
			}
		}
	})
}

func TestCampaignThatStandsStillCostsLittle(t *testing.T) {
	suite.Integration(t)
	scenario(t, func(w *world) {
		w.add(5, hourly)
		w.add(2, online)
		r := w.start(oneWave, noWatch, `"window":{"from":"01:00","to":"02:00","zone":"UTC","covers":"all"}`)
		costs := func(what string, calls, writes int) {
			w.Helper()
			w.pass(10 * time.Minute)
			w.calls.Store(0)
			w.locked(func() { w.writes = 0 })
			w.pass(time.Hour)
			var written int
			w.locked(func() { written = w.writes })
			w.expect(int(w.calls.Load()) <= calls && written <= writes, "%s costs %d calls and %d writes an hour", what, w.calls.Load(), written)
		}
		costs("a closed window", 1200, 60)
		r.pause()
		costs("a pause", 1200, 60)
		r.stop()
		costs("an ended campaign", 0, 0)
		r = w.start(noWatch, `"canary":{"devices":1},"soak":"0s"`)
		r.becomes(2*time.Hour, "RUNNING planned=6 succeeded=1")
		costs("a gate", 130, 0)
	})
}
