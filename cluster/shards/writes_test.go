package shards_test

import (
	"errors"
	"fmt"
	"sync"
	"sync/atomic"
	"testing"
	"time"

	"dormouse/cluster/shards"
	"dormouse/codec/ids"
	"dormouse/codec/wire"
	"dormouse/internal/testkit/disk"
)

// timedDisk takes simulated time for each sync, and for each shard's part of a write to the states.
type timedDisk struct {
	*disk.Disk
	sync, apply atomic.Int64
}

func (d *timedDisk) Commit(batches []wire.ShardBatch, sync bool) error {
	delay := d.apply.Load() * int64(len(batches))
	if sync {
		delay = d.sync.Load()
	}
	<-time.After(time.Duration(delay))
	return d.Disk.Commit(batches, sync)
}

func TestHeartbeatsContinueDuringASlowSync(t *testing.T) {
	in(t, 2, func(w *net) {
		d := &timedDisk{Disk: disk.New()}
		leader := w.start(1, d.Disk, true, func(o *shards.Options) { o.Storage, o.Workers, o.Stuck = d, 0, stuck })
		for id := ids.Node(2); id <= 3; id++ {
			w.start(id, disk.New(), false)
			w.grow(id)
		}
		before, _ := leader.engine.Status(0)
		d.sync.Store(int64(2 * time.Second))
		for range 20 {
			done := make(chan error, 1)
			leader.engine.Propose(0, put("k", "v"), func(err error) { done <- err })
			<-time.After(time.Second)
			took, err := answered(t, func(done func(error)) { leader.engine.Read(1, done) })
			err = errors.Join(err, <-done)
			if took != 0 || err != nil {
				w.t.Fatalf("a read of another shard took %v: %v", took, err)
			}
		}
		if after, _ := leader.engine.Status(0); after.Term != before.Term {
			w.t.Errorf("there was an election: %+v", after)
		}
	})
}

func TestAnswerWaitsForTheSyncOfAMajority(t *testing.T) {
	in(t, 1, func(w *net) {
		leader := w.start(1, disk.New(), true)
		for id := ids.Node(2); id <= 3; id++ {
			d := &timedDisk{Disk: disk.New()}
			d.sync.Store(int64(id) * int64(100*time.Millisecond))
			w.start(id, d.Disk, false, func(o *shards.Options) { o.Storage = d })
			w.grow(id)
		}
		<-time.After(5 * time.Second)
		took, err := answered(t, func(done func(error)) { leader.engine.Propose(0, put("k", "v"), done) })
		if took != 200*time.Millisecond || err != nil {
			w.t.Errorf("answered after %v: %v", took, err)
		}
	})
}

func TestWorkersApplyInParallel(t *testing.T) {
	took := map[int]time.Duration{}
	for _, workers := range []int{1, 4} {
		in(t, 16, func(w *net) {
			d := &timedDisk{Disk: disk.New()}
			d.apply.Store(int64(time.Millisecond))
			m := w.start(1, d.Disk, true, func(o *shards.Options) { o.Storage, o.Workers, o.Linger = d, workers, -1 })
			<-time.After(time.Second)
			began := time.Now()
			var clients sync.WaitGroup
			for _, s := range all(w.n) {
				clients.Go(func() {
					for i := range 50 {
						err := m.propose(s, put("k", fmt.Sprint(i)))
						if err != nil || m.get(s, "k") != fmt.Sprint(i) {
							w.t.Errorf("write %d is not visible after its answer: %v", i, err)
						}
					}
				})
			}
			clients.Wait()
			took[workers] = time.Since(began)
		})
	}
	t.Logf("the time by the number of workers: %v", took)
	if took[4]*3 > took[1] {
		t.Error("four workers are not three times as fast as one")
	}
}
