package shards_test

import (
	"fmt"
	"testing"
	"time"

	"dormouse/cluster/shards"
	"dormouse/codec/wire"
	"dormouse/internal/testkit/disk"
	"dormouse/internal/testkit/suite"
)

// loaded writes to shard 0 without a pause, some 20 kB a second, until it is ended.
func (w *net) loaded() (end func()) {
	stop, stopped := make(chan struct{}), make(chan struct{})
	go func() {
		defer close(stopped)
		for i := 0; ; i++ {
			select {
			case <-stop:
				return
			case <-time.After(10 * time.Millisecond):
			}
			w.mu.Lock()
			l := w.leader(0)
			w.mu.Unlock()
			if l != nil {
				l.engine.Propose(0, put(fmt.Sprintf("load %d", i%50), string(make([]byte, 200))), func(error) {})
			}
		}
	}()
	return func() { close(stop); <-stopped }
}

// TestAStateArrivesUnderLoad though far more is written meanwhile than a log keeps,
// and the log is short again afterwards.
func TestAStateArrivesUnderLoad(t *testing.T) {
	suite.Integration(t)
	in(t, 1, func(w *net) {
		options := func(o *shards.Options) {
			o.LogBytes, o.PartBytes, o.FetchBytes = 16<<10, 4<<10, 20<<10
		}
		a := w.start(1, disk.New(), true, options)
		w.until("it leads", func() bool { return w.leader(0) == a })
		for i := range 400 {
			if err := a.propose(0, put(fmt.Sprintf("key %d", i), string(make([]byte, 1000)))); err != nil {
				t.Fatal(err)
			}
		}
		end := w.loaded()
		defer end()
		b := w.start(2, disk.New(), false, options)
		w.until("it learns", func() bool { return a.change(0, shards.AddLearner, 2) == nil })
		<-time.After(time.Minute)
		if err := a.change(0, shards.Promote, 2); err != nil {
			t.Errorf("a minute of writing later: %v", err)
		}
		if n := b.engine.Stats().Installed; n == 0 || n > 2 {
			t.Errorf("%d states were installed", n)
		}
		w.until("the log is short again", func() bool { return a.logBytes() <= 16<<10 })
	})
}

func (m *member) logBytes() (bytes int) {
	_ = m.disk.Scan(0, wire.ClassLog, nil, nil, false, func(_, value []byte) bool { bytes += len(value); return true })
	return bytes
}

// TestALeaderRestartsWithALongLog that it held for a member that never came to its end.
func TestALeaderRestartsWithALongLog(t *testing.T) {
	in(t, 1, func(w *net) {
		options := func(o *shards.Options) { o.LogBytes, o.PartBytes, o.FetchBytes = 16<<10, 1, 1 }
		a := w.start(1, disk.New(), true, options)
		w.writes("first")
		w.start(2, disk.New(), false, options)
		w.changes(shards.AddLearner, 2)
		w.until("the log is long", func() bool {
			err := a.propose(0, put("again", string(make([]byte, 1000))))
			return err == nil && a.logBytes() > 200<<10
		})
		w.crash(w.nodes[2], 0)
		a = w.start(1, w.crash(a, 0), false, options)
		w.changes(shards.Remove, 2)
		w.writes("last")
		w.until("the log is short", func() bool { return a.logBytes() <= 16<<10 })
		if a.get(0, "first") != "v" || a.get(0, "last") != "v" {
			t.Error("something is lost")
		}
	})
}
