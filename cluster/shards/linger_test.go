package shards_test

import (
	"sync"
	"testing"
	"testing/synctest"
	"time"

	"dormouse/cluster/shards"
	"dormouse/codec/ids"
	"dormouse/internal/testkit/disk"
)

func TestOnlyProposalsLinger(t *testing.T) {
	in(t, 8, func(w *net) {
		const ms = time.Millisecond
		m := w.start(1, disk.New(), true, func(o *shards.Options) { o.Linger, o.LingerPerEntry, o.EnoughToGo = 10*ms, 2*ms, 20 })
		for id := ids.Node(2); id <= 3; id++ {
			w.start(id, disk.New(), false)
			w.grow(id)
		}
		<-time.After(time.Second)
		for _, step := range []struct {
			what      string
			proposals int
			want      time.Duration
		}{
			{"after a pause", 1, 0},
			{"after one entry", 3, 2 * ms},
			{"after three", 8, 6 * ms},
			{"after many", 8, 10 * ms},
			{"enough", 20, 0},
		} {
			var answers sync.WaitGroup
			done := func(err error) {
				if err != nil {
					w.t.Error(err)
				}
				answers.Done()
			}
			start := time.Now()
			answers.Add(step.proposals + 1)
			for i := range step.proposals {
				m.engine.Propose(ids.Shard(i%8), put("k", step.what), done)
			}
			m.engine.Read(0, func(err error) {
				if took := time.Since(start); took != 0 {
					w.t.Errorf("%s: a read waited %v", step.what, took)
				}
				done(err)
			})
			answers.Wait()
			if took := time.Since(start); took != step.want {
				w.t.Errorf("%s: committed after %v, want %v", step.what, took, step.want)
			}
			synctest.Wait()
		}
	})
}

func TestProposalsWaitAWhileForEntriesInFlight(t *testing.T) {
	const ms = time.Millisecond
	for roundTrip, want := range map[time.Duration]time.Duration{4 * ms: 10 * ms, 17 * ms: 17 * ms, 70 * ms: 30 * ms} {
		in(t, 1, func(w *net) {
			m := w.start(1, disk.New(), true, func(o *shards.Options) {
				send := o.Send
				o.Linger = 10 * ms
				o.Send = func(to ids.Node, frame []byte) { time.AfterFunc(roundTrip, func() { send(to, frame) }) }
			})
			w.start(2, disk.New(), false)
			w.grow(2)
			<-time.After(time.Second)
			start := time.Now()
			m.engine.Propose(0, put("k", "first"), func(error) {})
			synctest.Wait()
			if err := m.propose(0, put("k", "second")); err != nil {
				t.Fatal(err)
			}
			if waited := time.Since(start) - roundTrip; waited != want {
				t.Errorf("with a round trip of %v the second waited %v, want %v", roundTrip, waited, want)
			}
		})
	}
}

func TestOnASingleNodeOnlyRoutineProposalsLinger(t *testing.T) {
	in(t, 1, func(w *net) {
		const linger = 5 * time.Millisecond
		e := w.start(1, disk.New(), true, func(o *shards.Options) { o.Linger, o.OnlyRoutineLingers = linger, true }).engine
		<-time.After(time.Second)
		urgent := func(done func(error)) { e.Propose(0, put("k", "v"), done) }
		routine := func(done func(error)) { e.ProposeRoutine(0, 0, put("k", "v"), done) }
		for i, step := range []struct {
			propose func(done func(error))
			want    time.Duration
		}{{routine, 0}, {routine, linger}, {urgent, 0}, {urgent, 0}, {routine, linger}} {
			took, err := answered(w.t, step.propose)
			if err != nil || took != step.want {
				w.t.Errorf("proposal %d took %v, want %v: %v", i, took, step.want, err)
			}
			synctest.Wait()
		}
	})
}
