package shards_test

import (
	"errors"
	"testing"
	"testing/synctest"
	"time"

	"dormouse/cluster/shards"
	"dormouse/codec/ids"
	"dormouse/codec/wire"
	"dormouse/internal/testkit/disk"
)

// hanging is a disk whose writes wait while it hangs.
type hanging struct {
	*disk.Disk
	gate chan struct{} // full: it hangs
}

func newHanging() *hanging { return &hanging{disk.New(), make(chan struct{}, 1)} }

func (h *hanging) hang()   { h.gate <- struct{}{} }
func (h *hanging) answer() { <-h.gate }

func (h *hanging) Commit(batches []wire.ShardBatch, sync bool) error {
	h.gate <- struct{}{}
	defer func() { <-h.gate }()
	return h.Disk.Commit(batches, sync)
}

const stuck = 3 * time.Second

func (w *net) startOn(id ids.Node, h *hanging, found bool) *member {
	return w.start(id, h.Disk, found, func(o *shards.Options) { o.Storage, o.Stuck = h, stuck })
}

// answered is the answer to a proposal or a read, and how long it took.
func answered(t *testing.T, ask func(done func(error))) (time.Duration, error) {
	t.Helper()
	begun, done := time.Now(), make(chan error, 1)
	ask(func(err error) { done <- err })
	select {
	case err := <-done:
		return time.Since(begun), err
	case <-time.After(time.Minute):
		t.Fatal("nobody answers")
		return 0, nil
	}
}

// TestALeaderWhoseDiskHangsStandsDown: it refuses what comes, others lead, and it follows
// them when its disk answers. That happens again and again, to each of the nodes.
func TestALeaderWhoseDiskHangsStandsDown(t *testing.T) {
	in(t, 2, func(w *net) {
		disks := map[ids.Node]*hanging{1: newHanging(), 2: newHanging(), 3: newHanging()}
		w.startOn(1, disks[1], true)
		w.startOn(2, disks[2], false)
		w.startOn(3, disks[3], false)
		w.grow(2)
		w.grow(3)
		for round := range 6 {
			was := w.leader(0)
			disks[was.id].hang()
			for _, ask := range []func(func(error)){
				func(done func(error)) { was.engine.Propose(0, put("doubt", "v"), done) }, // is on its way
				func(done func(error)) { was.engine.Propose(0, put("never", "v"), done) },
				func(done func(error)) { was.engine.Read(0, done) },
				func(done func(error)) { was.engine.Read(ids.System, done) },
			} {
				if took, err := answered(t, ask); !errors.Is(err, shards.ErrNotLeader) && !errors.Is(err, shards.ErrLeadershipLost) || took > stuck+time.Second {
					t.Errorf("round %d: %v after %v", round, err, took)
				}
			}
			w.until("another leads", func() bool {
				st, _ := was.engine.Status(0)
				l := w.leader(0)
				return !st.Leads && l != nil && l != was
			})
			if _, err := answered(t, func(done func(error)) { w.leader(0).engine.Propose(0, put("a", string(rune('a'+round))), done) }); err != nil {
				t.Fatal(err)
			}
			if round%2 == 0 {
				<-time.After(time.Minute) // in the bubble
			}
			disks[was.id].answer()
			w.until("it follows", func() bool {
				return was.get(0, "a") == string(rune('a'+round)) && w.leader(0) != nil && w.leader(1) != nil
			})
			if was.get(0, "never") != "" {
				t.Error("what was refused is there")
			}
		}
	})
}

// TestANodeThatIsAloneAndHangs refuses quickly, and leads again when its disk answers,
// with all that was on its way applied.
func TestANodeThatIsAloneAndHangs(t *testing.T) {
	in(t, 1, func(w *net) {
		h := newHanging()
		m := w.startOn(1, h, true)
		synctest.Wait()
		for range 3 {
			before, _ := m.engine.Status(0)
			h.hang()
			_, doubt := answered(t, func(done func(error)) { m.engine.Propose(0, put("a", "doubt"), done) })
			took, later := answered(t, func(done func(error)) { m.engine.Propose(0, put("b", "never"), done) })
			if !errors.Is(doubt, shards.ErrLeadershipLost) || !errors.Is(later, shards.ErrNotLeader) || took > time.Second {
				t.Errorf("%v, %v after %v", doubt, later, took)
			}
			h.answer()
			w.until("it leads again", func() bool { st, _ := m.engine.Status(0); return st.Leads && st.Term > before.Term })
			if m.get(0, "a") != "doubt" || m.get(0, "b") != "" {
				t.Errorf("%q, %q", m.get(0, "a"), m.get(0, "b"))
			}
			if err := m.propose(0, put("a", "again")); err != nil {
				t.Fatal(err)
			}
		}
	})
}

// TestASlowDiskIsNoHangingOne: nobody stands down for a write that takes less.
func TestASlowDiskIsNoHangingOne(t *testing.T) {
	in(t, 1, func(w *net) {
		h := newHanging()
		m := w.startOn(1, h, true)
		synctest.Wait()
		before, _ := m.engine.Status(0)
		for range 5 {
			h.hang()
			time.AfterFunc(stuck-stuck/10, h.answer)
			if err := m.propose(0, put("a", "v")); err != nil {
				t.Error(err)
			}
		}
		if now, _ := m.engine.Status(0); now.Term != before.Term {
			t.Errorf("another term: %+v", now)
		}
	})
}
