package retention

import (
	"fmt"
	"log/slog"
	"testing"
	"testing/synctest"
	"time"

	"dormouse/actors/operations"
	"dormouse/codec/ids"
	"dormouse/codec/platform"
	"dormouse/codec/wire"
	"dormouse/internal/testkit/storetest"
	"dormouse/node/core/nodetest"
	"dormouse/node/core/owner"
)

// world has one shard, in which device 1 belongs to the management tenant, and the devices 2 and 3 to acme.
type world struct {
	*testing.T
	storetest.Store
	service  OperationExpiry
	policies map[string]OperationPolicy
	tenants  map[ids.Object]string
	needed   ids.Operation
	last     ids.Operation
	examined int
	behind   time.Duration // of the maintenance time
}

const day = 24 * time.Hour

func (w *world) MaintenanceTime(now time.Time) time.Time { return now.Add(-w.behind) }
func (w *world) RecordTime(now time.Time) time.Time      { return now }
func (w *world) EstimatedTime() time.Time                { return time.Now() }

func scenario(t *testing.T, play func(*world)) {
	synctest.Test(t, func(t *testing.T) {
		<-time.After(time.Until(time.Date(2027, 1, 1, 0, 0, 0, 0, time.UTC).Truncate(startOverEvery)))
		w := &world{T: t, policies: map[string]OperationPolicy{}, tenants: map[ids.Object]string{2: "acme", 3: "acme"}}
		n := nodetest.New(w, func(s ids.Shard, b *wire.Batch) error { w.Apply(s, b); return nil })
		n.Env.Shards, n.Env.Clock = 1, w
		w.service = OperationExpiry{
			Door:     owner.NewDoor(owner.Options{Env: n.Env, Logger: slog.New(slog.DiscardHandler)}),
			Tenants:  func() ([]string, error) { return []string{"", "acme"}, nil },
			Policy:   func(tenant string) (OperationPolicy, error) { return w.policies[tenant], nil },
			TenantOf: func(id ids.Object) (string, bool, error) { w.examined++; return w.tenants[id], true, nil },
			NeededIn: func(owner.Here) (func(*operations.Operation) (bool, error), error) {
				return func(op *operations.Operation) (bool, error) { return op.ID == w.needed, nil }, nil
			},
			OfKeptRuns: func() func(string, *operations.Operation) (bool, error) {
				return func(string, *operations.Operation) (bool, error) { return false, nil }
			},
		}
		w.service.Door.Open(n)
		play(w)
	})
}

func (w *world) create(device ids.Object, status operations.Status, extra string) *operations.Operation {
	w.last = ids.NextOperation(0, time.Now(), w.last)
	op := &operations.Operation{ID: w.last, Endpoint: device.Endpoint(), Device: device, Status: status, Updated: time.Now(), Extra: extra}
	var b wire.Batch
	operations.Create(&b, w.tenants[device], op)
	w.Apply(0, &b)
	return op
}

// expireAfter lets time pass, makes a pass, and checks how many operations are left.
func (w *world) expireAfter(d time.Duration, left int) {
	w.Helper()
	<-time.After(d)
	at, _ := w.service.Door.Led(0)
	w.examined = 0
	if err := w.service.Expire(w.Context(), at); err != nil || w.Count(wire.ClassOperation) != left || w.Count(wire.ClassByDevice) != left {
		w.Fatalf("%d operations are left, want %d: %v", w.Count(wire.ClassOperation), left, err)
	}
}

func operationsRule(source, fragment string, days int64) platform.RetentionRule {
	return platform.RetentionRule{Source: source, Fragment: fragment, MaximumAge: days}
}

func TestThePeriodCountsFromTheEnd(t *testing.T) {
	scenario(t, func(w *world) {
		w.policies["acme"] = OperationPolicy{DefaultDays: 5}
		w.create(2, operations.Failed, "")
		slow := w.create(2, operations.Pending, "")
		w.needed = w.create(2, operations.Successful, "").ID
		w.expireAfter(5*day, 3)
		w.expireAfter(time.Second, 2)
		slow.Status, slow.Updated = operations.Successful, time.Now()
		w.Put(0, wire.ClassOperation, wire.OperationKey(slow.ID), slow.Append(nil))
		w.expireAfter(5*day, 2)
		w.expireAfter(time.Second, 1)
		w.needed = 0
		if w.expireAfter(0, 0); w.Count(wire.ClassOwned, wire.ClassOperationIndex) != 1 {
			w.Error("more than the cursors is left")
		}
	})
}

func TestAMatchingRuleReplacesTheDefault(t *testing.T) {
	scenario(t, func(w *world) {
		w.policies["acme"] = OperationPolicy{DefaultDays: 5, Rules: []platform.RetentionRule{operationsRule("3", "*", 9), operationsRule("*", "c8y_Restart", 1)}}
		w.create(1, operations.Successful, `{"c8y_Restart":{}}`)
		w.create(2, operations.Successful, "")
		w.create(3, operations.Successful, "")
		w.create(3, operations.Successful, `{"c8y_Restart":{}}`)
		w.expireAfter(2*day, 4)
		w.expireAfter(4*day, 3)
		w.expireAfter(4*day, 1)
		w.expireAfter(4000*day, 1)
	})
}

func TestTheLongestOfTheMostSpecificRulesApplies(t *testing.T) {
	p := OperationPolicy{Rules: []platform.RetentionRule{operationsRule("*", "*", 5), operationsRule("3", "*", 9), operationsRule("*", "c8y_Restart", 1)}}
	const restart = `{"c8y_Restart":{}}`
	for op, want := range map[*operations.Operation]int64{{Device: 1}: 5, {Device: 1, Extra: restart}: 1, {Device: 3}: 9, {Device: 3, Extra: restart}: 9} {
		if got := p.daysOf(op); got != want {
			t.Errorf("%+v is kept for %d days, want %d", op, got, want)
		}
	}
}

func TestKeptHistoryIsReadAgainOnlyAfterAChangeOrAMonth(t *testing.T) {
	for wait, change := range map[time.Duration]func(*world){
		0:              func(w *world) { w.policies[""] = w.policies["acme"] },
		startOverEvery: func(w *world) { w.tenants[1] = "acme" },
	} {
		scenario(t, func(w *world) {
			w.policies["acme"] = OperationPolicy{Rules: []platform.RetentionRule{operationsRule("*", "*", 1)}}
			for range 1000 {
				w.create(1, operations.Successful, "")
			}
			w.expireAfter(2*day, 1000)
			w.create(2, operations.Successful, "")
			if w.expireAfter(2*day, 1000); w.examined != 1 {
				w.Errorf("%d operations were examined", w.examined)
			}
			change(w)
			w.expireAfter(wait, 0)
		})
	}
}

func TestExpiryFollowsTheMaintenanceTime(t *testing.T) {
	scenario(t, func(w *world) {
		w.policies[""], w.behind = OperationPolicy{DefaultDays: 400}, 730*day
		w.create(1, operations.Successful, "")
		w.expireAfter(730*day, 1)
		w.expireAfter(401*day, 0)
	})
}

func TestGoldenBytes(t *testing.T) {
	var b wire.Batch
	(&cursors{fingerprint: 2, next: []ids.Operation{3}}).put(&b)
	if got := fmt.Sprintf("%x %x", b.Bytes(), deferredKey(4)); got != "015c0178110100000000000000020000000000000003 640000000000000004" {
		t.Error(got)
	}
}
