package telemetry

import (
	"context"
	"math/rand/v2"
	"slices"
	"sync"
	"testing"

	"dormouse/codec/ids"
	"dormouse/codec/series"
	"dormouse/codec/wire"
	"dormouse/internal/testkit/storetest"
)

// newestShard is one shard of a store, with its index.
type newestShard struct {
	storetest.Store
	*HeadIndex
}

var newestHead = HeadOf{Reverse: true}

func newShard() *newestShard {
	s := new(newestShard)
	s.HeadIndex = NewHeadIndex(&s.Store, 1)
	return s
}

func rowsAt(tenant series.Tenant, keys ...series.Key) []wire.ShardBatch {
	var b wire.Batch
	for _, k := range keys {
		b.Put(wire.ClassMeasurement, k.Append(nil, tenant), (&series.Row{Shape: 1, Values: []series.Number{series.Int(1)}}).Append(nil))
	}
	return []wire.ShardBatch{{Batch: &b}}
}

func (s *newestShard) put(tenant series.Tenant, keys ...series.Key) {
	batches := rowsAt(tenant, keys...)
	s.Apply(0, batches[0].Batch)
	s.Wrote(batches)
}

func (s *newestShard) keys(t testing.TB, tenant series.Tenant) *HeadSnapshot {
	t.Helper()
	keys, err := s.Keys(t.Context(), 0, HeadOf{tenant, true})
	if err != nil {
		t.Fatal(err)
	}
	return keys
}

// A head that is filled while commits go on has the newest keys, and its end is the next one.
func TestFillDuringCommits(t *testing.T) {
	for seed := range uint64(10) {
		s, r := newShard(), rand.New(rand.NewPCG(seed, 0))
		all := make([]series.Key, 4000)
		for i := range all {
			all[i] = series.Key{Device: ids.Object(1 + r.IntN(20)), Time: 1<<30 - 2000 + r.Int64N(2100), N: uint16(i)}
		}
		s.put(0, all[:2000]...)
		var writer sync.WaitGroup
		writer.Go(func() {
			for _, k := range all[2000:] {
				s.put(0, k)
			}
		})
		early := s.keys(t, 0).List
		copied := slices.Clone(early)
		writer.Wait()
		slices.SortFunc(all, newestHead.compare)
		if got := s.keys(t, 0); !slices.Equal(got.List, all[:headKeys]) || got.End != all[headKeys] || !slices.Equal(early, copied) {
			t.Fatalf("seed %d: wrong keys, or end %v instead of %v", seed, got.End, all[headKeys])
		}
	}
}

func TestKeyThatIsWrittenAgainIsNotForgotten(t *testing.T) {
	for _, askedMeanwhile := range []bool{false, true} {
		s, k := newShard(), series.Key{Device: 1, Time: 5}
		s.put(0, k)
		before := s.keys(t, 0)
		if s.put(0, k); askedMeanwhile {
			s.keys(t, 0)
		}
		before.Forget([]series.Key{k})
		if got := s.keys(t, 0).List; !slices.Equal(got, []series.Key{k}) {
			t.Errorf("asked meanwhile %v: %v", askedMeanwhile, got)
		}
	}
}

// A tenant whose head gave way, or whose sweep was cancelled, gets a whole one at its next question.
func TestHeadIsFilledAgain(t *testing.T) {
	s, first, second := newShard(), series.Key{Device: 1, Time: 5}, series.Key{Device: 2, Time: 6}
	s.put(0, first)
	for tenant := range series.Tenant(maxHeads + 1) {
		s.keys(t, tenant)
	}
	if err := s.Prepare(t.Context(), 0, newestHead); err != nil || len(s.shards[0].heads) != maxHeads || s.shards[0].findLocked(newestHead) != nil {
		t.Fatalf("%d heads, %v", len(s.shards[0].heads), err)
	}
	s.put(0, second)
	ctx, cancel := context.WithCancel(t.Context())
	cancel()
	if _, err := s.Keys(ctx, 0, newestHead); err == nil {
		t.Error("a cancelled sweep succeeds")
	}
	if got := s.keys(t, 0).List; !slices.Equal(got, []series.Key{second, first}) {
		t.Errorf("%v", got)
	}
}

// BenchmarkWrote measures what the index adds to a Send that stores one measurement.
func BenchmarkWrote(b *testing.B) {
	s, r := newShard(), rand.New(rand.NewPCG(1, 0))
	s.keys(b, 0)
	sends := make([][]wire.ShardBatch, 1<<14)
	for i := range sends {
		sends[i] = rowsAt(0, series.Key{Device: ids.Object(r.Uint64() | 1), Time: int64(1 + i/4)})
		sends[i][0].Batch.Put(wire.ClassContact, make([]byte, 8), make([]byte, 200))
		sends[i][0].Batch.Put(wire.ClassValue, make([]byte, 14), make([]byte, 20))
	}
	b.ReportAllocs()
	for i := 0; b.Loop(); i++ {
		if h := s.shards[0].heads[0]; i%len(sends) == 0 { // the times begin again
			h.sorted, h.noted, h.end = h.sorted[:0], h.noted[:0], series.Key{}
		}
		s.Wrote(sends[i%len(sends)])
	}
}
