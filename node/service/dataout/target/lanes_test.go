package target

import (
	"context"
	"errors"
	"math/rand/v2"
	"strconv"
	"sync"
	"sync/atomic"
	"testing"
	"testing/synctest"
	"time"

	"dormouse/codec/ids"
	"dormouse/node/service/dataout/feed"
)

// Messages take random times, and some fail. The result must keep the promise of Target.Send.
func TestLanesKeepOrder(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		for seed := range uint64(300) {
			random := rand.New(rand.NewPCG(seed, 0))
			devices, delays, outcomes := make([]ids.Object, random.IntN(40)), map[int]time.Duration{}, map[int]error{}
			for i := range devices {
				devices[i], delays[i] = ids.Object(random.IntN(6)), time.Duration(random.IntN(100))
				outcomes[i] = map[int]error{0: errHungUp, 1: &RefusedError{}, 2: &RefusedError{}}[random.IntN(50)]
			}
			var mu sync.Mutex
			delivered, running := map[int]bool{}, 0
			n, err := sendInLanes(batchOf(devices...), 4, func(m *feed.Message) error {
				i, _ := strconv.Atoi(m.ID)
				mu.Lock()
				defer mu.Unlock()
				for earlier := range i {
					if devices[earlier] == m.Device && !delivered[earlier] {
						t.Errorf("seed %d: %d was sent before %d had arrived", seed, i, earlier)
					}
				}
				if running++; running > 4 {
					t.Errorf("seed %d: %d are sent at once", seed, running)
				}
				mu.Unlock()
				<-time.After(delays[i])
				mu.Lock()
				running, delivered[i] = running-1, outcomes[i] == nil
				return outcomes[i]
			})
			want := 0
			for delivered[want] {
				want++
			}
			if n != want || (err == nil) != (n == len(devices)) || err != errHungUp && err != outcomes[n] {
				t.Errorf("seed %d: got %d, %#v; %d have arrived", seed, n, err, want)
			}
		}
	})
}

func TestWaitingCallsShareAFailedConnect(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		var connects atomic.Int64
		r := newRedialer(false, func(l *link) (int64, error) {
			if connects.Add(1) == 1 {
				<-l.life.Done()
				return 0, errHungUp
			}
			return connects.Load(), nil
		})
		use := func() (int, error) {
			return r.use(t.Context(), func(_ context.Context, _ *link, client int64) (int, error) { return int(client), nil })
		}
		began := time.Now()
		var shards sync.WaitGroup
		for range 10 {
			shards.Go(func() {
				if _, err := use(); err != errSilent || time.Since(began) != answerTimeout {
					t.Errorf("got %v after %v", err, time.Since(began))
				}
			})
		}
		shards.Wait()
		for range 2 {
			if client, err := use(); client != 2 || err != nil {
				t.Errorf("got the client %d, %v", client, err)
			}
		}
		r.Close()
		if _, err := use(); !errors.Is(err, errClosed) {
			t.Errorf("after Close: %v", err)
		}
	})
}
