package shards_test

import (
	"sync/atomic"
	"testing"
	"time"

	"dormouse/cluster/shards"
	"dormouse/codec/ids"
	"dormouse/codec/wire"
	"dormouse/internal/testkit/disk"
)

// slowDisk needs two syncs for a synced write, as a store does that is already syncing for another writer.
type slowDisk struct {
	*disk.Disk
	delay    atomic.Int64
	measured atomic.Int64
}

func (d *slowDisk) Commit(batches []wire.ShardBatch, sync bool) error {
	for i := 0; sync && i < 2; i++ {
		delay := d.delay.Load()
		<-time.After(time.Duration(delay)) // in the bubble
		d.measured.Store(delay)
	}
	return d.Disk.Commit(batches, sync)
}

func (w *net) threeOnSlowDisks() map[ids.Node]*slowDisk {
	disks := map[ids.Node]*slowDisk{}
	for id := ids.Node(1); id <= 3; id++ {
		d := &slowDisk{Disk: disk.New()}
		disks[id] = d
		w.start(id, d.Disk, id == 1, func(o *shards.Options) {
			o.Storage = d
			o.Stuck = stuck
			o.SyncTime = func() time.Duration { return time.Duration(d.measured.Load()) }
		})
	}
	w.grow(2)
	w.grow(3)
	return disks
}

func TestALeaderStaysWhenAllDisksBecomeSlow(t *testing.T) {
	for _, delay := range []time.Duration{time.Second, 2 * time.Second, 2800 * time.Millisecond} {
		in(t, 1, func(w *net) {
			for _, d := range w.threeOnSlowDisks() {
				d.delay.Store(int64(delay))
			}
			leader := w.leader(0)
			for range 10 {
				err := leader.propose(0, put("a", "v"))
				if err != nil {
					t.Fatalf("with syncs of %v: %v", delay, err)
				}
			}
		})
	}
}

// A candidate must also wait for a voter whose disk is slower than its own.
func TestSlowDisksElectALeader(t *testing.T) {
	for _, slow := range [][]ids.Node{{2}, {2, 3}} {
		in(t, 1, func(w *net) {
			disks := w.threeOnSlowDisks()
			for _, id := range slow {
				disks[id].delay.Store(int64(2 * time.Second))
			}
			w.crash(w.nodes[1], 0)
			<-time.After(2 * time.Minute) // in the bubble
			w.until("another node leads", func() bool { return w.leader(0) != nil })
			err := w.leader(0).propose(0, put("a", "v"))
			if err != nil {
				t.Errorf("with the slow disks %d: %v", slow, err)
			}
		})
	}
}
