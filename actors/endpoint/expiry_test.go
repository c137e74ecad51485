package endpoint

import (
	"fmt"
	"math/rand/v2"
	"strings"
	"testing"
	"time"

	"dormouse/actors/operations"
	"dormouse/codec/ids"
	"dormouse/codec/platform"
	"dormouse/codec/wire"
	"dormouse/internal/util/msgcode"
)

func newExpiryRig(t *testing.T, sleeps bool) *rig {
	r := newRig(t)
	r.queue = sleeps
	r.join("valve")
	r.register()
	return r
}

func (r *rig) submitUntil(name, text string, expiry time.Time) (id ids.Operation) {
	extra := string(platform.Fragments{}.WithExpiry(expiry).Append(nil))
	r.deliver(r.idOf(name), &Submit{Text: text, Extra: extra, Reply: func(op OperationView, err error) {
		r.expectNoError(err)
		id = op.ID
	}})
	return id
}

func (r *rig) storedOperation(id ids.Operation) *operations.Operation {
	record, _, _ := r.store.Get(0, wire.ClassOperation, wire.OperationKey(id), nil)
	op, err := operations.Parse(record)
	r.expectNoError(err)
	return op
}

// Each command reads its own resource, so that a request shows to which operation it belongs.
func TestNothingIsSentAfterTheExpiry(t *testing.T) {
	expired := 0
	for seed := range uint64(40) {
		random := rand.New(rand.NewPCG(seed, 0))
		r := newExpiryRig(t, seed%2 == 0)
		var all []ids.Operation
		var expiries []time.Time
		for range 600 {
			before := r.now
			r.asked = nil
			name := []string{"gateway", "valve"}[random.IntN(2)]
			switch random.IntN(60) {
			case 0, 1:
				expiries = append(expiries, r.now.Add(time.Duration(1+random.IntN(120))*time.Second))
				all = append(all, r.submitUntil(name, fmt.Sprintf("read /3303/0/%d\nexecute /3303/0/%[1]d", len(all)), expiries[len(all)]))
			case 2, 3:
				r.silent[name] = []string{"", "deaf", "acks"}[random.IntN(3)]
			case 4:
				r.update(nil)
			case 5:
				r.restart()
			case 6:
				r.restore()
			default:
				r.wait(time.Second)
			}
			for i, id := range all {
				wasSent := strings.Contains(strings.Join(r.asked, " ")+" ", fmt.Sprintf("3303/0/%d ", i))
				if wasSent && !before.Before(expiries[i]) {
					t.Fatalf("seed %d: a request left %v after its expiry", seed, before.Sub(expiries[i]))
				}
				if end := expiries[i].Add(time.Minute); r.now.Before(end) || !before.Before(end) {
					continue
				}
				op := r.storedOperation(id)
				if !op.Status.Ended() {
					t.Fatalf("seed %d: an operation is still %s a minute after its expiry", seed, op.Status)
				}
				if op.Code() == msgcode.Expired {
					expired++
				}
			}
		}
	}
	if expired < 100 {
		t.Errorf("only %d operations have expired", expired)
	}
}

func TestExpiredOperationSaysWhatRan(t *testing.T) {
	const read = "read /3303/0/5700\n"
	for _, c := range []struct {
		text          string
		answeredAfter time.Duration
		want          string
	}{
		{read, 20 * time.Second, ""},
		{read, time.Minute, "The operation expired. Its command may have run."},
		{read + read + read, 20 * time.Second, "The operation expired. Command 1 ran. Commands 2 to 3 did not run."},
		{read + read, time.Minute, "The operation expired. Command 1 may have run. Command 2 did not run."},
	} {
		r := newExpiryRig(t, false)
		r.holds = true
		id := r.submitUntil("valve", c.text, r.now.Add(time.Second))
		r.wait(c.answeredAfter)
		r.holds = false
		r.serve()
		if op := r.storedOperation(id); !op.Status.Ended() || op.Failure != c.want {
			t.Errorf("the operation is %s with %q, want %q", op.Status, op.Failure, c.want)
		}
	}
}

// jumpedClock knows the true time, whatever the wall clock shows.
type jumpedClock time.Time

func (c jumpedClock) EstimatedTime() time.Time            { return time.Time(c) }
func (c jumpedClock) MaintenanceTime(time.Time) time.Time { return time.Time(c) }
func (c jumpedClock) RecordTime(now time.Time) time.Time  { return now }

func TestExpiryWaitsForADistrustedClock(t *testing.T) {
	r := newExpiryRig(t, false)
	r.env.Clock = jumpedClock(r.now.AddDate(-2, 0, 0))
	r.asked = nil
	past := r.submitUntil("valve", "read /3303/0/1", r.now.AddDate(-1, 0, 0))
	future := r.submitUntil("valve", "read /3303/0/5700", r.now.AddDate(1, 0, 0))
	r.wait(10 * time.Minute)
	if len(r.asked) > 0 || r.storedOperation(past).Status != operations.Pending {
		t.Fatalf("the server has sent %q, or has ended the operation", r.asked)
	}
	r.env.Clock = nil
	r.wait(time.Minute)
	if r.storedOperation(past).Code() != msgcode.Expired || r.storedOperation(future).Status != operations.Successful {
		t.Error("the operations have not continued after the confirmation")
	}
}
