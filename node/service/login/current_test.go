package login

import (
	"context"
	"sync"
	"sync/atomic"
	"testing"
	"testing/synctest"
	"time"

	"dormouse/node/api/access"
)

func TestANodeThatMayBeOutdatedAdmitsOnlyARescue(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		w := newWorld(t, 2, nil)
		token := w.tokenOfAnn(false)
		follower := w.nodes[1]
		var stored atomic.Uint64
		w.o.StoredIndex = func(context.Context) (uint64, error) { return 5, nil }
		follower.o.StoredIndex = func(context.Context) (uint64, error) { return stored.Load(), nil }
		try := func(purpose access.Purpose) error {
			_, err := follower.Login(t.Context(), access.Request{Authorization: "Bearer " + token, Source: home, Purpose: purpose})
			return err
		}
		w.wantError(try(access.ForAnything), ErrNotCurrent)
		time.AfterFunc(time.Second, func() { stored.Store(5) })
		w.wantError(try(access.ForAnything), nil)

		w.sys.lead(nil)
		w.wantError(try(access.ForAnything), ErrNotCurrent)
		w.wantError(try(access.ForRescue), nil)
		_, err := follower.LoginByToken(access.Secret(token))
		w.wantError(err, ErrNotCurrent)
	})
}

func TestCallersShareRoundsThatBeginAfterTheirArrival(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		var r rounds
		var runs atomic.Int64
		release := make(chan struct{})
		check := func(context.Context) bool {
			runs.Add(1)
			<-release
			return true
		}
		var callers sync.WaitGroup
		var admitted atomic.Int64
		for range 10 {
			callers.Go(func() {
				if r.await(t.Context(), check) {
					admitted.Add(1)
				}
			})
			synctest.Wait()
		}
		release <- struct{}{}
		synctest.Wait()
		if admitted.Load() != 1 {
			t.Errorf("the first round has admitted %d callers", admitted.Load())
		}
		release <- struct{}{}
		callers.Wait()
		if admitted.Load() != 10 || runs.Load() != 2 {
			t.Errorf("%d rounds have admitted %d callers", runs.Load(), admitted.Load())
		}
	})
}

func TestARoundThatHangsDelaysNobodyForLong(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		var r rounds
		var runs atomic.Int64
		ctx, cancel := context.WithTimeout(t.Context(), 2*overlapAfter)
		defer cancel()
		hasPassed := r.await(ctx, func(ctx context.Context) bool {
			if runs.Add(1) == 1 {
				<-ctx.Done()
			}
			return ctx.Err() == nil
		})
		if !hasPassed {
			t.Error("no second round was started")
		}
	})
}
