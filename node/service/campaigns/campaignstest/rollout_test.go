package campaignstest_test

import (
	"encoding/json"
	"testing"
	"time"

	"dormouse/actors/endpoint"
	"dormouse/actors/operations"
	"dormouse/codec/ids"
	"dormouse/codec/platform"
	"dormouse/codec/wire"
	"dormouse/node/api"
	"dormouse/node/service/campaigns"
)

const testRollout = `"operationPrototype":{"c8y_Firmware":{"name":"meter","version":"2.0","url":"https://firmware.example.com/2"}}`

// rewrite changes the stored records of a class; change returns nil for those that stay.
func (w *world) rewrite(class wire.Class, change func(key, record []byte) []byte) {
	for shard := range ids.Shard(w.Env.Shards) {
		w.ok(w.Do(shard, func(_ time.Time, _ *endpoint.Shard, fx *endpoint.Effects) {
			w.ok(w.Env.State.Scan(shard, class, nil, nil, false, func(key, record []byte) bool {
				if changed := change(key, record); changed != nil {
					fx.Batch.Put(class, key, changed)
				}
				return true
			}))
		}, nil))
	}
}

func (w *world) neededPackages() (n int) {
	for shard := range ids.Shard(w.Env.Shards) {
		w.ok(campaigns.EachRollout(&w.Env.Base, w.Env.State, shard, time.Now(), func(campaigns.Rollout) { n++ }))
	}
	return n
}

func TestLateReturnCorrectsTheCounts(t *testing.T) {
	for _, listed := range []bool{false, true} {
		scenario(t, func(w *world) {
			id := w.create(byID(w.relays(1)...), testRollout)
			pass(time.Second)
			w.report(w.operations(id)[0], platform.Failed, "The device has been silent since the installation began at 2026-11-01 12:00 UTC.")
			w.expect(id, "COMPLETED FAILED {0 0 0 1 1}")
			w.rewrite(wire.ClassOperation, func(_, record []byte) []byte { // as the endpoint does at the device's return
				op, err := operations.Parse(record)
				w.ok(err)
				op.Status, op.Failure = operations.Successful, ""
				return op.Append(nil)
			})
			if listed {
				pass(11 * time.Minute)
				list, err := w.jobs.List(w.Context(), api.BulkFilter{}, api.Page{Size: 5})
				if err != nil || list.Items[0].GeneralStatus != platform.BulkSuccessful {
					w.Errorf("the list has %+v, %v", list.Items, err)
				}
			}
			if d := w.expect(id, "COMPLETED SUCCESSFUL {0 0 1 0 1}"); len(d.Reasons) > 0 {
				w.Errorf("the reasons are %v", d.Reasons)
			}
		})
	}
}

func TestRetryAfterRestore(t *testing.T) {
	scenario(t, func(w *world) {
		devices := w.relays(3)
		id := w.create(byID(devices...), testRollout, `"creationRamp":3600`)
		pass(time.Second)
		w.report(w.operations(id)[0], platform.Successful, "")
		w.stop()
		w.rewrite(wire.ClassBulk, func(key, record []byte) []byte {
			stopped, err := campaigns.StopRestored(key, record, time.Now(), "restored", func(json.RawMessage) bool { return false })
			w.ok(err)
			return stopped
		})
		w.jobs, w.stop = w.Start()
		pass(time.Second)
		if w.neededPackages() != 1 {
			w.Error("the package is not kept for a retry")
		}
		retry := w.create(`"failedParentId":1`, `"creationRamp":0`)
		pass(time.Second)
		w.reached(retry, devices[1:]...)
		for _, op := range w.operations(retry) {
			w.report(op, platform.Successful, "")
		}
		w.expect(retry, "COMPLETED SUCCESSFUL {0 0 2 0 2}")
		w.stop()
		if pass(31 * 24 * time.Hour); w.neededPackages() != 0 {
			w.Error("the package is kept for ever")
		}
	})
}
