package shards_test

import (
	"errors"
	"fmt"
	"testing"
	"time"

	"dormouse/cluster/shards"
	"dormouse/codec/ids"
	"dormouse/codec/wire"
	"dormouse/internal/testkit/disk"
)

func withRate(bytes int) func(*shards.Options) {
	return func(o *shards.Options) { withShortLog(o); o.FetchBytes = bytes }
}

// startFilled starts node 1 with a state of the given size in each shard.
func (w *net) startFilled(bytes int, options ...func(*shards.Options)) *member {
	m := w.start(1, disk.New(), true, append(options, func(o *shards.Options) {
		o.StateBytes = func(ids.Shard) (int64, error) { return int64(bytes), nil }
	})...)
	for _, s := range all(w.n) {
		w.fill(s, bytes)
	}
	return m
}

func (w *net) addLearner(s ids.Shard, n ids.Node) {
	w.until("a learner is added", func() bool { l := w.leader(s); return l != nil && l.change(s, shards.AddLearner, n) == nil })
}

// takes checks that a condition becomes true after 90 to 120 % of the given time.
func (w *net) takes(want time.Duration, done func() bool) {
	w.t.Helper()
	began := time.Now()
	for !done() && time.Since(began) < 2*want {
		<-time.After(want / 100)
	}
	if took := time.Since(began); took < want*9/10 || took > want*12/10 {
		w.t.Errorf("it took %v, want about %v", took, want)
	}
}

func TestTheRateLimitsTheSumOfANodesTransfers(t *testing.T) {
	const state, slow, fast = 512 << 10, 128 << 10, 64 << 20
	for _, c := range []struct {
		name             string
		sender, receiver int
		receivers        ids.Node
		want             time.Duration
	}{
		{"the same rate at both ends", slow, slow, 1, 16 * time.Second},
		{"a slow receiver", fast, slow, 1, 16 * time.Second},
		{"a sender with two receivers", slow, fast, 2, 32 * time.Second},
		{"a part takes longer than a session may be idle", fast, slow / 16, 1, 256 * time.Second},
	} {
		t.Run(c.name, func(t *testing.T) {
			in(t, 4, func(w *net) {
				w.startFilled(state, withRate(c.sender), func(o *shards.Options) { o.PartBytes = state / 2 })
				for n := range c.receivers {
					w.start(2+n, disk.New(), false, withRate(c.receiver))
					for _, s := range all(4) {
						w.addLearner(s, 2+n)
					}
				}
				w.takes(c.want, func() bool {
					if list := w.nodes[2].engine.Transfers(); len(list) > 2 {
						t.Fatalf("too many transfers at once: %v", list)
					}
					return w.nodes[2].engine.Stats().Installed == 4 && w.nodes[1+c.receivers].engine.Stats().Installed == 4
				})
			})
		})
	}
}

func TestSendingAndReceivingShareTheRate(t *testing.T) {
	in(t, 2, func(w *net) {
		a := w.startFilled(512<<10, withRate(0))
		b, c := w.start(2, disk.New(), false, withRate(0)), w.start(3, disk.New(), false, withRate(0))
		w.addLearner(0, 2)
		w.changes(shards.Promote, 2)
		w.leads(2)
		b.engine.SetTransferRate(64 << 10)
		w.addLearner(0, 3)
		w.addLearner(1, 2)
		w.takes(16*time.Second, func() bool { return b.engine.Stats().Installed == 2 && c.engine.Stats().Installed == 1 })
		w.awaitSameState(a, c)
	})
}

func TestARunningTransferReportsProgressAndFollowsTheRate(t *testing.T) {
	in(t, 1, func(w *net) {
		const state = 1 << 20
		a, b := w.startFilled(state, withRate(state/20)), w.start(2, disk.New(), false, withRate(0))
		w.addLearner(0, 2)
		<-time.After(10 * time.Second)
		for m, peer := range map[*member]ids.Node{a: 2, b: 1} {
			list := m.engine.Transfers()
			if len(list) != 1 || list[0].Peer != peer || list[0].Incoming != (m == b) || list[0].Total != state ||
				list[0].Done < state*45/100 || list[0].Done > state*55/100 {
				t.Errorf("node %v reports %+v halfway", m.id, list)
			}
		}
		a.engine.SetTransferRate(state / 8)
		w.takes(4*time.Second, func() bool { return len(a.engine.Transfers())+len(b.engine.Transfers()) == 0 })
	})
}

