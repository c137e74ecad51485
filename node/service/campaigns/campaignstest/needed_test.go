package campaignstest_test

import (
	"testing"
	"time"

	"dormouse/actors/operations"
	"dormouse/codec/ids"
	"dormouse/codec/platform"
	"dormouse/codec/wire"
	"dormouse/node/api"
	"dormouse/node/service/retention"
)

// expireOperations lets two days pass, and deletes the operations that ended more than a day ago.
func (w *world) expireOperations(job int64, wantLeft int) {
	w.Helper()
	w.stop()
	pass(48 * time.Hour)
	w.jobs, w.stop = w.Start()
	door, _ := w.jobs.Door()
	s := retention.OperationExpiry{
		Door: door, TenantOf: w.Fleet.TenantOfLocal, NeededIn: w.jobs.NeededOperations, OfKeptRuns: w.jobs.OperationsOfKeptRuns,
		Tenants: func() ([]string, error) { return []string{""}, nil },
		Policy:  func(string) (retention.OperationPolicy, error) { return retention.OperationPolicy{DefaultDays: 1}, nil },
	}
	for shard := range ids.Shard(w.Env.Shards) {
		at, _ := door.Led(shard)
		w.ok(s.Expire(w.Context(), at))
	}
	if left := len(w.operations(job)); left != wantLeft {
		w.Fatalf("%d operations are left, want %d", left, wantLeft)
	}
}

func TestExpiryOfOperationsKeepsTheFiguresRight(t *testing.T) {
	scenario(t, func(w *world) {
		id := w.create(byID(w.relays(3)...), testRollout, `"creationRamp":0`)
		pass(time.Second)
		all := w.operations(id)
		w.report(all[0], platform.Successful, "")
		w.report(all[1], platform.Failed, "no space")
		w.expireOperations(id, 3) // the job is still running
		w.report(all[2], platform.Failed, "The device has been silent since the installation began at 2026-11-01 12:00 UTC.")
		w.expect(id, "COMPLETED FAILED {0 0 1 2 3}")
		w.expireOperations(id, 1) // the silent device may come back
		w.expect(id, "COMPLETED FAILED {0 0 1 2 3}")
		w.rewrite(wire.ClassOperation, func(_, record []byte) []byte {
			op, err := operations.Parse(record)
			w.ok(err)
			op.Status, op.Failure = operations.Successful, ""
			return op.Append(nil)
		})
		w.expireOperations(id, 1) // the correction has not been counted yet
		w.expect(id, "COMPLETED FAILED {0 0 2 1 3}")
		w.expireOperations(id, 0)
		w.expect(id, "COMPLETED FAILED {0 0 2 1 3}")
		if list, err := w.jobs.Devices(w.Context(), id, []string{"FAILED"}, api.Page{Size: 5}); err != nil || len(list.Items) != 1 || list.Items[0].Failure != "no space" {
			w.Errorf("the failed devices are %+v, %v", list.Items, err)
		}
	})
}
