package shards_test

import (
	"errors"
	"strings"
	"sync/atomic"
	"testing"
	"time"

	"dormouse/cluster/shards"
	"dormouse/codec/ids"
	"dormouse/internal/testkit/disk"
)

const shortLog = 64 << 10

// withShortLog keeps little of the log in memory.
func withShortLog(o *shards.Options) {
	o.LogBytes = shortLog
}

// startVoters starts three voters of all shards. Node 1 leads.
func (w *net) startVoters(options ...func(*shards.Options)) {
	for id := ids.Node(1); id <= 3; id++ {
		w.start(id, disk.New(), id == 1, options...)
	}
	w.grow(2)
	w.grow(3)
}

// fill commits records of 16 KiB with different keys, until it has written the given number of bytes.
func (w *net) fill(s ids.Shard, bytes int) {
	w.t.Helper()
	const record = 16 << 10
	for range bytes / record {
		<-time.After(time.Millisecond)
		b := put(time.Now().Format(time.RFC3339Nano), strings.Repeat("v", record))
		w.until("the shard commits", func() bool { l := w.leader(s); return l != nil && l.propose(s, b) == nil })
	}
}

func (w *net) awaitSameState(a, b *member) {
	w.t.Helper()
	w.writes("end")
	w.until("both have the last write", func() bool { return a.get(0, "end") == "v" && b.get(0, "end") == "v" })
	if same, _ := sameState(a.disk, b.disk); !same {
		w.t.Error("the states differ")
	}
}

func (w *net) awaitShortLogs() {
	w.t.Helper()
	for _, m := range w.nodes {
		w.until("the log is short", func() bool { return m.logBytes() <= 2*shortLog && m.engine.Stats().Retained <= shortLog })
	}
}

func TestAnAbsentMemberCatchesUpFromTheLog(t *testing.T) {
	restart := func(list ...ids.Node) func(*net) {
		return func(w *net) {
			for _, id := range list {
				w.start(id, w.crash(w.nodes[id], 0), false, withShortLog)
			}
		}
	}
	for _, c := range []struct {
		name      string
		absent    ids.Node
		meanwhile func(*net)
	}{
		{"ten minutes pass", 3, func(*net) { <-time.After(10 * time.Minute) }},
		{"it was the leader", 1, func(w *net) { w.leads(2); w.leads(3); w.leads(2) }},
		{"the leadership is handed over", 3, func(w *net) { w.leads(2) }},
		{"the leader restarts", 3, restart(1)},
		{"the follower restarts and takes over", 3, func(w *net) { restart(2)(w); w.leads(2) }},
		{"both others restart", 3, restart(1, 2)},
	} {
		t.Run(c.name, func(t *testing.T) {
			in(t, 1, func(w *net) {
				w.startVoters(withShortLog)
				w.fill(0, 4*shortLog)
				gone := w.crash(w.nodes[c.absent], 0)
				w.fill(0, 1<<20)
				c.meanwhile(w)
				w.fill(0, 3<<19)
				for _, m := range w.nodes {
					w.until("the missed entries are on disk only", func() bool { return m.engine.Stats().Retained > 5<<19-shortLog })
				}
				back := w.start(c.absent, gone, false, withShortLog)
				w.awaitSameState(w.nodes[2], back)
				if s := back.engine.Stats(); s.Installed+s.Copied+s.Kept != 0 {
					t.Errorf("it installed %d states, copied %d bytes and compared %d", s.Installed, s.Copied, s.Kept)
				}
				w.awaitShortLogs()
			})
		})
	}
}

func TestTheRetainedLogIsLimited(t *testing.T) {
	for name, limit := range map[string]func(*shards.Options){
		"by its size":       func(o *shards.Options) { o.HoldBytes = 512 << 10 },
		"by the free space": func(o *shards.Options) { o.SpareBytes = func() int64 { return 512 << 10 } },
	} {
		t.Run(name, func(t *testing.T) {
			in(t, 1, func(w *net) {
				w.startVoters(withShortLog, limit)
				gone := w.crash(w.nodes[3], 0)
				w.fill(0, 640<<10)
				w.awaitShortLogs()
				w.fill(0, 384<<10) // of no use to the absent member
				w.awaitShortLogs()
				back := w.start(3, gone, false, withShortLog)
				w.awaitSameState(w.nodes[1], back)
			})
		})
	}
}

func TestTheRetainedLogIsReleased(t *testing.T) {
	for name, cause := range map[string]func(*net){
		"when the member is removed": func(w *net) { w.changes(shards.Remove, 3) },
		"when the disk is full":      func(w *net) { w.nodes[1].disk.SetFull(errors.New("full")) },
	} {
		t.Run(name, func(t *testing.T) {
			in(t, 1, func(w *net) {
				w.startVoters(withShortLog)
				w.crash(w.nodes[3], 0)
				w.fill(0, 512<<10)
				cause(w)
				w.awaitShortLogs()
			})
		})
	}
}

func TestRetainedLogsAreSentThroughOneWindow(t *testing.T) {
	in(t, 4, func(w *net) {
		var inFlight atomic.Int64
		w.startVoters(withShortLog, func(o *shards.Options) {
			send := o.Send
			o.Send = func(to ids.Node, frame []byte) {
				if to != 3 || w.reach(o.Self, to) == nil {
					send(to, frame)
					return
				}
				if n := inFlight.Add(int64(len(frame))); n > 1<<20 {
					t.Errorf("%d bytes are in flight", n)
				}
				time.AfterFunc(time.Millisecond, func() {
					inFlight.Add(-int64(len(frame)))
					send(to, frame)
				})
			}
		})
		gone := w.crash(w.nodes[3], 0)
		for _, s := range all(4) {
			w.fill(s, 1<<20)
			w.write(w.nodes[1], s, 0, 1)
		}
		back := w.start(3, gone, false, withShortLog)
		for _, s := range all(4) {
			w.until("it has caught up", func() bool { return back.get(s, "0") != "" })
		}
	})
}
