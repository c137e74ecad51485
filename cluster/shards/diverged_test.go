package shards_test

import (
	"context"
	"maps"
	"sync/atomic"
	"testing"
	"testing/synctest"
	"time"

	"dormouse/cluster/shards"
	"dormouse/codec/ids"
	"dormouse/codec/wire"
	"dormouse/internal/testkit/disk"
)

var runs atomic.Uint64

func withHistory(o *shards.Options) {
	o.Run = runs.Add(1)
}

// threeWithHistory returns three voters of shard 0, of which the first leads.
func (w *net) threeWithHistory(more ...func(*shards.Options)) (a, b, c *member) {
	more = append(more, withHistory)
	a, b, c = w.start(1, disk.New(), true, more...), w.start(2, disk.New(), false, more...), w.start(3, disk.New(), false, more...)
	w.until("a leader", func() bool { return w.leader(0) != nil })
	for _, id := range []ids.Node{2, 3} {
		for _, change := range []shards.Change{shards.AddLearner, shards.Promote} {
			w.until("the group grows", func() bool { return a.change(0, change, id) == nil })
		}
	}
	w.store("common", a, b, c)
	return a, b, c
}

// store writes a key through the leader, and waits until the given members have it.
func (w *net) store(key string, at ...*member) {
	w.t.Helper()
	w.until("a commit of "+key, func() bool { return w.leader(0) != nil && w.leader(0).propose(0, put(key, "yes")) == nil })
	for _, m := range at {
		w.until("a copy of "+key, func() bool { return m.get(0, key) == "yes" })
	}
}

func (m *member) divergence() shards.Divergence {
	s, _ := m.engine.Status(0)
	return s.Diverged
}

func (w *net) resync(m *member) chan error {
	done := make(chan error, 1)
	m.engine.Resync(0, w.leader(0).id, func() error { return nil }, func(err error) { done <- err })
	return done
}

const allWrites = 1 << 30

func TestConflictingHistoryIsKept(t *testing.T) {
	for name, c := range map[string]struct{ hasElection, isRemoved bool }{
		"in an earlier term": {}, "in the same term": {hasElection: true}, "after its removal": {isRemoved: true},
	} {
		t.Run(name, func(t *testing.T) {
			in(t, 1, func(w *net) {
				intact, reverted, early := w.threeWithHistory()
				if c.hasElection {
					intact, early = early, intact
				}
				snapshot := w.crash(reverted, allWrites)
				reverted = w.start(2, snapshot.Crash(allWrites), false, withHistory)
				earlyDisk := w.crash(early, allWrites)
				w.store("lost", intact)
				intactDisk := w.crash(intact, allWrites)
				w.crash(reverted, 0)

				w.start(2, snapshot.Crash(allWrites), false, withHistory)
				w.store("new", w.start(early.id, earlyDisk, false, withHistory))
				if c.isRemoved {
					w.until("the removal", func() bool { return w.leader(0).change(0, shards.Remove, intact.id) == nil })
				}
				intact = w.start(intact.id, intactDisk, false, withHistory)
				w.until("the conflict is found", func() bool { return intact.divergence() == shards.ConflictingHistory })
				intact = w.start(intact.id, w.crash(intact, 0), false, withHistory)
				<-time.After(time.Minute)
				w.store("newer")
				if intact.get(0, "lost") != "yes" || intact.get(0, "newer") == "yes" || w.leader(0).divergence() != 0 {
					t.Fatal("the replica has not been kept as it was")
				}

				err := <-w.resync(intact)
				w.until("the replica is discarded", func() bool { return err == nil && intact.divergence() == 0 && intact.get(0, "lost") != "yes" })
				if !c.isRemoved {
					w.store("newest", intact)
				}
			})
		})
	}
}

func TestDifferingReplicaVotesButNeverServes(t *testing.T) {
	in(t, 1, func(w *net) {
		var digests [4]map[wire.Class]string
		gate := make(chan struct{})
		var isGated atomic.Bool
		a, b, c := w.threeWithHistory(func(o *shards.Options) {
			self, fetch := o.Self, o.Fetch
			o.Events.Compare = func(shard ids.Shard, _ uint64, state shards.Moment) {
				defer state.Close()
				digests[self], _ = shards.DigestState(state, shard, func(int) error { return nil })
			}
			o.Fetch = func(ctx context.Context, from ids.Node, request []byte) ([]byte, error) {
				response, err := fetch(ctx, from, request)
				if isGated.Load() {
					<-gate
				}
				return response, err
			}
		})
		expectSuccess := func(err error) {
			if err != nil {
				t.Error(err)
			}
		}
		expectSuccess(a.disk.Commit([]wire.ShardBatch{{Batch: put("stray", "yes")}}, true))
		a.engine.Propose(0, put("before", "yes"), expectSuccess)
		a.engine.Compare(0, 1, expectSuccess)
		w.store("after", a, b, c)
		if maps.Equal(digests[1], digests[2]) || !maps.Equal(digests[2], digests[3]) {
			t.Fatalf("the digests are %v", digests)
		}

		w.crash(c, 0)
		a.engine.MarkDifferent(0, expectSuccess)
		w.until("the intact replica leads", func() bool { return w.leader(0) == b })
		isGated.Store(true)
		done := w.resync(a)
		synctest.Wait()
		w.store("during the repair", b)
		close(gate)
		expectSuccess(<-done)
		w.store("later", a)
		if a.get(0, "stray") == "yes" || a.get(0, "during the repair") != "yes" || a.divergence() != 0 {
			t.Error("the replica has not been repaired")
		}
	})
}

func TestRepairGivesWayToAMembershipChange(t *testing.T) {
	in(t, 1, func(w *net) {
		gate := make(chan struct{})
		var isGated atomic.Bool
		a, b, c := w.threeWithHistory(func(o *shards.Options) {
			fetch := o.Fetch
			o.Fetch = func(ctx context.Context, from ids.Node, request []byte) ([]byte, error) {
				response, err := fetch(ctx, from, request)
				if isGated.Load() {
					<-gate
				}
				return response, err
			}
		})
		isGated.Store(true)
		done := w.resync(b)
		synctest.Wait()
		w.until("the removal", func() bool { return a.change(0, shards.Remove, c.id) == nil })
		<-time.After(time.Second)
		status, _ := b.engine.Status(0)
		close(gate)
		err := <-done
		if len(status.Voters) != 2 || err == nil {
			t.Errorf("the replica under repair knew the voters %v, and the repair returned %v", status.Voters, err)
		}
		w.store("later", a, b)
	})
}
