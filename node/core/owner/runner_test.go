package owner

import (
	"context"
	"errors"
	"log/slog"
	"slices"
	"sync"
	"sync/atomic"
	"testing"
	"testing/synctest"
	"time"

	"dormouse/actors/endpoint"
	"dormouse/codec/ids"
)

// runnerRig is a node of three shards with one job, which notes its calls.
type runnerRig struct {
	Gate // only Leads is called
	t    *testing.T
	door *Door
	*Runner

	mu    sync.Mutex
	led   map[ids.Shard]bool
	calls []ids.Shard
	ctx   map[ids.Shard]context.Context
}

func withRunner(t *testing.T, delay time.Duration, job Job, test func(r *runnerRig)) {
	synctest.Test(t, func(t *testing.T) {
		r := &runnerRig{t: t, led: map[ids.Shard]bool{0: true, 2: true}, ctx: map[ids.Shard]context.Context{}}
		r.door = NewDoor(Options{Env: &endpoint.Env{Shards: 3}, Logger: slog.New(slog.DiscardHandler)})
		r.door.Open(r)
		r.Runner = r.door.NewRunner("test", func(ctx context.Context, at Here) (time.Time, error) {
			r.mu.Lock()
			r.calls, r.ctx[at.Shard()] = append(r.calls, at.Shard()), ctx
			r.mu.Unlock()
			return job(ctx, at)
		})
		r.Delay = delay
		go r.Run(t.Context())
		test(r)
	})
}

func (r *runnerRig) Leads(shard ids.Shard) bool {
	r.mu.Lock()
	defer r.mu.Unlock()
	return r.led[shard]
}

func (r *runnerRig) setLed(shard ids.Shard, led bool) {
	r.mu.Lock()
	defer r.mu.Unlock()
	r.led[shard] = led
}

// after lets time pass, and checks for which shards the job was called since the last check.
func (r *runnerRig) after(d time.Duration, want ...ids.Shard) {
	r.t.Helper()
	<-time.After(d)
	synctest.Wait()
	r.mu.Lock()
	defer r.mu.Unlock()
	if !slices.Equal(r.calls, want) {
		r.t.Errorf("the job was called for %v, want %v", r.calls, want)
	}
	r.calls = nil
}

func hourly(context.Context, Here) (time.Time, error) { return time.Now().Add(time.Hour), nil }

func TestRunnerCallsAJobWhenItIsDue(t *testing.T) {
	withRunner(t, time.Minute, hourly, func(r *runnerRig) {
		r.after(59 * time.Second)
		r.after(time.Second, 0, 2)
		r.Wake(1) // not led here
		r.Wake(2)
		r.after(0, 2)
		r.after(time.Hour - time.Second)
		r.after(time.Second, 0, 2)
	})
}

func TestRunnerFollowsTheLead(t *testing.T) {
	withRunner(t, 0, hourly, func(r *runnerRig) {
		r.after(0, 0, 2)
		first := r.ctx[2]
		r.door.LeadLost(2)
		r.door.LeadGained(2)
		r.after(0, 2)
		if first.Err() == nil || r.ctx[2].Err() != nil || r.ctx[0].Err() != nil {
			t.Errorf("contexts of the lost lead, the new one and another: %v, %v, %v", first.Err(), r.ctx[2].Err(), r.ctx[0].Err())
		}
		r.setLed(0, false) // and nobody tells the runner
		r.setLed(1, true)
		r.after(pollEvery, 1)
		if r.ctx[0].Err() == nil {
			t.Error("the work goes on in a shard that is not led")
		}
	})
}

func TestRunnerKeepsAWakeThatComesDuringTheJob(t *testing.T) {
	var rig atomic.Pointer[runnerRig]
	var once sync.Once
	withRunner(t, time.Second, func(ctx context.Context, at Here) (time.Time, error) {
		once.Do(func() { rig.Load().Wake(at.Shard()) })
		return hourly(ctx, at)
	}, func(r *runnerRig) {
		rig.Store(r)
		r.after(time.Second, 0, 2, 0)
	})
}

func TestRunnerRepeatsAFailedJobSooner(t *testing.T) {
	withRunner(t, 0, func(context.Context, Here) (time.Time, error) {
		return time.Now().Add(24 * time.Hour), errors.New("a shard cannot be read")
	}, func(r *runnerRig) {
		r.after(0, 0, 2)
		r.after(retryAfter, 0, 2)
	})
}
