package owner

import (
	"context"
	"errors"
	"slices"
	"sync"
	"sync/atomic"
	"testing"
	"testing/synctest"
	"time"

	"dormouse/actors/endpoint"
	"dormouse/codec/ids"
	"dormouse/internal/util/timing"
)

const commitTime = 5 * time.Millisecond

// batchLog records which items are changed at the same moment.
type batchLog struct {
	mu      sync.Mutex
	last    time.Time
	batches [][]int
}

// change notes an item, and waits for its commit.
func (l *batchLog) change(item int) error {
	l.mu.Lock()
	if now := time.Now(); now != l.last {
		l.last = now
		l.batches = append(l.batches, nil)
	}
	l.batches[len(l.batches)-1] = append(l.batches[len(l.batches)-1], item)
	l.mu.Unlock()
	<-time.After(commitTime)
	return nil
}

func upTo(n int) (items []int) {
	for i := range n {
		items = append(items, i)
	}
	return items
}

func oneOfFourShards(item int) ids.Shard { return ids.Shard(item % 4) }

func newLoneDoor() *Door { return NewDoor(Options{Env: &endpoint.Env{Shards: 4}}) }

func TestChangeAllCommitsTheItemsOfAShardTogether(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		var log batchLog
		items := upTo(4 * maxWindow)
		if err := ChangeAll(t.Context(), newLoneDoor(), items, oneOfFourShards, log.change); err != nil {
			t.Fatal(err)
		}
		if changed := slices.Sorted(slices.Values(slices.Concat(log.batches...))); len(log.batches) != 4 || !slices.Equal(changed, items) {
			t.Fatalf("%d items were changed in %d batches", len(changed), len(log.batches))
		}
		for i, batch := range log.batches {
			if slices.ContainsFunc(batch, func(item int) bool { return oneOfFourShards(item) != ids.Shard(i) }) {
				t.Errorf("batch %d mixes shards", i)
			}
		}
	})
}

func TestChangeAllBeginsNoItemAfterAFailure(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		failure := errors.New("the shard has no leader")
		var finished atomic.Int64
		err := ChangeAll(t.Context(), newLoneDoor(), upTo(4*maxWindow), oneOfFourShards, func(item int) error {
			if item == 0 {
				return failure
			}
			<-time.After(commitTime)
			finished.Add(1)
			return nil
		})
		if err != failure || finished.Load() != maxWindow-1 {
			t.Errorf("got %v after %d changes", err, finished.Load())
		}
	})
}

func TestASlowItemDoesNotHoldUpTheOthers(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		const slowTime = time.Minute
		began := time.Now()
		err := ChangeAll(t.Context(), newLoneDoor(), upTo(8*maxWindow), oneOfFourShards, func(item int) error {
			wait := commitTime
			if item == 0 {
				wait = slowTime
			}
			<-time.After(wait)
			return nil
		})
		if took := time.Since(began); err != nil || took != slowTime {
			t.Errorf("got %v after %v", err, took)
		}
	})
}

func TestNestedCallsLeaveTheOuterOneMuchOfItsWindow(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		const windows, nested = 8, 2
		d, began := newLoneDoor(), time.Now()
		err := ChangeAll(t.Context(), d, upTo(windows*maxWindow), oneOfFourShards, func(int) error {
			return ChangeAll(t.Context(), d, upTo(nested), oneOfFourShards, func(int) error {
				<-time.After(commitTime)
				return nil
			})
		})
		if took := time.Since(began); err != nil || took > 4*windows*nested*commitTime {
			t.Errorf("got %v after %v", err, took)
		}
	})
}

