package owner

import (
	"context"
	"errors"
	"sync"
	"testing"
	"testing/synctest"
	"time"

	"dormouse/actors/endpoint"
	"dormouse/codec/ids"
)

// queuedGate is a shard that accepts changes, and replies only when a test says so.
type queuedGate struct {
	Gate
	fail func(error)
}

func (*queuedGate) Leads(ids.Shard) bool { return true }

func (g *queuedGate) Do(_ ids.Shard, _ func(time.Time, *endpoint.Shard, *endpoint.Effects), failed func(error)) error {
	g.fail = failed
	return nil
}

// abandonWrite queues a write and stops waiting for it. It returns the function that ends the write.
func abandonWrite(ctx context.Context) (finish func()) {
	gate, door := &queuedGate{}, NewDoor(Options{Env: &endpoint.Env{Shards: 1}})
	door.Open(gate)
	at, _ := door.Led(0)
	ctx, cancel := context.WithCancel(ctx)
	cancel()
	_ = at.Write(ctx, nil) // it returns the error of ctx
	return sync.OnceFunc(func() { gate.fail(endpoint.ErrClosed) })
}

func TestLockIsHeldUntilCallerAndWritesHaveFinished(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		var locks KeyLocks[string]
		ctx, unlockOuter, _ := locks.Lock(t.Context(), "outer")
		ctx, unlockInner, _ := locks.Lock(ctx, "inner")
		firstWrite, secondWrite := abandonWrite(ctx), abandonWrite(ctx)
		acquired := make(chan string, 2)
		for _, key := range []string{"outer", "inner"} {
			go func() {
				_, unlock, _ := locks.Lock(t.Context(), key)
				unlock()
				acquired <- key
			}()
		}
		for step, finish := range []func(){unlockInner, unlockOuter, unlockOuter, firstWrite, firstWrite} {
			finish()
			if synctest.Wait(); len(acquired) > 0 {
				t.Fatalf("after step %d, %s is free although a write has not finished", step, <-acquired)
			}
		}
		secondWrite()
		if synctest.Wait(); len(acquired) != 2 || locks.Len() != 0 {
			t.Errorf("%d of 2 waiters got their lock, and %d keys are left", len(acquired), locks.Len())
		}
	})
}

func TestWaiterGivesUpWhileAWriteHasNoOutcome(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		var locks KeyLocks[int]
		locked, unlock, _ := locks.Lock(t.Context(), 1)
		finishWrite := abandonWrite(locked)
		unlock()
		ctx, cancel := context.WithTimeout(t.Context(), time.Minute)
		defer cancel()
		for range 2 { // the first waiter must not have freed the key
			_, _, err := locks.Lock(ctx, 1)
			if !errors.Is(err, context.DeadlineExceeded) {
				t.Fatalf("the waiter got %v", err)
			}
		}
		finishWrite()
		if locks.Len() != 0 {
			t.Error("the key still uses memory")
		}
		for range 100 {
			_, unlock, err := locks.Lock(ctx, 1)
			if err != nil {
				t.Fatalf("a free key was refused with %v", err)
			}
			unlock()
		}
	})
}

func TestLateWriteDoesNotFreeTheNextHolder(t *testing.T) {
	var locks KeyLocks[int]
	stale, unlock, _ := locks.Lock(t.Context(), 1)
	unlock()
	_, unlock, _ = locks.Lock(t.Context(), 1)
	defer unlock()
	abandonWrite(stale)()
	if locks.Len() != 1 {
		t.Error("a write with the context of an earlier holder freed the lock")
	}
}
