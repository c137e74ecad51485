package shards_test

import (
	"context"
	"sync/atomic"
	"testing"
	"time"

	"dormouse/cluster/shards"
	"dormouse/codec/ids"
	"dormouse/internal/testkit/disk"
)

func TestEmptyReplicaElectsNoOutdatedLeader(t *testing.T) {
	in(t, 1, func(w *net) {
		w.start(1, disk.New(), true)
		outdated := w.start(2, disk.New(), false)
		var cannotCopy atomic.Bool
		returning := w.start(3, disk.New(), false, func(o *shards.Options) {
			fetch := o.Fetch
			o.Fetch = func(ctx context.Context, from ids.Node, request []byte) ([]byte, error) {
				if cannotCopy.Load() {
					<-ctx.Done()
					return nil, ctx.Err()
				}
				return fetch(ctx, from, request)
			}
		})
		w.grow(2)
		w.grow(3)
		<-time.After(time.Second)
		oldDisk := w.crash(outdated, 0)
		w.start(4, disk.New(), false)
		w.grow(4)
		leader := w.leader(0)
		w.until("node 3 is removed", func() bool { return leader.change(0, shards.Remove, 3) == nil })
		w.until("its replica is gone", func() bool {
			_, exists := returning.engine.Status(0)
			return !exists
		})
		cannotCopy.Store(true)
		w.until("it is added again", func() bool { return leader.change(0, shards.AddLearner, 3) == nil })
		<-time.After(time.Second)
		w.crash(leader, 0)
		w.crash(w.nodes[4], 0)
		outdated = w.start(2, oldDisk, false)
		for range 100 {
			<-time.After(100 * time.Millisecond)
			if s, _ := outdated.engine.Status(0); s.Leader == 2 {
				w.t.Fatalf("a node that lacks committed entries was elected: %+v", s)
			}
		}
	})
}
