package shards_test

import (
	"fmt"
	"strings"
	"testing"
	"testing/synctest"
	"time"

	"dormouse/cluster/shards"
	"dormouse/codec/ids"
	"dormouse/codec/wire"
	"dormouse/internal/testkit/disk"
)

// trio starts three voters of shard 0. The first leads.
func (w *net) trio() (a, b, c *member) {
	a, b, c = w.start(1, disk.New(), true), w.start(2, disk.New(), false), w.start(3, disk.New(), false)
	w.grow(2)
	w.grow(3)
	return a, b, c
}

// write commits so many records of 1 KiB, one after the other, and lets followers hear of it.
func (w *net) write(m *member, s ids.Shard, from, to int) {
	w.t.Helper()
	for i := from; i < to; i++ {
		err := m.propose(s, put(fmt.Sprint(i), strings.Repeat("v", 1<<10)))
		if err != nil {
			w.t.Fatal(err)
		}
		synctest.Wait()
	}
}

func (m *member) records(s ids.Shard, class wire.Class) (n int) {
	_ = m.disk.Scan(s, class, nil, nil, false, func(_, _ []byte) bool { n++; return true })
	return n
}

// The disk lets each append to the log overtake the unsynced changes before it, as the real store does.
func TestAcknowledgedChangesReturnFromTheLogAfterACrash(t *testing.T) {
	in(t, 1, func(w *net) {
		a := w.start(1, disk.New(), true)
		written := 0
		mostLost := 0
		for _, more := range []int{1, 10, 23, 40, 77} {
			w.until("the node leads", func() bool { return w.leader(0) == a })
			w.write(a, 0, written, written+more)
			written += more
			a.disk = w.crash(a, 0)
			mostLost = max(mostLost, written-a.records(0, wire.ClassMeta))
			a = w.start(1, a.disk, false)
			w.until("the node leads again", func() bool { return w.leader(0) == a })
			if n := a.records(0, wire.ClassMeta); n != written {
				t.Fatalf("the node has %d records of %d", n, written)
			}
		}
		if mostLost < 5 {
			t.Errorf("the crashes have lost at most %d changes", mostLost)
		}
	})
}

func TestAFollowerStoresAllBeforeItLeadsOrCloses(t *testing.T) {
	in(t, 1, func(w *net) {
		a, b, c := w.trio()
		w.write(a, 0, 0, 10)
		c.engine.Close()
		if n := c.records(0, wire.ClassMeta); n < 9 { // it has not heard that the last is committed
			t.Errorf("a closed follower has %d records of 10", n)
		}
		err := a.change(0, shards.Transfer, b.id)
		if err != nil {
			t.Fatal(err)
		}
		synctest.Wait()
		if n := b.records(0, wire.ClassMeta); w.leader(0) != b || n != 10 {
			t.Errorf("the new leader has %d records of 10", n)
		}
	})
}

func TestALaggardGetsEntriesThatItsNewLeaderHasInMemoryAlone(t *testing.T) {
	in(t, 1, func(w *net) {
		a := w.start(1, disk.New(), true, func(o *shards.Options) { o.LogBytes, o.HoldBytes = 16<<10, 16<<10 })
		b, c := w.start(2, disk.New(), false), w.start(3, disk.New(), false)
		w.grow(2)
		w.grow(3)
		w.write(a, 0, 0, 1)
		d := w.crash(c, 0)
		w.write(a, 0, 1, 60)
		<-time.After(time.Second) // the leader gives up the laggard's entries, so the follower need not retain them either
		w.write(a, 0, 60, 200)
		if n := b.records(0, wire.ClassLog); n > 100 {
			t.Errorf("the follower's disk has %d entries of 200", n)
		}
		w.crash(a, 0)
		c = w.start(c.id, d, false)
		w.until("the laggard has all", func() bool { return c.records(0, wire.ClassMeta) == 200 })
		if c.engine.Stats().Installed != 0 {
			t.Error("it had to copy the state")
		}
	})
}