func TestAnInterruptedCopyLeavesNothingBehind(t *testing.T) {
	for name, interrupt := range map[string]func(*net, *member) *member{
		"a crash": func(w *net, b *member) *member {
			w.isolate(2, true)
			return w.start(2, w.crash(b, b.disk.Unsynced()/2), false, withRate(0))
		},
		"a lost sender": func(w *net, b *member) *member { w.isolate(2, true); return b },
		"a full disk":   func(_ *net, b *member) *member { b.disk.SetFull(errors.New("full")); return b },
	} {
		t.Run(name, func(t *testing.T) {
			in(t, 1, func(w *net) {
				a, b := w.startFilled(512<<10, withRate(128<<10)), w.start(2, disk.New(), false, withRate(0))
				w.addLearner(0, 2)
				w.until("half has arrived", func() bool { return b.records(0, wire.ClassMeta) >= 16 })
				b = interrupt(w, b)
				w.until("it is deleted", func() bool { return b.records(0, wire.ClassMeta)+b.records(0, wire.ClassStaged) == 0 })
				w.isolate(2, false)
				b.disk.SetFull(nil)
				w.awaitSameState(a, b)
			})
		})
	}
}

func TestALongInstallationIsPacedAndKeepsItsLog(t *testing.T) {
	for _, crashes := range []bool{false, true} {
		t.Run(fmt.Sprint("crash ", crashes), func(t *testing.T) {
			in(t, 1, func(w *net) {
				w.startVoters(withShortLog, func(o *shards.Options) { o.HoldBytes, o.PartBytes = 512<<10, 16<<10 })
				gone := w.crash(w.nodes[3], 0)
				w.fill(0, 768<<10)
				w.awaitShortLogs()
				back := w.start(3, gone, false, withRate(256<<10))
				installing := func() bool { _, found, _ := back.disk.Get(0, wire.ClassRaft, []byte("i"), nil); return found }
				w.until("it installs", installing)
				back.engine.SetTransferRate(1 << 10)
				w.fill(0, 256<<10)
				w.leads(2)
				if crashes {
					back = w.start(3, w.crash(back, 1), false, withShortLog)
				} else { // 128 KiB were covered by the credit from the earlier rate
					w.takes(320*time.Second, func() bool { return !installing() })
				}
				copied := back.engine.Stats().Copied
				w.awaitSameState(w.nodes[2], back)
				if again := back.engine.Stats().Copied - copied; again != 0 {
					t.Errorf("it copied another %d bytes", again)
				}
			})
		})
	}
}

func TestComparingIsPaced(t *testing.T) {
	for _, slow := range []ids.Node{1, 3} {
		in(t, 1, func(w *net) {
			w.startVoters(withShortLog, func(o *shards.Options) { o.HoldBytes = shortLog })
			w.fill(0, 2<<20)
			<-time.After(2 * time.Second)
			gone := w.crash(w.nodes[3], 0)
			for range 256 {
				w.write(w.nodes[1], 0, 9, 10)
			}
			w.awaitShortLogs()
			back := w.start(3, gone, false, withShortLog)
			w.nodes[slow].engine.SetTransferRate(16 << 10)
			w.takes(32*time.Second, func() bool { return back.engine.Stats().Installed == 1 })
		})
	}
}

func TestATransferWaitsForACongestedStorage(t *testing.T) {
	in(t, 1, func(w *net) {
		const state = 512 << 10
		a, free := w.startFilled(state, withRate(state)), time.Now().Add(time.Minute)
		b := w.start(2, disk.New(), false, withRate(0), func(o *shards.Options) {
			o.AdmitsBulk = func() bool { return time.Now().After(free) }
		})
		w.addLearner(0, 2)
		w.takes(time.Minute, func() bool { return b.records(0, wire.ClassMeta) > 0 })
		w.awaitSameState(a, b)
		if copied := b.engine.Stats().Copied; copied > state*101/100 {
			t.Errorf("it copied %d bytes, so it had to start again", copied)
		}
	})
}