// The items occupy a loop one after another, and a device waits for the whole window that is ahead of its message.
func TestWindowsAreAsLargeAsTheDevicesTolerate(t *testing.T) {
	const calls, itemsPerCall = 20, 1000
	for _, perItem := range []time.Duration{20 * time.Microsecond, 200 * time.Microsecond, time.Millisecond} {
		synctest.Test(t, func(t *testing.T) {
			var mu sync.Mutex
			var busyUntil time.Time
			var longest, worst time.Duration
			d := newLoneDoor()
			d.Pacer.Delay = func() (time.Duration, time.Duration) {
				mu.Lock()
				defer mu.Unlock()
				sample := max(longest, commitTime)
				longest = 0
				return sample, tolerableDelay
			}
			change := func(int) error {
				mu.Lock()
				busyUntil = timing.Max(busyUntil, time.Now()).Add(perItem)
				wait := time.Until(busyUntil) + commitTime
				longest = max(longest, wait)
				worst = max(worst, wait)
				mu.Unlock()
				<-time.After(wait)
				return nil
			}
			began := time.Now()
			for range calls {
				err := ChangeAll(t.Context(), d, upTo(itemsPerCall), oneOfFourShards, change)
				if err != nil {
					t.Fatal(err)
				}
			}
			withoutDevices := calls * (itemsPerCall*perItem + 2*commitTime)
			if took := time.Since(began); worst > tolerableDelay*5/4 || took > withoutDevices*13/10 {
				t.Errorf("with %v for each item, a device waited for %v, and the work took %v instead of %v", perItem, worst, took, withoutDevices)
			}
		})
	}
}

// A cluster commits the devices' messages in batches, and several windows take samples, so many samples are empty.
func TestWindowShrinksAfterADelayThatTheLastSampleLacks(t *testing.T) {
	for name, tc := range map[string]struct {
		delays []time.Duration // one for each sample
		want   int
	}{
		"late, then silent":  {[]time.Duration{2 * tolerableDelay, 0, 0}, 40},
		"late, then in time": {[]time.Duration{2 * tolerableDelay, commitTime, commitTime}, 40},
		"very late":          {[]time.Duration{0, 20 * tolerableDelay, 0}, 25},
		"just in time":       {[]time.Duration{tolerableDelay, 0, 0}, 100},
		"silent":             {[]time.Duration{0, 0, 0}, 100},
		"in time":            {[]time.Duration{commitTime, 0, 0}, 125},
	} {
		synctest.Test(t, func(t *testing.T) {
			const kind, size = changeKind(1), 100
			delay := commitTime
			p := &Pacer{Delay: func() (time.Duration, time.Duration) { return delay, tolerableDelay }}
			p.firstWindow(kind)
			p.windows = map[changeKind]windowChoice{kind: {size, time.Now()}}
			began, first := time.Now(), 0
			for _, delay = range tc.delays {
				<-time.After(sampleEvery)
				first = p.firstWindow(kind)
			}
			next := p.nextWindow(kind, size, time.Since(began))
			if next != tc.want || first != min(size, tc.want) {
				t.Errorf("%s: the window continues with %d items, and a new call begins with %d", name, next, first)
			}
		})
	}
}

func TestStallTimeoutEndsOnlyWorkWithoutProgress(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		ctx, cancel := WithStallTimeout(t.Context(), 2*commitTime)
		defer cancel()
		if err := ChangeAll(ctx, newLoneDoor(), upTo(10*maxWindow), oneOfFourShards, new(batchLog).change); err != nil {
			t.Errorf("work that makes progress ended with %v", err)
		}
		<-ctx.Done()
		if cause := context.Cause(ctx); cause != context.DeadlineExceeded {
			t.Errorf("the cause is %v", cause)
		}
	})
}

func TestSharedKeyExcludesOnlyLock(t *testing.T) {
	var locks KeyLocks[string]
	ended, cancel := context.WithCancel(t.Context())
	cancel()
	_, first, firstErr := locks.Share(ended, "group")
	_, second, secondErr := locks.Share(ended, "group")
	if err := errors.Join(firstErr, secondErr); err != nil {
		t.Fatal(err)
	}
	first()
	if _, _, err := locks.Lock(ended, "group"); err == nil {
		t.Fatal("a shared key was locked")
	}
	second()
	if _, _, err := locks.Lock(ended, "group"); err != nil {
		t.Fatal(err)
	}
	if _, _, err := locks.Share(ended, "group"); err == nil {
		t.Error("a locked key was shared")
	}
}
