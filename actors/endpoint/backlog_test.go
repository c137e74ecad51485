package endpoint

import (
	"fmt"
	"strings"
	"testing"
	"time"

	"dormouse/actors/operations"
	"dormouse/codec/lwm2m"
	"dormouse/codec/wire"
	"dormouse/internal/testkit/suite"
)

// backlogOrders are the ways in which backlog number i can lie among those before it.
var backlogOrders = []struct {
	name, mapping string
	repeats       bool
	last          func(now time.Time, count, i int) time.Time
	step          time.Duration
}{
	{"newer first", measured, false, func(now time.Time, count, i int) time.Time { return now.Add(-time.Duration(i*count) * time.Second) }, time.Second},
	{"interleaved", measured, false, func(now time.Time, _, i int) time.Time { return now.Add(-time.Duration(i) * time.Second) }, 20 * time.Second},
	{"many buckets", measured, false, func(now time.Time, _, i int) time.Time { return now.Add(-time.Duration(i) * time.Second) }, 20 * time.Minute},
	{"repeated", measured, true, func(now time.Time, _, _ int) time.Time { return now }, time.Second},
	{"equal times", measured, false, func(now time.Time, _, _ int) time.Time { return now }, 0},
	{"unset clock", measured + `,"event":{"type":"e","text":"E"}`, false, func(time.Time, int, int) time.Time { return time.Unix(4e8, 0) }, time.Second},
	{"all mappings", allMappings, false, func(now time.Time, count, i int) time.Time { return now.Add(time.Duration((i-9)*count) * time.Second) }, time.Second},
}

// Ten times the readings cost the store about ten times the work, whatever lies there already.
func TestBacklogCostIsLinear(t *testing.T) {
	suite.Integration(t)
	for _, order := range backlogOrders {
		t.Run(order.name, func(t *testing.T) {
			t.Parallel()
			work := func(count int) int {
				m := newMeter(t, order.mapping)
				now := m.now.Add(-time.Hour)
				for i := range 3 {
					m.send(m.pack(count, order.last(now, count, i), order.step))
					m.store.classes[wire.ClassDecoding] = nil // the decoder keeps up, so the next Send is accepted
					m.e.shard.Decoding().Forget()
				}
				work, want := m.store.work, 3*count
				if order.repeats {
					want = count
				}
				if got := m.stored(); got.measurements != want || got.events != 0 && got.events != want {
					t.Errorf("%+v are stored, want %d", got, want)
				}
				if m.turn > 100*maxPart {
					t.Errorf("a turn has made %d of work", m.turn)
				}
				return work
			}
			if small, large := work(2000), work(20_000); large > 20*small {
				t.Errorf("the work is %d for 2000 readings, and %d for 20 000", small, large)
			}
		})
	}
}

// BenchmarkBacklog times the second of two backlogs. The larger one is the largest that a Send may have.
func BenchmarkBacklog(b *testing.B) {
	for _, order := range backlogOrders {
		for _, count := range []int{6553, 65_535} {
			b.Run(fmt.Sprintf("%s/%d", order.name, count), func(b *testing.B) {
				b.ReportAllocs()
				var first time.Duration
				for range b.N {
					b.StopTimer()
					m := newMeter(b, order.mapping)
					now := m.now.Add(-time.Hour)
					m.send(m.pack(count, order.last(now, count, 0), order.step))
					second := m.post("dp", lwm2m.FormatSenMLCBOR, m.pack(count, order.last(now, count, 1), order.step))
					b.StartTimer()
					began := time.Now()
					m.receive(second)
					first += time.Since(began)
					m.storeBacklog()
				}
				b.ReportMetric(float64(b.Elapsed().Nanoseconds())/float64(b.N*count), "ns/reading")
				b.ReportMetric(first.Seconds()*1000/float64(b.N), "ms/decoding")
			})
		}
	}
}

// A backlog is confirmed with its last part. If the node stops before, the repeat counts once.
func TestBacklogSurvivesRestart(t *testing.T) {
	m := newMeter(t, allMappings)
	pack := m.pack(3000, m.now, time.Second)
	send := m.post("dp", lwm2m.FormatSenMLCBOR, pack)
	m.receive(send)
	m.handle(Tick{})
	m.receive(send)
	m.handle(Tick{})
	if answers, got := m.answers(), m.stored(); answers != "" || got.measurements != 2*maxPart || !m.e.Busy() {
		t.Fatalf("after two parts: answers %q, %+v", answers, got)
	}
	m.restart()
	m.send(pack)
	if got, want := m.stored(), (counts{3000, 3000, 1500}); got != want {
		t.Errorf("%+v are stored, want %+v", got, want)
	}
	if v, _ := m.e.lastValue(temperaturePath); v.Float64() != -1 {
		t.Errorf("the last value is %v", v)
	}
}

// The next part waits for the commit, and a device that is removed gets no further one.
func TestBacklogWaitsAndEnds(t *testing.T) {
	m := newMeter(t, measured)
	m.receive(m.post("dp", lwm2m.FormatSenMLCBOR, m.pack(3000, m.now, time.Second)))
	var first, second Effects
	m.e.Handle(m.now, Tick{}, &first)
	m.e.Handle(m.now, Tick{}, &second)
	if first.Batch.Len() == 0 || second.Batch.Len() != 0 || !second.Wake.After(m.now) {
		t.Errorf("%d writes, then %d; the next tick is at %v", first.Batch.Len(), second.Batch.Len(), second.Wake)
	}
	first.Replies[0](nil)
	m.handle(&Remove{Reply: func([]string, error) {}})
	m.handle(Tick{})
	if answers, got := m.answers(), m.stored(); answers != "" || got.measurements != 0 || m.e.shard.backlogs != 0 {
		t.Errorf("after the removal: answers %q, %+v, %d backlogs", answers, got, m.e.shard.backlogs)
	}
}

// A Read succeeds with the last part of its answer. Its result says how many values it does not list.
func TestReadSucceedsWithLastPart(t *testing.T) {
	m := newMeter(t, measured)
	id, answer := m.ask("read /3303/0", m.pack(10_002, m.now, time.Second))
	m.receive(answer)
	if m.handle(Tick{}); m.status(id) != operations.Executing {
		t.Errorf("after one part the operation is %v", m.status(id))
	}
	if m.storeBacklog(); m.status(id) != operations.Successful || m.stored().measurements != 10_002 {
		t.Errorf("in the end the operation is %v, with %+v", m.status(id), m.stored())
	}
	op, _ := m.e.stored(id)
	if !strings.HasSuffix(op.Results, `,"unlisted":2}]`) || !strings.Contains(op.Output, "\nnot listed: 2 more values") || strings.Count(op.Output, "\n") != 10_000 {
		t.Errorf("the result ends with %q and %q", op.Results[len(op.Results)-50:], op.Output[len(op.Output)-100:])
	}
}
